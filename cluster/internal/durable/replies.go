package durable

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// Remoting copies, encodes and decodes each distinct PID once per batch of messages. With a
// separate sender PID for each request, every call and reply would pay that cost. All requests of a
// process therefore share one sender, and the attempt number routes the reply. The leader echoes
// this number, and compares it only between attempts of the same request. Its low bits are the ID
// of the exchange, and its high bits count the attempts.

// attemptStep is the difference between consecutive attempt numbers. All exchange IDs are below it.
const attemptStep = 1 << 40

// replies passes each reply to the exchange that waits for it. It is safe for concurrent use.
type replies struct {
	// name is the ID of the shared sender PID.
	name string

	mu      sync.Mutex // guards the fields below
	inboxes map[uint64]chan<- any
	lastID  uint64
}

// add registers an inbox, and returns the exchange ID that routes replies to it.
func (r *replies) add(inbox chan<- any) (id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for {
		r.lastID = (r.lastID + 1) % attemptStep
		if r.inboxes[r.lastID] == nil {
			r.inboxes[r.lastID] = inbox
			return r.lastID
		}
	}
}

func (r *replies) remove(id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.inboxes, id)
}

// receive passes a reply to its exchange. It drops the reply if the exchange has ended, or if its
// inbox is full.
func (r *replies) receive(_ *actor.PID, message any) {
	reply, ok := actor.UnwrapEnvelopeMessage(message).(*wire.Reply)
	if !ok {
		return
	}
	r.mu.Lock()
	inbox := r.inboxes[reply.Attempt%attemptStep]
	r.mu.Unlock()
	select {
	case inbox <- reply:
	default:
	}
}
