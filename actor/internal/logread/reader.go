package logread

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// Request requests entries that are not in memory.
type Request struct {
	Requester node.ID
	Lo, Hi    node.Index
	BytesMax  int
}

// A Reader reads entries for other members from the storage, which may wait for the disk.
type Reader struct {
	Storage node.Storage
	Member  *actor.PID
}

// Receive handles a [Request].
func (r *Reader) Receive(ctx actor.Context) {
	if m, ok := ctx.Message().(*Request); ok {
		Read(ctx, r.Storage, r.Member, m)
	}
}

// Read reads entries on the calling goroutine, and sends the [Result] to owner.
func Read(ctx actor.Context, storage node.Storage, owner *actor.PID, m *Request) {
	entries, err := storage.ReadEntries(m.Lo, m.Hi, m.BytesMax)
	ctx.Send(owner, &Result{
		Event: node.EntriesRead{Requester: m.Requester, Lo: m.Lo, Hi: m.Hi, Entries: entries},
		Err:   err,
	})
}

// Result is the reply to Request.
type Result struct {
	Event node.EntriesRead
	Err   error
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Result) IgnoreDeadLetterLogging() {}
