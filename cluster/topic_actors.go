package raftcluster

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/topics"
)

// A PID does not identify an actor for long: a new process at the same address gives the same IDs
// to different actors. And the group does not know the clients. So the activator in each member and
// client answers a roll call, with the ID of its actor system and with the actors that have
// stopped. It also passes a topic's batch on only if the batch names its actor system.

// A subscriberProcess is the destination of a topic's batch. system is empty if the subscribers are
// grains, or actors in a process of 0.11.
type subscriberProcess struct{ address, system string }

// A roll is the answer to a roll call. It is zero for a process of 0.11, which rejects the call.
type roll struct {
	system string
	// stopped contains the IDs of the actors in the call that do not run.
	stopped map[string]bool
}

// gone returns the subscriptions whose actors have ended, among those that the roll call has named.
func (r roll) gone(called []topics.Subscription) []topics.Subscription {
	return slices.DeleteFunc(slices.Clone(called), func(s topics.Subscription) bool {
		return s.System == r.system && !r.stopped[s.Name]
	})
}

// callRoll asks the process at an address about subscribed actors. ok is false without an answer.
func (r *router) callRoll(
	ctx context.Context, address string, actors []topics.Subscription,
) (answer roll, ok bool) {
	call := &cluster.Subscribers{}
	for _, s := range actors {
		call.Subscribers = append(call.Subscribers, identityOf(s))
	}
	sender := r.newSender(timing{left: rollCallTimeout})
	defer sender.close()
	r.plain.RequestWithCustomSender(actor.NewPID(address, activatorName), call, sender.pid)
	select {
	case reply := <-sender.replies:
		stopped, isRoll := actor.UnwrapEnvelopeMessage(reply).(*cluster.Subscribers)
		if !isRoll {
			return roll{}, isRejection(reply)
		}
		answer = roll{actor.WrapEnvelope(reply).GetHeader(systemHeader), map[string]bool{}}
		for _, s := range stopped.Subscribers {
			answer.stopped[s.GetPid().GetId()] = true
		}
		return answer, true
	case <-time.After(rollCallTimeout):
	case <-ctx.Done():
	}
	return roll{}, false
}

// rollCallTimeout allows for a connection that has to be opened first, or has a queue.
const rollCallTimeout = 2 * probeTimeout

// deliver sends a topic's batch to Proto.Cluster's delivery actor in a process.
func (r *router) deliver(to subscriberProcess, batch *cluster.DeliverBatchRequest) {
	if to.system == "" {
		r.plain.Send(actor.NewPID(to.address, cluster.PubSubDeliveryName), batch)
		return
	}
	r.plain.Send(actor.NewPID(to.address, activatorName), &actor.MessageEnvelope{
		Header: map[string]string{systemHeader: to.system}, Message: batch,
	})
}

// serveTopics handles the messages of callRoll and deliver, and reports whether e contains one.
func (r *router) serveTopics(e *actor.MessageEnvelope) bool {
	switch m := e.Message.(type) {
	case *cluster.Subscribers:
		if e.Sender == nil || isRequest(e) {
			return false
		}
		stopped := &cluster.Subscribers{}
		for _, s := range m.Subscribers {
			if _, isRunning := r.system.ProcessRegistry.GetLocal(s.GetPid().GetId()); !isRunning {
				stopped.Subscribers = append(stopped.Subscribers, s)
			}
		}
		r.plain.Send(e.Sender, &actor.MessageEnvelope{
			Header: map[string]string{systemHeader: r.system.ID}, Message: stopped,
		})
		return true
	case *cluster.DeliverBatchRequest:
		if e.GetHeader(systemHeader) == r.system.ID {
			r.plain.Send(r.system.NewLocalPID(cluster.PubSubDeliveryName), m)
		}
		return !isRequest(e)
	}
	return false
}

// identityOf returns the subscriber of a subscription, in Proto.Cluster's form.
func identityOf(s topics.Subscription) *cluster.SubscriberIdentity {
	if s.Sort == topics.Actor {
		return &cluster.SubscriberIdentity{
			Identity: &cluster.SubscriberIdentity_Pid{Pid: actor.NewPID(s.Scope, s.Name)},
		}
	}
	return &cluster.SubscriberIdentity{Identity: &cluster.SubscriberIdentity_ClusterIdentity{
		ClusterIdentity: cluster.NewClusterIdentity(s.Name, s.Scope),
	}}
}
