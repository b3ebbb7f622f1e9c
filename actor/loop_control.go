package raft

import (
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/health/membership"
	"example.com/raftactor/internal/engine/logread"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/subscribe"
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
	case *process.Failed:
		r.fail(m.Err)
	case *node.ResultChecksum:
		r.divergence.OnResults(m)
	case *apply.Started:
		r.Machine = m.Machine
		if r.Machine.Notes != nil {
			r.MachineNotes.Store(&r.Machine.Notes)
		}
		r.divergence.OnMachineStarted()
		// An in-memory state machine may apply committed entries before the local log is synced. A
		// durable state machine may not, because it could be ahead of the log after a crash.
		if r.Machine.Durable == nil {
			r.step(&node.ApplyUnsynced{})
		}
	case *apply.Found:
		r.divergence.OnFound(m)
	case *apply.EvictionDue:
		r.requests.OnEvictionDue(m)
	case *request.Returned:
		r.requests.OnReturned(m)
	case apply.Progressed:
		r.stepApplied()
	case *apply.Restored:
		r.step(&node.Restored{Index: m.Index, Bytes: m.Bytes})
		r.feed.Work().Add(&subscribe.LogChunk{First: r.Storage.Log().FirstIndex()})
		r.feed.ReadLogForHub()
		r.snapshots.OnReport(m)
	case *logread.Result:
		if m.Err != nil {
			r.fail(m.Err)
			return
		}
		// A read without a requester is for the subscription hub. The result contains no entries if
		// the log was compacted in the meantime.
		if m.Event.Requester == node.None {
			r.feed.Work().Add(&subscribe.LogChunk{From: m.Event.Lo, Entries: m.Event.Entries})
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
		r.feed.ReadLogForHub()
	case *membership.PeerStatus:
		r.membership.OnPeerStatus(m, r.health.Group().PublicID)
	default:
		r.snapshots.OnReport(m)
	}
}

// stepApplied reports the state machine's applied index to the node if the index has advanced. It
// also reads the entries that the subscription hub was waiting for.
func (r *raftActor) stepApplied() {
	if index := r.feed.Applied(); index > r.applied.Index && !r.IsStopped() {
		r.applied.Index = index
		r.step(&r.applied)
		r.feed.ReadLogForHub()
	}
}
