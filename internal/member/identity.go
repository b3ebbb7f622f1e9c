package member

import (
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/node"
)

// identify sets the ID of a member that joins. It returns the founders, or nil if the member must
// not found a group. The stored data takes precedence over the configuration.
func (m *Member) identify(cfg Config, stored resources.Stored) (founders []raft.Member, err error) {
	if cfg.Dir != "" && cfg.Join != "" {
		m.idFile = resources.IDFile(cfg.Dir, m.Name())
	}
	if !cfg.isFounder() && cfg.ID != 0 && stored.IsNewSuccessor() { // just restored
		return nil, m.keepID(m.id)
	}
	if !cfg.isFounder() {
		if m.id, err = m.join(cfg); err == nil {
			m.warnOfAbandoned(cfg.Dir)
		}
		return nil, err
	}
	hasNetwork := cfg.Address != "" // without one, Spawn reports a mismatch of the founders
	switch {
	case m.resources.Repair.MayHaveEmptied(m.Name()): // other members may have its data
		if !stored.HasData() {
			m.formerFiles = m.resources.Repair.FormerFilesOf(m.Name())
			m.mayBeNew = m.formerFiles == ""
		}
		return nil, nil
	case m.hasLeftBefore() && !stored.HasData(): // the group runs without it
		return nil, nil
	case hasNetwork && stored.LastIndex > 0 && len(stored.Founders) == 0: // it joined
		return nil, nil
	case hasNetwork && stored.HasData() && !isSameFounding(stored.Founders, cfg.Founders):
		return nil, nil // the founders differ, as after a restore
	case stored.HasData():
		return cfg.Founders, nil
	}
	if other := m.resources.OtherMember(m.Name(), m.id); other != 0 && cfg.NeedsData {
		return nil, fmt.Errorf("%w, or set Join or Founders", wrongDirError(cfg.Dir, other, m.id))
	} else if other != 0 {
		return nil, wrongDirError(cfg.Dir, other, m.id)
	}
	if cfg.NeedsData {
		return nil, fmt.Errorf("the member has an address, but no data and no group: set Join "+
			"(RAFTACTOR_JOIN) to the address of a member, or Founders (RAFTACTOR_FOUNDERS) to "+
			"\"%d=%s\" if it is to bootstrap a new group alone", m.id, cfg.Address)
	}
	// Do not bootstrap if a group answers at the addresses in Join. The group may still exist although
	// none of its founders has its data.
	if cfg.Join != "" {
		if _, isAnswered := m.choice.choose(m.groupsAtContacts()...); isAnswered {
			return nil, nil
		}
	}
	return cfg.Founders, nil
}

// warnOfAbandoned logs a warning if the directory of a member that has joined also contains the
// data of a former member, for example on a host that once ran alone. The operator may expect to
// find that data in the group.
func (m *Member) warnOfAbandoned(dir string) {
	if other := m.resources.OtherMember(m.Name(), m.id); other != node.None {
		m.Logger().Warn("the directory also has the data of a former member, which the group "+
			"does not get: to remove it, stop this process while the others are a quorum, and "+
			"run raftctl wal set-aside", "dir", dir, "former-member", uint64(other))
	}
}

// joinerID returns the ID of a member that is not a founder, or zero if the ID is not known yet.
// successor is the member in the directory that was just restored or recovered, if any. The process
// must run that member, because no other process has its data.
func (cfg Config) joinerID(successor raft.ID) (uint64, error) {
	isFounder := slices.ContainsFunc(cfg.Founders, func(founder raft.Member) bool {
		return founder.ID == successor
	})
	switch {
	case successor == node.None:
		return cfg.ID, nil
	case isFounder && cfg.ID == 0 && containsID(resources.IDFile(cfg.Dir, cfg.Name), successor):
		return 0, nil // join reads the ID; setting cfg.ID would make this a founder
	case isFounder, cfg.ID != 0 && raft.ID(cfg.ID) != successor:
		return 0, fmt.Errorf("the data in the Dir %q was restored or recovered as member %d, and "+
			"ID or Founders make this process another member: start the process of member %[2]d "+
			"on that Dir, or restore the backup into a new one with --id", cfg.Dir, successor)
	}
	return uint64(successor), nil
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

// withholdsVote reports whether message requests a vote to bootstrap an empty group, and this
// member must prevent that: either a repair may have set aside the group's data, or the group is to
// be imported. One withheld vote is enough, because a bootstrap needs the votes of all founders.
func (m *Member) withholdsVote(message node.Message) bool {
	var last node.Index
	switch request := message.(type) {
	case *node.PreVote:
		last = request.LastIndex
	case *node.RequestVote:
		last = request.LastIndex
	}
	return (m.formerFiles != "" || m.awaited != nil) && last == 1
}

func wrongDirError(dir string, owner, id raft.ID) error {
	return fmt.Errorf("the Dir %q has the data of member %d, and this is member %d: correct the "+
		"ID or the Dir", dir, owner, id)
}
