package applyqueue

import (
	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
)

// ReadEntries starts reading entries that are no longer in memory. The applier reads the entries
// for the local state machine, and the [logread.Reader] reads the entries for other members.
func (q *Queue) ReadEntries(a *node.ReadEntries) {
	read := &logread.Request{Requester: a.Requester, Lo: a.Lo, Hi: a.Hi, BytesMax: a.BytesMax}
	if a.Requester == q.Config.ID {
		q.work.Add(read)
		return
	}
	delivery.Post(q.System, q.logReader, read)
}

// ReadLogForHub serves the subscription hub's pending [subscribe.LogRequest], once the state
// machine has applied the first requested entry. If the entries are not in memory, the
// [logread.Reader] reads them from the disk.
func (q *Queue) ReadLogForHub() {
	from, applied, log := node.Index(q.hub.Awaited.Load()), q.Applied(), q.Storage.Log()
	if from == 0 || from > applied {
		return
	}
	q.hub.Awaited.Store(0)
	if first := log.FirstIndex(); from < first {
		q.work.Add(&subscribe.LogChunk{From: from, First: first})
		return
	}
	entries, err := log.Entries(from, applied+1, subscribe.ReplayBytesMax)
	switch {
	case err == nil:
		q.work.Add(&subscribe.LogChunk{From: from, Entries: entries})
	case err == node.ErrNotInMemory: //nolint:errorlint // documented to be returned as it is
		delivery.Post(q.System, q.logReader, &logread.Request{
			Lo: from, Hi: applied + 1,
			BytesMax: subscribe.ReplayBytesMax,
		})
	default:
		q.Fail(err)
	}
}
