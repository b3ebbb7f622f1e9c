package delivery

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/persystem"
)

// Members with TLS must obey no sender without a certificate. The library's interceptor sees to
// that, but a program may start remoting without it, even after its members. Remoting then delivers
// a message just as a local sender would, so a member cannot tell the two apart. While that lasts,
// a gate checks every request for which the library has not vouched. The library vouches for a
// message only while it passes the message on, so no other sender can imitate that.

// A Gate checks the requests to members and agents while remoting has no interceptor.
type Gate interface {
	// IsNeeded reports whether that is the case now. It is called for each request.
	IsNeeded() bool
	// Denies reports whether a request must not reach the process of a name, and then rejects it.
	Denies(name string, request proto.Message, posted any) bool
}

type gatekeeper struct {
	gate atomic.Pointer[Gate]

	mu      sync.Mutex
	vouched map[proto.Message]int // guarded by mu
}

var gatekeepers = persystem.NewSlot(func(*actor.ActorSystem) *gatekeeper {
	return &gatekeeper{vouched: map[proto.Message]int{}}
})

// SetGate sets the gate of an actor system, or removes it if gate is nil.
func SetGate(system *actor.ActorSystem, gate Gate) { gatekeepers.Of(system).gate.Store(&gate) }

// needed returns the gate if it is needed, or nil. g may be nil.
func (g *gatekeeper) needed() Gate {
	if g == nil {
		return nil
	}
	if gate := g.gate.Load(); gate != nil && *gate != nil && (*gate).IsNeeded() {
		return *gate
	}
	return nil
}

// Deliver passes a message to a process, and vouches for it: the message is the library's own, or
// its sender has been authorized.
func Deliver(system *actor.ActorSystem, process actor.Process, to *actor.PID, posted any) {
	if g := gatekeepers.Find(system); g.needed() != nil {
		g.vouch(posted, 1)
		defer g.vouch(posted, -1)
	}
	process.SendUserMessage(to, posted)
}

// SendByRoot is like Deliver, but passes the middleware of the system's root context.
func SendByRoot(system *actor.ActorSystem, to *actor.PID, posted any) {
	if g := gatekeepers.Find(system); g.needed() != nil {
		g.vouch(posted, 1)
		defer g.vouch(posted, -1)
	}
	system.Root.Send(to, posted)
}

func (g *gatekeeper) vouch(posted any, change int) {
	request, ok := actor.UnwrapEnvelopeMessage(posted).(proto.Message)
	if !ok {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.vouched[request] += change; g.vouched[request] == 0 {
		delete(g.vouched, request)
	}
}

// IsDenied reports whether the gate has denied a message to the process of a name. Call it on the
// sender's goroutine.
func IsDenied(system *actor.ActorSystem, name string, posted any) bool {
	g := gatekeepers.Find(system)
	gate := g.needed()
	if gate == nil {
		return false
	}
	request, ok := actor.UnwrapEnvelopeMessage(posted).(proto.Message)
	if !ok { // remoting delivers only protobuf
		return false
	}
	g.mu.Lock()
	isVouched := g.vouched[request] > 0
	g.mu.Unlock()
	return !isVouched && !isLocalStop(system, request) && gate.Denies(name, request, posted)
}

// isLocalStop reports whether a message comes from Stop or Poison in this process. These methods
// always send the same two values, whereas remoting decodes new ones.
func isLocalStop(system *actor.ActorSystem, message proto.Message) bool {
	var sent sample
	switch message.(type) {
	case *actor.Stop:
		actor.NewActorProcess(&sent).Stop(nil)
	case *actor.PoisonPill:
		name := RandomName(system, "pill")
		pid, _ := system.ProcessRegistry.Add(actor.NewActorProcess(&sent), name)
		system.Root.Poison(pid)
		system.ProcessRegistry.Remove(pid)
	}
	return sent.message == message
}

// A sample is a mailbox that keeps its last message.
type sample struct {
	actor.Mailbox
	message any
}

func (s *sample) PostUserMessage(message any)   { s.message = message }
func (s *sample) PostSystemMessage(message any) { s.message = message }

// Gated returns mailboxes for the actor of a name, which take no message that the gate denies.
func Gated(
	system *actor.ActorSystem, name string, produce actor.MailboxProducer,
) actor.MailboxProducer {
	return func() actor.Mailbox { return &gatedMailbox{produce(), system, name, true} }
}

// GatedStops is like Gated, for an actor that takes no requests. Only its stops pass the gate.
func GatedStops(system *actor.ActorSystem, produce actor.MailboxProducer) actor.MailboxProducer {
	return func() actor.Mailbox { return &gatedMailbox{Mailbox: produce(), system: system} }
}

type gatedMailbox struct {
	actor.Mailbox
	system        *actor.ActorSystem
	name          string
	takesRequests bool
}

func (m *gatedMailbox) PostUserMessage(posted any) {
	_, isStop := actor.UnwrapEnvelopeMessage(posted).(*actor.PoisonPill)
	if !isStop && !m.takesRequests || !IsDenied(m.system, m.name, posted) {
		m.Mailbox.PostUserMessage(posted)
	}
}

func (m *gatedMailbox) PostSystemMessage(message any) {
	if _, isStop := message.(*actor.Stop); !isStop || !IsDenied(m.system, m.name, message) {
		m.Mailbox.PostSystemMessage(message)
	}
}

// GatedProcess returns a process for a name, which takes no message that the gate denies.
func GatedProcess(system *actor.ActorSystem, name string, f Callback) actor.Process {
	return gatedCallback{f, system, name}
}

type gatedCallback struct {
	Callback
	system *actor.ActorSystem
	name   string
}

func (c gatedCallback) SendUserMessage(to *actor.PID, posted any) {
	if !IsDenied(c.system, c.name, posted) {
		c.Callback.SendUserMessage(to, posted)
	}
}
