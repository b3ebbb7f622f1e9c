package driver

import (
	"time"

	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/logread"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/engine/transfer"
	"example.com/raftactor/node"
)

// handleControl handles a message of the control lane: a report from a child, the timer, the
// storage or the transport.
func (r *raftActor) handleControl(message any) {
	if r.IsStopped() {
		return
	}
	switch m := message.(type) {
	case ticksPassed: // turn reads r.ticks
	case *syncDone:
		if m.err != nil {
			r.fail(m.err)
			return
		}
		r.completeSync(m.seq, m.time)
	case compactionNeeded:
		r.snapshots.compact()
	case *process.Failed:
		r.fail(m.Err)
	case *node.ResultChecksum:
		r.results.shareResults(m)
	case *apply.Started:
		r.Machine = m.Machine
		r.HasOwnCodec.Store(r.Machine.HasOwnCodec)
		r.comparisons.reviewVerdict()
		// After a crash, a durable machine must not be ahead of the log.
		if r.Machine.Durable == nil {
			r.step(&node.ApplyUnsynced{})
		}
	case *apply.Found:
		r.comparisons.onFound(m)
	case *apply.EvictionDue:
		r.executor.evictions.due = m
	case *apply.SnapshotDeferred:
		r.snapshots.snapshotDeferred(m)
	case *apply.TrialFailed:
		r.snapshots.cover(m.Index)
	case *request.Returned:
		r.waiting.holdOrReject(m.Request, m.Rejected)
	case apply.Progressed:
		r.stepApplied()
	case apply.Restoring:
		r.snapshots.restoring(m)
	case *apply.Restored:
		r.step(&node.Restored{Index: m.Index, Bytes: m.Bytes})
		r.feed.work.Add(&subscribe.LogChunk{First: r.Storage.Log().FirstIndex()})
		r.feed.readLogForHub()
		r.snapshots.restored(m)
	case *apply.SnapshotEnded:
		r.snapshots.snapshotEnded(m)
	case snapshotDamaged:
		r.snapshots.snapshotDamaged(m)
	case snapshotStalled:
		r.snapshots.snapshotStalled(m)
	case *logread.Result:
		if m.Err != nil {
			r.fail(m.Err)
			return
		}
		// for the subscription hub; without entries if the log was compacted
		if m.Event.Requester == node.None {
			r.feed.work.Add(&subscribe.LogChunk{From: m.Event.Lo, Entries: m.Event.Entries})
			return
		}
		r.step(&m.Event)
	case closeRequested:
		r.onCloseRequested(m)
	case connectivityChanged:
		r.addresses.updateConnectivity()
	case peerUnreachable:
		r.transportReports.remove(m.id)
		r.addresses.setUnreachable(m.id)
		r.step(&node.Unreachable{Peer: m.id})
		r.admitted.failForwarded(m.id)
	case *subscribe.LogRequest:
		r.hub.Awaited.Store(uint64(m.From))
		r.feed.readLogForHub()
	case *transfer.Sent:
		r.transfers.snapshotSent(m)
	case *transfer.Received:
		r.transfers.snapshotReceived(m)
	case *memberStatus:
		r.removalDetector.onStatus(m.Status)
	}
}

// stepApplied passes the machine's progress to the node and the subscription hub.
func (r *raftActor) stepApplied() {
	if index := r.feed.machineApplied(); index > r.applied.Index && !r.IsStopped() {
		r.applied.Index = index
		r.step(&r.applied)
		r.feed.readLogForHub()
	}
}

// completeSync releases the messages that waited for a sync.
func (r *raftActor) completeSync(seq uint64, at time.Duration) {
	r.held.complete(seq, at, &r.outbox.peerMessages)
	r.synced.Seq = seq
	r.step(&r.synced)
	r.snapshots.adoptDurable()
}
