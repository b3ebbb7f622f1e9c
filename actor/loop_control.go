package raft

import (
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// handleControl handles a message from the mailbox's control lane: a report from a child actor, the
// timer, the storage or the transport. A new message type must also be listed in classify, or the
// message goes to the request lane.
func (r *raftActor) handleControl(message any) {
	if r.IsStopped() {
		return
	}
	switch m := message.(type) {
	case core.Wakeup: // only causes a turn, which then collects the elapsed ticks
	case *peers.SyncDone:
		if m.Err != nil {
			r.fail(m.Err)
			return
		}
		r.completeSync(*m)
	case *childactor.Failed:
		r.fail(m.Err)
	case *node.ResultChecksum:
		r.divergence.OnResults(m)
	case *apply.Started:
		r.Machine = m.Machine
		if r.Machine.Notes != nil {
			r.MachineNotes.Store(&r.Machine.Notes)
		}
		r.divergence.OnMachineStarted()
		r.snapshots.OnReport(m)
		// An in-memory state machine may apply committed entries before the local log is synced. A
		// durable state machine may not, because it could be ahead of the log after a crash.
		if r.Machine.Durable == nil {
			r.step(&node.ApplyUnsynced{})
		}
	case *apply.Found:
		r.divergence.OnFound(m)
	case *apply.SnapshotTried:
		r.divergence.Charge(m.Cost)
		r.snapshots.OnReport(m)
	case *apply.EvictionDue:
		r.requests.OnEvictionDue(m)
	case *request.Returned:
		r.requests.OnReturned(m)
	case apply.Progressed:
		r.stepApplied()
	case *apply.Restored:
		r.step(&node.Restored{Index: m.Index, Bytes: m.Bytes})
		r.applyQueue.Work().Add(&subscribe.LogChunk{First: r.Storage.Log().FirstIndex()})
		r.applyQueue.ReadLogForHub()
		r.snapshots.OnReport(m)
	case *logread.Result:
		if m.Err != nil {
			r.fail(m.Err)
			return
		}
		// A read without a requester is for the subscription hub. The result contains no entries if
		// the log was compacted in the meantime.
		if m.Event.Requester == node.None {
			r.applyQueue.Work().Add(&subscribe.LogChunk{From: m.Event.Lo, Entries: m.Event.Entries})
			return
		}
		r.step(&m.Event)
	case drainRequested:
		m.isBusy <- r.requests.Drain()
	case connectivityChanged:
		r.addresses.UpdateConnectivity()
	case peerUnreachable:
		r.transportReports.RemoveUnreachable(m.id)
		r.addresses.SetUnreachable(m.id)
		r.step(&node.Unreachable{Peer: m.id})
		r.requests.OnPeerUnreachable(m.id)
	case *subscribe.LogRequest:
		r.hub.Awaited.Store(uint64(m.From))
		r.applyQueue.ReadLogForHub()
	case *belonging.PeerStatus:
		r.belonging.OnPeerStatus(m, r.health.Group().PublicID)
	default:
		r.snapshots.OnReport(m)
	}
}

// stepApplied reports the state machine's applied index to the node if the index has advanced. It
// also reads the entries that the subscription hub was waiting for.
func (r *raftActor) stepApplied() {
	if index := r.applyQueue.Applied(); index > r.applied.Index && !r.IsStopped() {
		r.applied.Index = index
		r.step(&r.applied)
		r.applyQueue.ReadLogForHub()
	}
}
