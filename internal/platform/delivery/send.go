package delivery

import (
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
)

// queuedMax limits the messages that wait for one receiver, except for messages to subscribers.
const queuedMax = 1 << 16

// Post sends a message to an actor of this module, bypassing the application's middleware. It drops
// the message and returns false if there is no such actor: a dead letter would run the
// application's handlers on this goroutine.
func Post(system *actor.ActorSystem, to *actor.PID, message any) bool {
	process, exists := Find(system, to)
	if exists {
		Deliver(system, process, to, message)
	}
	return exists
}

// A DirectProcess neither blocks nor runs the application's code when it gets a message.
type DirectProcess interface {
	actor.Process
	// IsDirect has no effect.
	IsDirect()
}

// Send sends a message to an actor of the application, or drops it if there is no such actor, or to
// is nil. It neither blocks nor panics, whatever that actor's mailbox and the middleware do.
func Send(system *actor.ActorSystem, to *actor.PID, message any) {
	if to != nil {
		queue(system, delivery{to, nil, message}, true)
	}
}

// WithHeaders returns a reply in an envelope that keeps the headers of its request. Without
// headers, it returns the reply itself.
func WithHeaders(reply any, headers map[string]string) any {
	if len(headers) == 0 {
		return reply
	}
	return &actor.MessageEnvelope{Header: headers, Message: reply}
}

// HeadersMax and HeadersBytesMax limit the headers of a request. A member keeps the headers until
// it replies, and no other limit counts them.
const HeadersMax, HeadersBytesMax = 64, 8 << 10

// HeadersFit reports whether the headers of a request are within the limits.
func HeadersFit(headers map[string]string) bool {
	bytes := 0
	for key, value := range headers {
		bytes += len(key) + len(value)
	}
	return len(headers) <= HeadersMax && bytes <= HeadersBytesMax
}

// ProbeHeader marks a request that only tests whether an address leads anywhere. Its failure is no
// fault.
const ProbeHeader = "raft-probe"

// HeadersOf returns the headers of a message that may have an envelope, without copying them.
func HeadersOf(posted any) map[string]string {
	if envelope, ok := posted.(*actor.MessageEnvelope); ok {
		return envelope.Header
	}
	return nil
}

// SendToSubscriber sends a message to the process of a subscriber. Unlike Send, it never drops a
// message for a full queue, because the subscription's flow control already limits the number of
// messages.
func SendToSubscriber(system *actor.ActorSystem, to *actor.PID, process actor.Process,
	message any,
) {
	queue(system, delivery{to, process, message}, false)
}

// AfterSent calls f when the earlier messages to a subscriber have been sent. f must not block.
func AfterSent(system *actor.ActorSystem, to *actor.PID, process actor.Process, f func()) {
	queue(system, delivery{to, process, afterSent(f)}, false)
}

// SendRequest sends a request through Proto.Actor's remoting, after all earlier requests to that
// actor, and when remoting's queue has room. It never drops a request for a full queue, so the
// caller must limit the number of requests whose IsObsolete is not set.
func SendRequest(system *actor.ActorSystem, to *actor.PID, process actor.Process, t *Tracked) {
	t.queuedAt = time.Now()
	senders.Of(system).add(delivery{to, process, t}, false)
}

// An afterSent is a function that is queued like a message, and is called when its turn comes.
type afterSent func()

// A BoundedProcess is an actor in another system whose connection has a limited queue.
type BoundedProcess interface {
	actor.Process
	// SendWhenRoom waits until the queue has room or the connection has ended, and sends a message.
	SendWhenRoom(to *actor.PID, message any)
}

// SendDeadLetter sends a message that was meant for an actor to the dead letters.
func SendDeadLetter(system *actor.ActorSystem, to *actor.PID, message any) {
	queue(system, delivery{to, system.DeadLetter, message}, true)
}

// A delivery is a message for a process. If process is nil, the message goes to the actor that has
// the PID at the time of delivery.
type delivery struct {
	to      *actor.PID
	process actor.Process
	message any
}

