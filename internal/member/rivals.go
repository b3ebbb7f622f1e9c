package member

import (
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/node"
)

// checkRivals returns an error if this member was just restored or recovered, or was founded
// separately, and the contacts have another group of this name. The member would supersede that
// group with older data, or serve beside it. The group that it was recovered from is no rival.
func (m *Member) checkRivals(cfg Config, stored host.Stored) error {
	isSeparate := stored.HasData() && stored.SnapshotGroup == 0 && len(stored.Founders) > 0 &&
		cfg.isFounder() && !isSameFounding(stored.Founders, cfg.Founders)
	if !stored.IsJustRestored && !stored.IsJustRecovered && !isSeparate {
		return nil
	}
	for _, other := range m.groupsAtContacts() {
		hasItsID := func(g node.GroupID) bool { return keeper.PublicGroupID(g) == other.GroupId }
		isSame := slices.ContainsFunc(stored.Groups, hasItsID) ||
			raftstatus.Member(other, uint64(m.id)).GetIncarnation() == uint64(stored.Incarnation)
		if !isSame && !raftstatus.Has(other, raft.Problem_SUPERSEDED) {
			return fmt.Errorf("this member's data was restored, recovered or founded separately, "+
				"and %s has another group of this name: to replace that group, stop all its "+
				"members first; to join it, start with another, empty directory (%w)",
				other.Address, raft.ErrFounding)
		}
	}
	return nil
}
