package driver

import (
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/node"
)

// step passes an event to the node and performs the actions. They are valid until the next step.
func (r *raftActor) step(event node.Event) []node.Action {
	if r.IsStopped() {
		return nil
	}
	actions, err := r.Node.Step(event)
	if err != nil {
		r.fail(err)
		return nil
	}
	r.perform(actions)
	return actions
}

// perform performs the actions of a step in order. Messages that follow a Sync are held until it is
// complete.
func (r *raftActor) perform(actions []node.Action) {
	afterSeq := uint64(0)
	for _, a := range actions {
		switch a := a.(type) {
		case *node.Send:
			m := node.Clone(a.Message)
			r.time.Stamp(m)
			r.orderSupport.Stamp(m)
			r.syncs.SendAfter(afterSeq, m)
		case *node.Sync:
			afterSeq = a.Seq
			r.syncs.Request(a.Seq)
		case *node.Apply:
			r.feed.Work().AddRun(a.Entries)
		case *node.Accepted, *node.ReadReady:
			r.requests.OnAction(a)
		case *node.ReadEntries:
			r.feed.ReadEntries(a)
		case *node.TakeSnapshot:
			r.feed.Work().Add(&apply.TakeSnapshot{Meta: a.Meta, First: r.Storage.Log().FirstIndex()})
		case *node.SendSnapshot:
			r.snapshots.Send(a)
		// onChunk handles it; otherwise the peer sends the snapshot again
		case *node.AcceptSnapshot:
		case *node.RestoreSnapshot:
			r.feed.Restore(a.Meta)
		default:
			r.publishStatus()
			r.performNotification(a)
		}
	}
}

// performNotification performs the actions that report something.
func (r *raftActor) performNotification(a node.Action) {
	switch a := a.(type) {
	case *node.MembershipChanged:
		r.notices.logMembers(a)
		r.addresses.OnMembershipChanged()
		r.notices.publishMembers(a)
		r.membership.OnAction(a)
	case *node.LeaderChanged:
		r.requests.OnAction(a)
		r.time.Now() // for the status
		r.membership.OnAction(a)
		r.notices.leaderChanged(a)
	case *node.Rejected, *node.ReadFailed, *node.TransferEnded:
		r.requests.OnAction(a)
	case *node.ProtocolViolation, *node.IncarnationMismatch:
		r.membership.OnAction(a)
	case *node.StorageOutdated:
		r.catchUp.Restart()
		r.membership.OnAction(a)
	case *node.DiskStalled:
		r.notices.diskStalled(a)
	case *node.DiskRecovered:
		r.notices.diskRecovered(a)
	}
}
