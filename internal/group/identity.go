package group

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/keeper"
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
	hasNetwork := cfg.Address != "" // otherwise Spawn reports data of other founders
	switch {
	case isRepaired(cfg.Dir): // others may have its data
		return nil, nil
	case hasNetwork && stored.LastIndex > 0 && len(stored.Founders) == 0: // it has joined
		return nil, nil
	case hasNetwork && stored.HasData() && !isSameFounding(stored.Founders, cfg.Founders):
		return nil, m.checkRivals(cfg, stored) // as after a restore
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

// checkRivals returns an error if another group of this name works at the contacts. A directory that
// was restored by mistake would supersede that group, or serve beside it.
func (m *Member) checkRivals(cfg Config, stored host.Stored) error {
	for _, other := range m.groupsAtContacts(cfg.Address) {
		isSame := other.GroupId == keeper.PublicGroupID(stored.SnapshotGroup) ||
			memberIn(other, uint64(m.id)).GetIncarnation() == uint64(stored.Incarnation)
		if !isSame && other.Leader != 0 {
			return fmt.Errorf("%w: this member's data was restored or founded separately, and %s "+
				"has a working group of this name: to join that, use an empty directory; to "+
				"replace it, stop its members first", raft.ErrFounding, other.Address)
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
