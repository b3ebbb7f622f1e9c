package membership

import (
	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// incarnationCheck reports that the group does not accept this member's storage.
type incarnationCheck struct {
	*core.Member

	// outdated: the group has newer information than the storage.
	outdated bool
	// rejected: the group expects another incarnation.
	rejected bool
	// senderAddress is the address of the sender of the current envelope.
	senderAddress string
}

// storageOutdated reports that the group has newer information about this member than its storage.
func (i *incarnationCheck) storageOutdated(a *node.StorageOutdated) {
	i.outdated = true
	if i.Keeper != nil { // it asks the leader to replace the former storage
		i.Logger.Warn("storage outdated: this member does not count until the leader has "+
			"accepted it again", "peer", uint64(a.Peer), "reason", a.Reason)
		i.Problems.Report(raftpb.Problem_STORAGE_OUTDATED, uint64(i.Config.ID),
			"%s; the member returns by itself if it runs at the address that the group knows",
			a.Reason)
	} else {
		i.Logger.Error("storage outdated: this member does not count until the leader has "+
			"removed it and added it again", "peer", uint64(a.Peer), "reason", a.Reason)
		i.Problems.Report(raftpb.Problem_STORAGE_OUTDATED, uint64(i.Config.ID),
			"%s; have the leader remove member %d and add it again", a.Reason, i.Config.ID)
	}
	i.Publish(&event.StorageOutdated{Group: i.Config.Group, Member: i.Config.ID, Reason: a.Reason})
}

// incarnationMismatch reports that a peer expects another storage of this member.
func (i *incarnationCheck) incarnationMismatch(a *node.IncarnationMismatch) {
	if i.outdated {
		return // storageOutdated has reported it, with the reason
	}
	// The leader has accepted this storage, and its information is newer than the sender's. A
	// member that was added to Founders later gets here, too, and never had a former storage.
	if i.Node.Leader() != node.None {
		i.Logger.Info("the group exists, and has accepted this new storage", "by", uint64(a.By))
	} else {
		i.Logger.Warn("the group expects the former storage of this member", "by", uint64(a.By),
			"remedy", "it cannot vote: at its old address, a Value returns by itself, and a "+
				"member of Spawn needs Client.ReplaceMember and Promote")
		i.rejected = true
		i.Problems.Report(raftpb.Problem_INCARNATION_REJECTED, uint64(a.By),
			"the group expects the former storage of this member, which was lost or replaced; "+
				"at its old address, a Value returns by itself, and others need "+
				"Client.ReplaceMember")
	}
	i.Publish(&event.IncarnationRejected{
		Group: i.Config.Group, Member: i.Config.ID, By: a.By, Address: i.senderAddress,
	})
}

// update ends both problems when the group no longer expects another storage. A member follows only
// a leader that accepts its present incarnation.
func (i *incarnationCheck) update(isRemoved bool) {
	if (i.outdated || i.rejected) && (i.Node.Leader() != node.None || isRemoved) {
		i.outdated, i.rejected = false, false
		i.Problems.Resolve(raftpb.Problem_STORAGE_OUTDATED)
		i.Problems.Resolve(raftpb.Problem_INCARNATION_REJECTED)
	}
}
