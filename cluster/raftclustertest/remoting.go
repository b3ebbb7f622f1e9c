package raftclustertest

import (
	"context"
	"encoding/gob"
	"fmt"
	"net"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/internal/platform/persystem"
)

// remotingPort is the port of remoting on each simulated host.
const remotingPort = ":8080"

// A remoting replaces Proto.Actor's remoting in one actor system. It is the [actor.Process] for all
// PIDs in other systems, and is safe for concurrent use.
type remoting struct {
	system *actor.ActorSystem
	// running is the context of all goroutines and connections. stop cancels it.
	running context.Context
	stop    context.CancelFunc

	mu sync.Mutex
	// endpoints contains the active endpoints, by address. mu also guards their queues and watches.
	endpoints map[string]*endpoint
}

// A frame is a message on a connection.
type frame struct {
	Target, Sender *framePID
	Header         map[string]string
	Type           string
	Data           []byte
}

// A framePID is a PID on the wire. It omits the process that an [actor.PID] caches, which is valid
// only in one actor system.
type framePID struct {
	Address, ID string
	RequestID   uint32
}

func framePIDOf(pid *actor.PID) *framePID {
	if pid == nil {
		return nil
	}
	return &framePID{pid.Address, pid.Id, pid.RequestId}
}

func (p *framePID) pid() *actor.PID {
	if p == nil {
		return nil
	}
	return &actor.PID{Address: p.Address, Id: p.ID, RequestId: p.RequestID}
}

func startRemoting(system *actor.ActorSystem) (*remoting, error) {
	listener, err := persystem.EdgesOf(system).Listen(remotingPort)
	if err != nil {
		return nil, err
	}
	r := &remoting{system: system, endpoints: map[string]*endpoint{}}
	r.running, r.stop = context.WithCancel(context.Background())
	context.AfterFunc(r.running, func() { _ = listener.Close() }) // a kill has already closed it
	system.ProcessRegistry.Address = listener.Addr().String()
	system.ProcessRegistry.RegisterAddressResolver(func(*actor.PID) (actor.Process, bool) {
		return r, true
	})
	go r.accept(listener)
	return r, nil
}

// SendUserMessage implements [actor.Process].
func (r *remoting) SendUserMessage(target *actor.PID, message any) {
	header, message, sender := actor.UnwrapEnvelope(message)
	f := frame{Target: framePIDOf(target), Sender: framePIDOf(sender)}
	if header != nil && header.Length() > 0 {
		f.Header = header.ToMap()
	}
	var err error
	if f.Data, f.Type, err = encode(message); err != nil {
		r.system.Logger().Error("remoting cannot encode a message", "error", err,
			"type", fmt.Sprintf("%T", message))
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.endpointAt(target.Address)
	switch m := message.(type) {
	case *actor.Watch:
		e.watches[watch{m.Watcher.Id, target.Id}] = true
	case *actor.Unwatch:
		delete(e.watches, watch{m.Watcher.Id, target.Id})
	}
	e.enqueue(f)
}

// SendSystemMessage implements [actor.Process].
func (r *remoting) SendSystemMessage(target *actor.PID, message any) {
	r.SendUserMessage(target, message)
}

// Stop implements [actor.Process].
func (r *remoting) Stop(target *actor.PID) { r.SendUserMessage(target, &actor.Stop{}) }

func encode(message any) (data []byte, typeName string, err error) {
	if m, ok := message.(remote.RootSerializable); ok {
		if message, err = m.Serialize(); err != nil {
			return nil, "", err
		}
	}
	return remote.Serialize(message, 0)
}

func (f *frame) decode() (any, error) {
	message, err := remote.Deserialize(f.Data, f.Type, 0)
	if m, ok := message.(remote.RootSerialized); ok && err == nil {
		return m.Deserialize()
	}
	return message, err
}

func (r *remoting) accept(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go r.receive(conn)
	}
}

// receive delivers the messages of one connection, until the connection ends.
func (r *remoting) receive(conn net.Conn) {
	ctx, cancel := context.WithCancel(r.running)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	for frames := gob.NewDecoder(conn); ; {
		var f frame
		if frames.Decode(&f) != nil {
			return
		}
		message, err := f.decode()
		if err != nil {
			r.system.Logger().Error("remoting cannot decode a message", "error", err,
				"type", f.Type)
			return
		}
		r.deliver(&f, message)
	}
}

func (r *remoting) deliver(f *frame, message any) {
	target := f.Target.pid()
	if m, ok := message.(*actor.Terminated); ok {
		r.mu.Lock()
		if e := r.endpoints[m.Who.GetAddress()]; e != nil {
			delete(e.watches, watch{target.Id, m.Who.Id})
		}
		r.mu.Unlock()
	}
	if _, isSystemMessage := message.(actor.SystemMessage); isSystemMessage {
		process, _ := r.system.ProcessRegistry.GetLocal(target.Id)
		process.SendSystemMessage(target, message)
		return
	}
	if f.Sender != nil || f.Header != nil {
		message = &actor.MessageEnvelope{Header: f.Header, Message: message, Sender: f.Sender.pid()}
	}
	r.system.Root.Send(target, message)
}
