package raftclustertest

import (
	"context"
	"encoding/gob"
	"io"
	"net"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/retry"
)

// These values are the same as in Proto.Actor's remoting and in gRPC.
const (
	dialsMax               = 5
	dialPause, dialTimeout = 2 * time.Second, 20 * time.Second
)

// An endpoint sends the messages for one address, in order. It ends when its connection breaks, or
// if it cannot connect. Its queued messages then become dead letters, and the watched actors count
// as terminated.
type endpoint struct {
	remoting *remoting
	address  string
	// woken receives a value when the queue may have grown.
	woken chan struct{}

	// Guarded by the mutex of the remoting.
	queue   []frame
	watches map[watch]bool
}

// A watch contains the IDs of an actor in this system, and of the remote actor that it watches.
type watch struct{ watcher, watched string }

// endpointAt returns the endpoint for an address, and starts one if there is none. The caller holds
// mu.
func (r *remoting) endpointAt(address string) *endpoint {
	e := r.endpoints[address]
	if e == nil {
		e = &endpoint{
			remoting: r, address: address, woken: make(chan struct{}, 1), watches: map[watch]bool{},
		}
		r.endpoints[address] = e
		go e.run()
	}
	return e
}

// enqueue queues a frame. The caller holds the mutex of the remoting.
func (e *endpoint) enqueue(f frame) {
	e.queue = append(e.queue, f)
	select {
	case e.woken <- struct{}{}:
	default:
	}
}

func (e *endpoint) run() {
	defer e.end()
	ctx, cancel := context.WithCancel(e.remoting.running)
	defer cancel()
	conn := e.connect(ctx)
	if conn == nil {
		return
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	go func() {
		_, _ = io.Copy(io.Discard, conn) // the peer sends nothing: this detects a close
		cancel()
	}()
	e.remoting.system.EventStream.Publish(&remote.EndpointConnectedEvent{Address: e.address})
	for frames := gob.NewEncoder(conn); ; {
		select {
		case <-e.woken:
		case <-ctx.Done():
			return
		}
		for _, f := range e.takeQueue() {
			if frames.Encode(f) != nil {
				return
			}
		}
	}
}

// connect dials the endpoint's address up to dialsMax times. It returns nil if all attempts have
// failed.
func (e *endpoint) connect(ctx context.Context) net.Conn {
	dial := persystem.EdgesOf(e.remoting.system).Dial
	for attempt := 0; attempt < dialsMax && ctx.Err() == nil; attempt++ {
		dialing, cancel := context.WithTimeout(ctx, dialTimeout)
		conn, err := dial(dialing, e.address)
		cancel()
		if err == nil {
			return conn
		}
		_ = retry.Sleep(ctx, dialPause)
	}
	return nil
}

func (e *endpoint) takeQueue() (frames []frame) {
	e.remoting.mu.Lock()
	defer e.remoting.mu.Unlock()
	frames, e.queue = e.queue, nil
	return frames
}

func (e *endpoint) end() {
	r := e.remoting
	r.mu.Lock()
	delete(r.endpoints, e.address) // from here on, this goroutine owns the queue and the watches
	r.mu.Unlock()
	if r.running.Err() != nil {
		return
	}
	r.system.EventStream.Publish(&remote.EndpointTerminatedEvent{Address: e.address})
	for _, f := range e.queue {
		if f.Sender != nil {
			r.system.Root.Send(f.Sender.pid(), &actor.DeadLetterResponse{Target: f.Target.pid()})
		} else if message, err := f.decode(); err == nil {
			letter := &actor.DeadLetterEvent{PID: f.Target.pid(), Message: message}
			r.system.EventStream.Publish(letter)
		}
	}
	for w := range e.watches {
		if watcher, ok := r.system.ProcessRegistry.GetLocal(w.watcher); ok {
			watcher.SendSystemMessage(r.system.NewLocalPID(w.watcher), &actor.Terminated{
				Who: actor.NewPID(e.address, w.watched),
				Why: actor.TerminatedReason_AddressTerminated,
			})
		}
	}
}
