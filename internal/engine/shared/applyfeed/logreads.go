package applyfeed

import (
	"example.com/raftactor/internal/engine/logread"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
)

// ReadEntries starts reading entries that are no longer in memory. The applier reads the entries
// for the local state machine, and the [logread.Reader] reads the entries for other members.
func (f *Feed) ReadEntries(a *node.ReadEntries) {
	read := &logread.Request{Requester: a.Requester, Lo: a.Lo, Hi: a.Hi, BytesMax: a.BytesMax}
	if a.Requester == f.Config.ID {
		f.work.Add(read)
		return
	}
	async.Post(f.System, f.logReader, read)
}

// ReadLogForHub serves the subscription hub's pending [subscribe.LogRequest], once the state
// machine has applied the first requested entry. If the entries are not in memory, the
// [logread.Reader] reads them from the disk.
func (f *Feed) ReadLogForHub() {
	from, applied, log := node.Index(f.hub.Awaited.Load()), f.Applied(), f.Storage.Log()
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
		f.Fail(err)
	}
}
