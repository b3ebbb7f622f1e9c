package raftcluster

import (
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/routing"
)

// simulated has the nodes in fake time, by their address of remoting. Remoting needs real ports, so
// they pass their messages in memory instead.
var (
	simulated     sync.Map
	lastSimulated atomic.Int64
)

// startSimulated starts a member or a client in fake time.
func (n *node) startSimulated(t *testing.T, isMember bool) {
	t.Helper()
	n.attachSimulated(t)
	if err := n.provider.start(n.Cluster, isMember); err != nil {
		t.Fatal(err)
	}
}

// attachSimulated does what StartMember does before it starts the provider.
func (n *node) attachSimulated(t *testing.T) {
	func() { // only StartMember registers the kinds; its next step panics at this port
		defer func() { _ = recover() }()
		n.Config.RemoteConfig.Port = -1
		n.StartMember()
	}()
	n.IdentityLookup = n.Config.IdentityLookup
	registry := n.ActorSystem.ProcessRegistry
	registry.Address = fmt.Sprintf("node%d:8080", lastSimulated.Add(1))
	registry.RegisterAddressResolver(func(*actor.PID) (actor.Process, bool) {
		return simulatedRemoting{from: n}, true
	})
	n.provider.reach.Accepts = func(address string) bool { return n.reaches(address) != nil }
	simulated.Store(registry.Address, n)
	t.Cleanup(func() { simulated.Delete(registry.Address) })
}

// reaches returns nil if no message arrives at an address.
func (n *node) reaches(address string) *node {
	found, _ := simulated.Load(address)
	if to, _ := found.(*node); to != nil && !to.isUnreachable.Load() && !n.isWalledIn.Load() {
		return to
	}
	return nil
}

type simulatedRemoting struct {
	from *node
}

func (simulatedRemoting) Stop(*actor.PID) {}

func (r simulatedRemoting) SendUserMessage(pid *actor.PID, message any) {
	if meddle := r.from.meddle.Load(); meddle != nil {
		(*meddle)(message, func(message any) { r.deliver(pid, message) })
	} else {
		r.deliver(pid, message)
	}
}

func (r simulatedRemoting) deliver(pid *actor.PID, message any) {
	n := r.from.reaches(pid.Address)
	if n == nil {
		return
	}
	if e, ok := message.(*actor.MessageEnvelope); ok {
		message = &actor.MessageEnvelope{
			Header: maps.Clone(e.Header), Message: e.Message, Sender: copyPID(e.Sender),
		}
	}
	if response, ok := message.(*cluster.ActivationResponse); ok {
		message = &cluster.ActivationResponse{Pid: copyPID(response.Pid), Failed: response.Failed}
	}
	n.provider.router.Plain.Send(copyPID(pid), message)
}

func (r simulatedRemoting) SendSystemMessage(pid *actor.PID, message any) {
	if n := r.from.reaches(pid.Address); n != nil {
		if watch, ok := message.(*actor.Watch); ok {
			message = &actor.Watch{Watcher: copyPID(watch.Watcher)}
		}
		routing.SendSystemMessage(n.ActorSystem, copyPID(pid), message)
	}
}

// copyPID leaves out the process that a PID has found in another system.
func copyPID(pid *actor.PID) *actor.PID {
	if pid == nil {
		return nil
	}
	return &actor.PID{Address: pid.Address, Id: pid.Id, RequestId: pid.RequestId}
}

// shutdown is Cluster.Shutdown in fake time.
func (n *node) shutdown() {
	n.ActorSystem.Shutdown()
	_ = n.Config.ClusterProvider.Shutdown(true) // the node's cleanup reports the error
	n.isUnreachable.Store(true)
}
