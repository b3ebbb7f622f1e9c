package raftcluster

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
)

// A request goes to the activator in the process that owns the grain's shard, and names the grain
// in a header. The grain replies to the request's sender, which the caller's router has created.
// The protocol reuses two messages of Proto.Cluster: an ActivationRequest asks for a grain's PID,
// and an ActivationResponse with Failed is a rejection.
const (
	// activatorName is the ID of the activator in each process.
	activatorName = "raftcluster-host"
	routerPrefix  = "raftcluster-router-"
	// destinationHeader contains the [destination] of a request.
	destinationHeader = "raftcluster-to"
	// timingMark separates the [timing] that is appended to the sender's ID. That costs far less
	// than another header.
	timingMark = "~"
	// awaitedHeader marks a request for which a handover of durable grains waits: see
	// [chain.Tracker].
	awaitedHeader = "raftcluster-awaited"
	// causeHeader, in a rejection, gives the reason why the grain fails to start, or why a topic
	// refuses the request.
	causeHeader = "raftcluster-cause"
	// refusedHeader marks the rejection of a subscription that would get nothing, after which the
	// caller does not retry.
	refusedHeader = "raftcluster-refused"
	// systemHeader names the actor system that answers a roll call, or that a topic's batch is for.
	systemHeader = "raftcluster-system"
	// unaddressedHeader marks the rejection of a message that had no destination.
	unaddressedHeader = "raftcluster-unaddressed"
	// undecodedHeader, in a rejection or in the stand-in for a reply, gives the reason why the
	// message could not be decoded.
	undecodedHeader = "raftcluster-undecoded"
	// zoneHeader, in the rejection of a probe, names the zone of the process.
	zoneHeader = "raftcluster-zone"
)

// rejection means that the grain has not seen the request, so the caller may retry it.
var rejection = &cluster.ActivationResponse{Failed: true}

// A timing is the time for which a caller has waited, and the rest of its timeout.
type timing struct{ waited, left time.Duration }

// appendTo appends "~WAITED~LEFT", in milliseconds.
func (p timing) appendTo(id []byte) []byte {
	for _, d := range [...]time.Duration{p.waited, p.left} {
		id = strconv.AppendInt(append(id, timingMark...), min(d.Milliseconds(), math.MaxInt32), 10)
	}
	return id
}

// timingOf parses the timing in the ID of a request's sender. A caller that sends none is assumed
// to have waited for a long time, and to have the default timeout left.
func timingOf(request *actor.MessageEnvelope, c *cluster.Cluster) timing {
	id := request.Sender.GetId()
	_, text, _ := strings.Cut(id[strings.LastIndexByte(id, '/')+1:], timingMark)
	waitedText, leftText, _ := strings.Cut(text, timingMark)
	waited, waitedErr := strconv.ParseInt(waitedText, 10, 32)
	left, leftErr := strconv.ParseInt(leftText, 10, 32)
	if waitedErr != nil || leftErr != nil {
		return timing{clock.Forever, c.Config.RequestTimeoutTime}
	}
	return timing{time.Duration(waited) * time.Millisecond, time.Duration(left) * time.Millisecond}
}

// A destination is a grain, and the lease under which the caller expects it.
type destination struct {
	lease          roster.Epoch
	kind, identity string
}

// String returns "LEASE LENGTH KINDIDENTITY", with the length of the kind.
func (d destination) String() string {
	return d.lease.String() + " " + strconv.Itoa(len(d.kind)) + " " + d.kind + d.identity
}

// parseDestination parses the result of String. For invalid text, it returns the zero value, whose
// lease matches no process.
func parseDestination(text string) destination {
	leaseText, text, _ := strings.Cut(text, " ")
	lengthText, names, _ := strings.Cut(text, " ")
	lease, leaseErr := strconv.ParseUint(leaseText, 36, 64)
	length, lengthErr := strconv.Atoi(lengthText)
	if leaseErr != nil || lengthErr != nil || length < 0 || length > len(names) {
		return destination{}
	}
	return destination{roster.Epoch(lease), names[:length], names[length:]}
}

// isRejection reports whether a reply, which may be in an envelope, is a rejection.
func isRejection(message any) bool {
	response, ok := actor.UnwrapEnvelopeMessage(message).(*cluster.ActivationResponse)
	return ok && response.Failed
}

// isRouter reports whether a PID belongs to a sender that a router has created.
func isRouter(pid *actor.PID) bool { return strings.HasPrefix(pid.GetId(), routerPrefix) }

// reject sends a rejection for a request that no grain has seen. Any other message becomes a dead
// letter.
func reject(system *actor.ActorSystem, target *actor.PID, message any, cause string) {
	request, _ := message.(*actor.MessageEnvelope)
	if !isRequest(request) {
		system.DeadLetter.SendUserMessage(target, message)
	} else if _, isBatch := request.Message.(actor.MessageBatch); isBatch { // parts of it may have run
		system.DeadLetter.SendUserMessage(target, message)
	} else {
		sendRejection(system, request, cause)
	}
}

// isRequest reports whether an envelope, which may be nil, contains a request that no grain has
// seen.
func isRequest(e *actor.MessageEnvelope) bool {
	return e != nil && e.Sender != nil && e.GetHeader(destinationHeader) != ""
}

// isAwaited reports whether a message is a request for which a handover of durable grains is
// waiting.
func isAwaited(message any) bool {
	request, _ := message.(*actor.MessageEnvelope)
	return request != nil && request.GetHeader(awaitedHeader) != "" && isRequest(request)
}

// sendRejection rejects a request, and returns the request's headers with the rejection. A retry
// needs them, because the caller's middleware has set them in an actor's turn that may be over.
func sendRejection(system *actor.ActorSystem, request *actor.MessageEnvelope, cause string) {
	reply := &actor.MessageEnvelope{Header: maps.Clone(request.Header), Message: rejection}
	delete(reply.Header, destinationHeader)
	if cause != "" {
		reply.SetHeader(causeHeader, cause)
	}
	if !isRequest(request) {
		reply.SetHeader(unaddressedHeader, "true")
	}
	system.Root.Send(request.Sender, reply)
}

// wantsPID reports whether a message asks for the PID of a grain.
func wantsPID(message any) bool {
	_, ok := message.(*cluster.ActivationRequest)
	return ok
}

// causeBytesMax limits the length of a failure's text, which is sent with every rejection.
const causeBytesMax = 512

// causeText returns the shortened text of an error or a panic value, as valid UTF-8, which remoting
// requires.
func causeText(reason any) string {
	text := cmp.Or(fmt.Sprint(reason), "a panic without text")
	return strings.ToValidUTF8(text[:min(len(text), causeBytesMax)], "\uFFFD")
}
