package routing

import (
	"strconv"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// A Sender receives the first reply to one message. Like a future, each sender has its own PID, so
// that a grain can distinguish its callers. A moving grain watches the sender, to learn when the
// caller stops waiting. All methods are safe for concurrent use.
type Sender struct {
	system *actor.ActorSystem
	PID    *actor.PID
	// Replies receives the reply, still wrapped in its MessageEnvelope if it came with one.
	Replies chan any

	mu       sync.Mutex
	watchers []*actor.PID // guarded by mu
	isClosed bool         // guarded by mu
}

// NewSender returns a sender that gets replies until it is closed.
func (r *Router) NewSender(t Timing) *Sender {
	s := &Sender{system: r.System, Replies: make(chan any, 1)}
	name := strconv.AppendUint(append(make([]byte, 0, 96), r.prefix...), r.lastID.Add(1), 36)
	s.PID, _ = r.System.ProcessRegistry.Add(s, string(t.AppendTo(name)))
	return s
}

// await returns the reply, or nil after the timeout. The reply stays in Replies.
func (s *Sender) await(timeout <-chan time.Time) any {
	select {
	case reply := <-s.Replies:
		s.SendUserMessage(nil, reply)
		return reply
	case <-timeout:
		return nil
	}
}

// Close removes the sender from its actor system, and notifies its watchers.
func (s *Sender) Close() {
	s.system.ProcessRegistry.Remove(s.PID)
	s.mu.Lock()
	watchers := s.watchers
	s.watchers, s.isClosed = nil, true
	s.mu.Unlock()
	for _, watcher := range watchers {
		SendSystemMessage(s.system, watcher, &actor.Terminated{Who: s.PID})
	}
}

// SendUserMessage implements [actor.Process].
func (s *Sender) SendUserMessage(_ *actor.PID, message any) {
	select {
	case s.Replies <- message:
	default:
	}
}

// ReceiveUnknown implements [protoremote.UnknownReceiver].
func (s *Sender) ReceiveUnknown(reply *actor.MessageEnvelope, reason string) {
	reply.SetHeader(UndecodedHeader, reason)
	s.SendUserMessage(nil, reply)
}

// SendSystemMessage implements [actor.Process].
func (s *Sender) SendSystemMessage(_ *actor.PID, message any) {
	watch, ok := message.(*actor.Watch)
	if !ok {
		return
	}
	s.mu.Lock()
	s.watchers = append(s.watchers, watch.Watcher)
	isClosed := s.isClosed
	s.mu.Unlock()
	if isClosed {
		s.Close()
	}
}

// Stop implements [actor.Process].
func (*Sender) Stop(*actor.PID) {}

// SendSystemMessage sends a system message, for which Proto.Actor has no public function.
func SendSystemMessage(system *actor.ActorSystem, to *actor.PID, message any) {
	receiver, _ := system.ProcessRegistry.Get(to)
	receiver.SendSystemMessage(to, message)
}
