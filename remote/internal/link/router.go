package link

import (
	"cmp"
	"strings"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/persystem"
)

// Actors and clients send to raft actors in other systems by PID, just as they do to local raft
// actors. The messages travel on a clientConn, which the sender's system dials. The replies use the
// same connection, so that the sender's system needs no port.
//
//	client system                    member system
//	sender ─> remoteActor ─────────> caller ─> raft actor
//	sender <─ delivery <──────────── caller <─ raft actor
//
// In the member's system, the sender has a PID with the address of its caller.

// A router finds the processes of PIDs whose addresses differ from the registry's. It lives as long
// as its actor system, because a PID caches its process while transports come and go.
type router struct {
	system *actor.ActorSystem
	// next is the address resolver that was first in the registry before the router replaced it, or
	// nil.
	next actor.AddressResolver
	// members is the running transport that has an address, and clients is the running transport that
	// has none. Each may be nil.
	members, clients atomic.Pointer[Transport]
	// callerCount numbers the callers.
	callerCount atomic.Uint64
}

var routers = persystem.NewSlot(newRouter)

// newRouter returns the router of an actor system. It installs the router as the first resolver,
// because the resolver of Proto.Actor's remoting claims all addresses. The resolvers have no lock,
// so that write races with remoting's traffic, unless the first transport starts before remoting.
func newRouter(system *actor.ActorSystem) *router {
	r, registry := &router{system: system}, system.ProcessRegistry
	if len(registry.RemoteHandlers) == 0 {
		registry.RegisterAddressResolver(r.resolve)
	} else {
		r.next, registry.RemoteHandlers[0] = registry.RemoteHandlers[0], r.resolve
	}
	return r
}

func (r *router) add(t *Transport) {
	if t.cfg.Address == "" {
		r.clients.Store(t)
		return
	}
	r.members.Store(t)
	delivery.SetMemberAddress(r.system, t.cfg.Address)
}

func (r *router) remove(t *Transport) {
	r.clients.CompareAndSwap(t, nil)
	if r.members.CompareAndSwap(t, nil) {
		delivery.SetMemberAddress(r.system, "")
	}
}

func (r *router) resolve(pid *actor.PID) (actor.Process, bool) {
	if strings.HasPrefix(pid.Address, callerPrefix) {
		return r.caller(pid.Address), true
	}
	isOwn := delivery.IsMemberAddress(r.system, pid.Address)
	_, isMember := ParseName(pid.Id)
	isRunning := r.members.Load() != nil || r.clients.Load() != nil
	switch {
	case isOwn && !isMember:
		if process, exists := r.system.ProcessRegistry.GetLocal(pid.Id); exists {
			return process, true
		}
		return localActor{r}, true
	case isOwn, isRunning && IsOfMember(pid.Id):
		return routedActor{r}, true
	case r.next != nil:
		return r.next(pid)
	}
	return nil, false
}

func (r *router) caller(address string) actor.Process {
	if t := r.members.Load(); t != nil {
		t.mu.RLock()
		defer t.mu.RUnlock()
		if c := t.callers[address]; c != nil {
			return c
		}
	}
	return missingActor{r.system}
}

// remoting returns the process that Proto.Actor's remoting has for a PID.
func (r *router) remoting(pid *actor.PID) (actor.Process, bool) {
	if r.next != nil {
		if process, ok := r.next(pid); ok {
			return process, true
		}
	}
	for _, resolve := range r.system.ProcessRegistry.RemoteHandlers[1:] {
		if process, ok := resolve(pid); ok {
			return process, true
		}
	}
	return nil, false
}

// route returns the process that reaches a raft actor now.
func (r *router) route(pid *actor.PID) actor.Process {
	if delivery.IsLocal(r.system, pid) {
		return localActor{r}
	}
	if t := r.transportTo(pid.Address); t != nil {
		return remoteActor{t.peer(pid.Address)}
	}
	if !delivery.IsMemberAddress(r.system, pid.Address) {
		if process, exists := r.remoting(pid); exists {
			return process
		}
	}
	return missingActor{r.system}
}

// transportTo returns the transport for requests to an address, or nil. The clients' transport is
// preferred, because it lives longer. But existing watches and subscriptions must stay on their
// connection, and the members' transport may accept larger frames.
func (r *router) transportTo(address string) *Transport {
	members, clients := r.members.Load(), r.clients.Load()
	switch {
	case members == nil || clients == nil:
		return cmp.Or(members, clients)
	case members.isFollowing(address),
		members.frameBytesMax() > clients.frameBytesMax() && !clients.isFollowing(address):
		return members
	}
	return clients
}

// isFollowing reports whether local actors watch or subscribe to a member at an address through
// this transport.
func (t *Transport) isFollowing(address string) bool {
	t.mu.RLock()
	p := t.peers[address]
	t.mu.RUnlock()
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.watches) > 0 || len(p.subscriptions) > 0
}

// A routedActor is the process of raft actors. It finds the route for each message.
type routedActor struct{ router *router }

// SendUserMessage implements [actor.Process]. Remoting of 2024 forwards a message to any address,
// and the link would add this system's certificate to it, so the message has to pass the gate.
func (a routedActor) SendUserMessage(pid *actor.PID, message any) {
	if !delivery.IsDenied(a.router.system, pid.Id, message) {
		a.router.route(pid).SendUserMessage(pid, message)
	}
}

// SendSystemMessage implements [actor.Process].
func (a routedActor) SendSystemMessage(pid *actor.PID, message any) {
	a.router.route(pid).SendSystemMessage(pid, message)
}

// Stop implements [actor.Process].
func (a routedActor) Stop(pid *actor.PID) { a.router.route(pid).Stop(pid) }

// MessageBytesMax implements [delivery.LimitedProcess].
func (a routedActor) MessageBytesMax(pid *actor.PID) int {
	remote, ok := a.router.route(pid).(remoteActor)
	if !ok {
		return 0
	}
	o := &remote.peer.outbound[clientConn]
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.conn == nil {
		return 0
	}
	return o.conn.itemBytesMax()
}
