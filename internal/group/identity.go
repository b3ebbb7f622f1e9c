package group

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// identify sets the ID of the member. It returns the founders, or nil if the member must not found
// a group. What the store has wins over the configuration.
func (m *Member) identify(cfg Config) (founders []raft.Member, err error) {
	if cfg.Dir != "" && cfg.Join != "" {
		m.idFile = filepath.Join(cfg.Dir, m.name+".member")
	}
	if !cfg.isFounder() {
		m.id, err = m.join(cfg)
		return nil, err
	}
	m.id = raft.ID(max(cfg.ID, 1))
	stored := m.host.Stored(m.name, m.id)
	hasJoined := stored.LastIndex > 0 && len(stored.Founders) == 0
	isFromElsewhere := hasJoined ||
		stored.HasData() && !isSameFounding(stored.Founders, cfg.Founders) // as after a restore
	switch {
	case isRepaired(cfg.Dir): // others may have its data
		return nil, nil
	case isFromElsewhere && cfg.Address != "": // without one, it could not reach its group
		return nil, nil
	case stored.HasData():
		return cfg.Founders, nil
	}
	if other := m.host.OtherMember(m.name, m.id); other != 0 {
		return nil, fmt.Errorf("the Dir %q has the data of member %d, and this is member %d: "+
			"correct the ID or the Dir", cfg.Dir, other, m.id)
	}
	// The group may live on without any of its founders.
	if cfg.Join != "" && len(m.groupsAtContacts(cfg.Address)) > 0 {
		return nil, nil
	}
	return cfg.Founders, nil
}

// checkRivals returns an error if a founder runs another group of this name. Otherwise directories
// that were founded or restored separately would serve side by side.
func (m *Member) checkRivals(cfg Config) error {
	own, err := m.Status(m.running)
	if err != nil || own.GroupId == 0 || len(own.Members) > 1 {
		return nil // only a lone member can serve without meeting the others
	}
	for _, other := range m.groupsAtContacts(cfg.Address) {
		if other.GroupId != own.GroupId {
			return fmt.Errorf("%w: the data of this member is from another founding, and %s runs "+
				"another group of this name: stop one of them, and give it an empty directory",
				raft.ErrFounding, other.Address)
		}
	}
	return nil
}

// groupsAtContacts returns the statuses of the contacts that belong to a founded group.
func (m *Member) groupsAtContacts(own string) []*raft.Status {
	ctx, cancel := context.WithTimeout(m.running, statusTimeout)
	defer cancel()
	client := raft.NewClient(m.system)
	defer client.Close()
	found := make([]*raft.Status, len(m.contacts))
	var asking sync.WaitGroup
	for k, contact := range m.contacts {
		if contact.Address != own {
			asking.Go(func() { found[k], _ = client.Status(ctx, contact) })
		}
	}
	asking.Wait()
	return slices.DeleteFunc(found, func(s *raft.Status) bool { return s.GetGroupId() == 0 })
}

func (cfg Config) isFounder() bool {
	return cfg.Join == "" || slices.ContainsFunc(cfg.Founders, func(founder raft.Member) bool {
		return founder.ID == raft.ID(cfg.ID)
	})
}

func isSameFounding(stored []node.Member, given []raft.Member) bool {
	return len(stored) == len(given) && !slices.ContainsFunc(given, func(g raft.Member) bool {
		return !slices.ContainsFunc(stored, func(s node.Member) bool { return s.ID == g.ID })
	})
}

func isRepaired(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, persist.RepairedFile))
	return err == nil && dir != ""
}
