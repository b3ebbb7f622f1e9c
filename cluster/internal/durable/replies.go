package durable

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// Remoting copies, encodes and decodes each PID once for a batch of messages, so a sender for each
// request would cost that for each call and each reply. All requests of a process therefore have
// one sender. A leader repeats the number of an attempt in its reply, and only compares those of
// one request. So that number has the ID of the exchange in its low bits, and counts in the others.

// attemptStep is the difference between two attempts of an exchange, and above all IDs.
const attemptStep = 1 << 40

// replies passes each reply to the exchange that waits for it. It is safe for concurrent use.
type replies struct {
	// name is the ID of the sender.
	name string

	mu      sync.Mutex // guards the fields below
	inboxes map[uint64]chan<- any
	lastID  uint64
}

// add returns the ID for the attempts whose replies go to an inbox.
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

// receive drops a reply whose exchange has ended, or whose inbox is full.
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
