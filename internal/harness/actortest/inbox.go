package actortest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// An Inbox is a process that records its messages. It is the sender of requests.
type Inbox struct {
	PID *actor.PID
	// arrived gets a token when something has.
	arrived chan struct{}

	mu  sync.Mutex
	got []any // guarded by mu
}

var _ actor.Process = (*Inbox)(nil)

// NewInbox registers an empty inbox in an actor system.
func NewInbox(system *actor.ActorSystem) *Inbox {
	in := &Inbox{arrived: make(chan struct{}, 1)}
	in.PID, _ = system.ProcessRegistry.Add(in, "inbox"+NextProcessID(system))
	return in
}

func (in *Inbox) SendUserMessage(_ *actor.PID, message any) {
	in.mu.Lock()
	in.got = append(in.got, actor.UnwrapEnvelopeMessage(message))
	in.mu.Unlock()
	select {
	case in.arrived <- struct{}{}:
	default:
	}
}

func (*Inbox) SendSystemMessage(*actor.PID, any) {}
func (*Inbox) Stop(*actor.PID)                   {}

// All returns the messages that have not been taken.
func (in *Inbox) All() []any {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(in.got)
}

// Take returns what has arrived since the last take.
func (in *Inbox) Take() []any {
	in.mu.Lock()
	defer in.mu.Unlock()
	got := in.got
	in.got = nil
	return got
}

// Wait returns the first message, for tests with a real clock.
func (in *Inbox) Wait(tb testing.TB) any {
	tb.Helper()
	late := time.NewTimer(HangTimeout)
	defer late.Stop()
	for {
		if got := in.All(); len(got) > 0 {
			return got[0]
		}
		select {
		case <-in.arrived:
		case <-late.C:
			tb.Fatalf("no reply within %v", HangTimeout)
		}
	}
}
