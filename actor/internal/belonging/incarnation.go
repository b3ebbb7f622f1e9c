package belonging

import (
	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// incarnationCheck reports problems while the group does not accept this member's storage. The
// group identifies a storage by its incarnation, which changes when the storage is replaced.
type incarnationCheck struct {
	*core.Member

	// outdated is true if a peer has shown that this member's storage is out of date, for example
	// because the storage is an old copy.
	outdated bool
	// rejected is true if the group expects a different incarnation of this member's storage.
	rejected bool
	// senderAddress is the address of the sender of the current envelope.
	senderAddress string
}

// storageOutdated reports that this member's storage is out of date: the group remembers newer
// information about the member than the storage contains.
func (i *incarnationCheck) storageOutdated(a *node.StorageOutdated) {
	i.outdated = true
	// A Keeper automatically asks the leader to accept the current storage, so a warning is enough.
	// Without a Keeper, the operator must act.
	if i.Keeper != nil {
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

// incarnationMismatch reports that a peer expects a different incarnation of this member's storage,
// for example because the former storage was lost.
func (i *incarnationCheck) incarnationMismatch(a *node.IncarnationMismatch) {
	if i.outdated {
		return // storageOutdated has already reported the mismatch, with its reason
	}
	// If the member has a leader, that leader has accepted this storage, and the peer's information
	// is stale. Do not log that a former storage was lost, because there may have been none: a new
	// member also gets here if it was added to Options.Founders after the bootstrap.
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

// update resolves STORAGE_OUTDATED and INCARNATION_REJECTED once the member has a leader or has
// been removed. Having a leader is enough, because a member follows only a leader that accepts the
// member's current storage.
func (i *incarnationCheck) update(isRemoved bool) {
	if (i.outdated || i.rejected) && (i.Node.Leader() != node.None || isRemoved) {
		i.outdated, i.rejected = false, false
		i.Problems.Resolve(raftpb.Problem_STORAGE_OUTDATED)
		i.Problems.Resolve(raftpb.Problem_INCARNATION_REJECTED)
	}
}
