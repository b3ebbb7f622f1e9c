package actortest

import (
	"fmt"
	"maps"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
)

// A Remoting connects actor systems within a process, like Proto.Actor's remoting between
// processes: it encodes all messages. They wait until the test delivers them in order, unless the
// Remoting is immediate. A test in remote/remoting compares the two. The real one takes seconds to
// return a request to an unreachable system.
type Remoting struct {
	testing.TB
	Immediate bool
	// Fault, if set, says how often a parcel arrives: 1 if nothing is wrong.
	Fault func(*Parcel) int

	mu      sync.Mutex
	systems map[string]*actor.ActorSystem // guarded by mu
	queue   []*Parcel                     // guarded by mu
	// cut are addresses that nothing goes to, and nothing comes from. Guarded by mu.
	cut map[string]bool
	// lost are those of them that everybody knows of: nothing is sent there. Guarded by mu.
	lost map[string]bool
	// watches are those that processes of one system keep of another's. Guarded by mu.
	watches []watch
}

// A Parcel is a message between two systems.
type Parcel struct {
	From     string
	Target   *actor.PID
	sender   *actor.PID // or nil
	header   map[string]string
	isSystem bool
	Kind     protoreflect.FullName
	data     []byte
}

type watch struct{ watcher, watchee *actor.PID }

// NewRemoting returns a remoting that no actor system has joined yet.
func NewRemoting(tb testing.TB) *Remoting {
	return &Remoting{
		TB: tb, systems: map[string]*actor.ActorSystem{}, cut: map[string]bool{},
		lost: map[string]bool{},
	}
}

// Join makes an actor system with that address.
func (w *Remoting) Join(address string) *actor.ActorSystem {
	system := QuietSystem()
	w.Connect(address, system)
	return system
}

// Connect gives an actor system an address, before anything is spawned there.
func (w *Remoting) Connect(address string, system *actor.ActorSystem) {
	system.ProcessRegistry.Address = address
	system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		return &foreign{w, system}, true
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.systems[address] = system
}

// foreign stands in a system for the processes of all others.
type foreign struct {
	remoting *Remoting
	home     *actor.ActorSystem
}

func (p *foreign) SendUserMessage(to *actor.PID, message any) {
	p.send(to, message, false)
}

func (p *foreign) SendSystemMessage(to *actor.PID, message any) {
	w := p.remoting
	w.mu.Lock()
	switch m := message.(type) {
	case *actor.Watch:
		w.watches = append(w.watches, watch{m.Watcher, to})
	case *actor.Unwatch:
		w.unwatch(m.Watcher, to)
	}
	w.mu.Unlock()
	p.send(to, message, true)
}

func (p *foreign) Stop(pid *actor.PID) {
	p.remoting.Errorf("%s is stopped from another system", pid)
}

func (p *foreign) send(to *actor.PID, posted any, isSystem bool) {
	_, message, sender := actor.UnwrapEnvelope(posted)
	m, ok := message.(proto.Message)
	if !ok {
		p.remoting.Errorf("%T is sent to %s: it cannot travel", message, to)
		return
	}
	data, err := proto.Marshal(m)
	if err != nil {
		p.remoting.Errorf("%T is sent to %s: %v", message, to, err)
		return
	}
	if sender != nil && sender.Address != p.home.Address() {
		p.remoting.Errorf("%T is sent to %s in the name of %s", message, to, sender)
	}
	p.remoting.accept(&Parcel{
		From: p.home.Address(), Target: Copied(to), sender: Copied(sender), isSystem: isSystem,
		Kind: m.ProtoReflect().Descriptor().FullName(), data: data,
		header: maps.Clone(delivery.HeadersOf(posted)),
	})
}

// Copied is a PID without what it knows of this process.
func Copied(pid *actor.PID) *actor.PID {
	if pid == nil {
		return nil
	}
	return &actor.PID{Address: pid.Address, Id: pid.Id, RequestId: pid.RequestId}
}

