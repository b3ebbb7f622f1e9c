package raftcluster

import (
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
)

// A request goes to the host of the owner, with its destination in a header. The grain replies to
// the sender, which is the caller's router. The protocol borrows two messages of Proto.Cluster:
// an ActivationRequest asks for the PID, and an ActivationResponse with Failed is a rejection.
const (
	hostName          = "raftcluster-host"
	routerPrefix      = "raftcluster-router-"
	destinationHeader = "raftcluster-to"
)

// rejection means that the grain has not seen the request, so that the caller may repeat it.
var rejection = &cluster.ActivationResponse{Failed: true}

// A destination is a grain, and the lease under which the caller expects it.
type destination struct {
	lease          epoch
	kind, identity string
}

// String returns "LEASE LENGTH KINDIDENTITY", with the length of the kind.
func (d destination) String() string {
	return d.lease.String() + " " + strconv.Itoa(len(d.kind)) + " " + d.kind + d.identity
}

// parseDestination returns the zero value for invalid text. No process has that lease.
func parseDestination(text string) destination {
	leaseText, text, _ := strings.Cut(text, " ")
	lengthText, names, _ := strings.Cut(text, " ")
	lease, leaseErr := strconv.ParseUint(leaseText, 36, 64)
	length, lengthErr := strconv.Atoi(lengthText)
	if leaseErr != nil || lengthErr != nil || length < 0 || length > len(names) {
		return destination{}
	}
	return destination{epoch(lease), names[:length], names[length:]}
}

func isRejection(message any) bool {
	response, ok := message.(*cluster.ActivationResponse)
	return ok && response.Failed
}

func isRouter(pid *actor.PID) bool { return strings.HasPrefix(pid.GetId(), routerPrefix) }

// reject returns a message that no grain has seen to its router, or makes it a dead letter.
func reject(system *actor.ActorSystem, target *actor.PID, message any) {
	header, content, sender := actor.UnwrapEnvelope(message)
	_, isBatch := content.(actor.MessageBatch) // its parts may have run
	if sender != nil && header != nil && header.Get(destinationHeader) != "" && !isBatch {
		system.Root.Send(sender, rejection)
	} else {
		system.DeadLetter.SendUserMessage(target, message)
	}
}

// userMessagesOnly is the part of [actor.Process] that a router and a host do not need. So no other
// system can stop them.
type userMessagesOnly struct{}

// SendSystemMessage implements [actor.Process].
func (userMessagesOnly) SendSystemMessage(*actor.PID, any) {}

// Stop implements [actor.Process].
func (userMessagesOnly) Stop(*actor.PID) {}
