package raftremote

import (
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/internal/platform/delivery"
)

// Proto.Actor's remoting does not reply on the connection of a request. It dials the sender's
// address, and that can fail although the request has arrived: a firewall is in the way, or the
// sender's certificate is not valid for its host. The sender would see only timeouts, and the group
// would apply each of its retries. The filter therefore passes a request on only when remoting has
// a connection for the reply.

const (
	// replyPathTimeout limits the wait for that connection, during which the sender's other
	// messages wait, too. It allows for a second attempt, which remoting makes after 2 s.
	replyPathTimeout = 3 * time.Second
	// markerInterval is the time between two markers: messages without an effect, which are sent only
	// to make remoting dial. They are repeated, because a connection that is closing loses them.
	markerInterval = 250 * time.Millisecond
)

// replyPaths tracks the connections that the remoting of an actor system has dialed. It is safe for
// concurrent use.
type replyPaths struct {
	system *actor.ActorSystem

	mu sync.Mutex
	// byAddress contains a path for each address until remoting loses the connection, or stops
	// dialing. Guarded by mu.
	byAddress map[string]*replyPath
}

// A replyPath is one connection of remoting, or its attempts to connect.
type replyPath struct {
	connected    chan struct{}
	setConnected func() // closes connected; it may be called again
}

func newReplyPaths(system *actor.ActorSystem) *replyPaths {
	return &replyPaths{system: system, byAddress: map[string]*replyPath{}}
}

// onEvent handles an event of the actor system.
func (r *replyPaths) onEvent(event any) {
	switch e := event.(type) {
	case *remote.EndpointConnectedEvent:
		r.to(e.Address).setConnected()
	case *remote.EndpointTerminatedEvent:
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.byAddress, e.Address)
	}
}

// await reports whether replies reach an actor. It waits for a connection until the timeout.
func (r *replyPaths) await(receiver *actor.PID, timeout time.Duration) bool {
	if !hasAddress(receiver) {
		return false
	}
	process, exists := delivery.Find(r.system, receiver)
	if !exists || !delivery.IsRemoting(process) {
		return exists
	}
	for deadline := time.Now().Add(timeout); ; {
		path := r.to(receiver.Address)
		select {
		case <-path.connected:
			return true
		default:
		}
		// The marker also reports an existing connection. Events are not enough for that, because
		// remoting may have connected before the Remote started.
		delivery.SendMarker(r.system, receiver.Address, path.setConnected)
		left := time.Until(deadline)
		if left <= 0 {
			return false
		}
		select {
		case <-path.connected:
			return true
		case <-time.After(min(left, markerInterval)):
		}
	}
}

func (r *replyPaths) to(address string) *replyPath {
	r.mu.Lock()
	defer r.mu.Unlock()
	path := r.byAddress[address]
	if path == nil {
		connected := make(chan struct{})
		path = &replyPath{connected, sync.OnceFunc(func() { close(connected) })}
		r.byAddress[address] = path
	}
	return path
}

// hasAddress reports whether a PID from another system contains that system's address. The PID of
// an actor that was spawned before its remoting started has no address, and would be taken for an
// actor of this system.
func hasAddress(pid *actor.PID) bool {
	return pid.GetAddress() != "" && pid.GetAddress() != delivery.NoAddress
}