func (w *Remoting) accept(p *Parcel) {
	if w.Immediate {
		w.arrive(p)
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queue = append(w.queue, p)
}

// deliver delivers the waiting messages, and reports whether there were any.
func (w *Remoting) deliver() bool {
	w.mu.Lock()
	waiting := w.queue
	w.queue = nil
	w.mu.Unlock()
	for _, p := range waiting {
		w.arrive(p)
	}
	return len(waiting) > 0
}

func (w *Remoting) arrive(p *Parcel) {
	w.mu.Lock()
	system, isCut := w.systems[p.Target.Address], w.cut[p.From] || w.cut[p.Target.Address]
	isLost := w.lost[p.Target.Address] && !w.cut[p.From]
	w.mu.Unlock()
	if system == nil || isLost {
		w.bounce(p)
		return
	}
	times := 1
	if w.Fault != nil {
		times = w.Fault(p)
	}
	if isCut {
		return
	}
	for range times {
		w.Hand(p, system)
	}
}

// Hand gives a parcel to its receiver.
func (w *Remoting) Hand(p *Parcel, system *actor.ActorSystem) {
	message := p.Message()
	if !p.isSystem {
		system.Root.Send(Copied(p.Target),
			&actor.MessageEnvelope{Header: p.header, Message: message, Sender: Copied(p.sender)})
		return
	}
	if m, ok := message.(*actor.Terminated); ok {
		m.Why = actor.TerminatedReason_Stopped
		w.mu.Lock()
		w.unwatch(p.Target, m.Who)
		w.mu.Unlock()
	}
	process, _ := system.ProcessRegistry.GetLocal(p.Target.Id)
	process.SendSystemMessage(Copied(p.Target), message)
}

// bounce tells a sender that nothing was sent.
func (w *Remoting) bounce(p *Parcel) {
	w.mu.Lock()
	home := w.systems[p.From]
	w.mu.Unlock()
	if p.sender != nil {
		home.Root.Send(Copied(p.sender), &actor.DeadLetterResponse{Target: Copied(p.Target)})
	}
}

// Message is what the parcel holds, decoded anew.
func (p *Parcel) Message() proto.Message {
	kind, err := protoregistry.GlobalTypes.FindMessageByName(p.Kind)
	if err != nil {
		panic(err)
	}
	m := kind.New().Interface()
	if err := proto.Unmarshal(p.data, m); err != nil {
		panic(err)
	}
	return m
}

// unwatch is called with mu held.
func (w *Remoting) unwatch(watcher, watchee *actor.PID) {
	kept := w.watches[:0]
	for _, x := range w.watches {
		if [2]string{x.watcher.Address, x.watcher.Id} != [2]string{watcher.Address, watcher.Id} ||
			[2]string{x.watchee.Address, x.watchee.Id} != [2]string{watchee.Address, watchee.Id} {
			kept = append(kept, x)
		}
	}
	w.watches = kept
}

// Lose cuts an address off, for good or until it is healed, and has all others hear of it.
func (w *Remoting) Lose(address string) {
	w.mu.Lock()
	w.cut[address], w.lost[address] = true, true
	var lost []watch
	for _, x := range w.watches {
		if x.watchee.Address == address || x.watcher.Address == address {
			lost = append(lost, x)
		}
	}
	systems := map[string]*actor.ActorSystem{}
	maps.Copy(systems, w.systems)
	w.mu.Unlock()
	for _, x := range lost {
		w.mu.Lock()
		w.unwatch(x.watcher, x.watchee)
		w.mu.Unlock()
		if process, there := systems[x.watcher.Address].ProcessRegistry.GetLocal(
			x.watcher.Id); there {
			process.SendSystemMessage(x.watcher,
				&actor.Terminated{Who: x.watchee, Why: actor.TerminatedReason_AddressTerminated})
		}
	}
	for name, system := range systems {
		if name != address {
			system.EventStream.Publish(&remote.EndpointTerminatedEvent{Address: address})
		}
	}
}

func (w *Remoting) Heal() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.cut)
	clear(w.lost)
}

// Silence disconnects an address without an event.
func (w *Remoting) Silence(address string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut[address] = true
}

// NewScattered is a fixture whose members each live in an actor system of their own. The fixture's
// own has none.
func NewScattered(tb testing.TB, members ...node.ID) *Fixture {
	w := NewRemoting(tb)
	f := NewFixtureIn(tb, w.Join("client:1"))
	f.Remoting, f.Homes = w, map[node.ID]*actor.ActorSystem{}
	f.Network.Fault = ThroughBytes
	for _, id := range members {
		address := HostOf(id)
		f.Homes[id] = w.Join(address)
		f.Founders = append(f.Founders, node.Member{ID: id, Address: address})
	}
	return f
}

// HostOf is the address of a member's actor system.
func HostOf(id node.ID) string { return fmt.Sprintf("host-%d:1", id) }

// NewScatteredGroup is a scattered fixture of three members, one of which leads.
func NewScatteredGroup(tb testing.TB) (f *Fixture, leader node.ID) {
	f = NewScattered(tb, 1, 2, 3)
	f.SpawnFounders()
	return f, f.Elect()
}

// Crash stops a member and cuts its system off, as the end of a process does.
func (f *Fixture) Crash(id node.ID) {
	f.Helper()
	f.Remoting.Silence(HostOf(id))
	f.Stop(id)
	f.Remoting.Lose(HostOf(id))
	f.Settle()
}

// Revive starts a process again that has crashed.
func (f *Fixture) Revive(id node.ID) {
	f.Helper()
	f.Remoting.mu.Lock()
	delete(f.Remoting.cut, HostOf(id))
	delete(f.Remoting.lost, HostOf(id))
	f.Remoting.mu.Unlock()
	f.Spawn(id, &Journal{})
}

// PID returns a member's PID as it arrives from another system, without a cached process.
func (f *Fixture) PID(id node.ID) *actor.PID {
	if f.Remoting == nil {
		return f.PIDs[id]
	}
	return Copied(f.PIDs[id])
}