func (d delivery) run(system *actor.ActorSystem) {
	defer func() { _ = recover() }() // a panic here must not fail the member
	if t, ok := d.message.(*Tracked); ok {
		d.message = t.Message
	}
	if f, ok := d.message.(afterSent); ok {
		f()
	} else if bounded, ok := d.process.(BoundedProcess); ok {
		bounded.SendWhenRoom(d.to, d.message)
	} else if d.process != nil {
		d.process.SendUserMessage(d.to, d.message)
	} else if _, exists := Find(system, d.to); exists && !RunsHandlers(d.to) {
		SendByRoot(system, d.to, d.message)
	}
}

// RunsHandlers reports whether a PID names the event stream or the dead letters. Sending to these
// runs the application's handlers on the sender's goroutine.
func RunsHandlers(pid *actor.PID) bool { return pid.Id == "eventstream" || pid.Id == "deadletter" }

func queue(system *actor.ActorSystem, d delivery, mayDrop bool) {
	if s := senders.Find(system); s != nil {
		s.add(d, mayDrop)
	} else {
		d.run(system) // Start was not called, as under a test's scheduler
	}
}

// A sender has a queue for each receiver with pending messages, and a goroutine for each queue.
type sender struct {
	system  *actor.ActorSystem
	windows windows

	mu     sync.Mutex
	queues map[receiver][]delivery // guarded by mu
	// isDropping reports that the warning about dropped messages has been logged. Guarded by mu.
	isDropping bool
}

// A receiver identifies the destination of a queue: a local actor, or the address and the ID of a
// remote actor. A local actor that replaces a blocked actor of the same name has a different
// process, and so gets its own queue.
type receiver struct {
	address, id string
	process     *actor.ActorProcess
}

var senders = persystem.NewSlot(func(system *actor.ActorSystem) *sender {
	return &sender{
		system: system, queues: map[receiver][]delivery{},
		windows: windows{system: system, byAddress: map[string]*window{}},
	}
})

// Start prepares an actor system for Send. Without it, Send runs on the caller's goroutine.
func Start(system *actor.ActorSystem) { senders.Of(system) }

func (s *sender) add(d delivery, mayDrop bool) {
	process := d.process
	if process == nil && IsLocal(s.system, d.to) {
		process, _ = s.system.ProcessRegistry.GetLocal(d.to.Id)
	}
	local, _ := process.(*actor.ActorProcess)
	to := receiver{d.to.Address, d.to.Id, local}
	s.mu.Lock()
	defer s.mu.Unlock()
	waiting, isServed := s.queues[to]
	if len(waiting) >= queuedMax && mayDrop {
		if !s.isDropping {
			s.isDropping = true
			logger := async.NewLogger(s.system.Logger().Handler(), s.system, nil, nil)
			logger.Warn("raft: dropping replies: an actor does not take them", "actor", d.to.Id)
		}
		return
	}
	s.queues[to] = append(waiting, d)
	if !isServed {
		go s.run(to, d.to, process)
	}
}

// run sends the messages to one receiver until its queue is empty. If process is nil, run looks it
// up once: for an actor in another system, a lookup for each message would cost as much as queueing
// the message.
func (s *sender) run(to receiver, pid *actor.PID, process actor.Process) {
	if process == nil {
		process, _ = Find(s.system, pid)
	}
	isRemoting := to.process == nil && IsRemoting(process)
	for {
		s.mu.Lock()
		waiting := s.queues[to]
		s.queues[to] = nil
		if len(waiting) == 0 {
			delete(s.queues, to)
		}
		s.mu.Unlock()
		if len(waiting) == 0 {
			return
		}
		if isRemoting {
			w := s.windows.of(to.address)
			for _, d := range waiting {
				w.send(d)
			}
			continue
		}
		for _, d := range waiting {
			d.run(s.system)
		}
	}
}
