package driver

import (
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/logread"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
)

// readLogForHub reads the entries of the hub's subscribe.LogRequest when the machine has applied
// the index: from memory or, through the logread.Reader, from the disk.
func (f *applierFeed) readLogForHub() {
	from, applied, log := node.Index(f.hub.Awaited.Load()), f.machineApplied(), f.Storage.Log()
	if from == 0 || from > applied {
		return
	}
	f.hub.Awaited.Store(0)
	if first := log.FirstIndex(); from < first {
		f.work.Add(&subscribe.LogChunk{From: from, First: first})
		return
	}
	entries, err := log.Entries(from, applied+1, subscribe.ReplayBytesMax)
	switch {
	case err == nil:
		f.work.Add(&subscribe.LogChunk{From: from, Entries: entries})
	case err == node.ErrNotInMemory: //nolint:errorlint // documented to be returned as it is
		async.Post(f.System, f.logReader, &logread.Request{
			Lo: from, Hi: applied + 1,
			BytesMax: subscribe.ReplayBytesMax,
		})
	default:
		f.fail(err)
	}
}

// reportCatchUpToHub lets subscriptions from now on pass the commands from before the start.
func (r *raftActor) reportCatchUpToHub() {
	if !r.history.isHubCurrent {
		r.history.isHubCurrent = !r.hub.SetCatchUp(r.catchUpOfHub())
	}
}

func (r *raftActor) catchUpOfHub() subscribe.CatchUp {
	last := r.Storage.Log().Snapshot()
	// A founder with only the founding entry does not wait for its first leader.
	isFounding := r.history.atStart.Index == 1
	c := subscribe.CatchUp{
		Commit:    r.publishedStatus.now.Commit,
		Snapshot:  hooks.Position{Index: last.Index, Term: last.Term, Time: last.Time},
		HasLeader: r.publishedStatus.now.Leader != node.None,
		IsLate:    r.Clock >= leaderWaitTimeouts*r.ElectionTicks(),
		IsDone:    r.catchUp.wasDone || isFounding,
	}
	if r.history.isTimed {
		c.Target = node.Index(r.catchUp.target.Load())
	}
	return c
}
