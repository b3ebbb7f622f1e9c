package routing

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
	// ActivatorName is the ID of the activator in each process.
	ActivatorName = "raftcluster-host"
	routerPrefix  = "raftcluster-router-"
	// DestinationHeader contains the [Destination] of a request.
	DestinationHeader = "raftcluster-to"
	// timingMark separates the [Timing] that is appended to the sender's ID. That costs far less
	// than another header.
	timingMark = "~"
	// AwaitedHeader marks a request for which a handover of durable grains waits: see
	// [chain.Tracker].
	AwaitedHeader = "raftcluster-awaited"
	// CauseHeader, in a rejection, gives the reason why the grain fails to start, or why a topic
	// refuses the request.
	CauseHeader = "raftcluster-cause"
	// RefusedHeader marks the rejection of a subscription that would get nothing, after which the
	// caller does not retry.
	RefusedHeader = "raftcluster-refused"
	// systemHeader names the actor system that answers a roll call, or that a topic's batch is for.
	systemHeader = "raftcluster-system"
	// UnaddressedHeader marks the rejection of a message that had no destination.
	UnaddressedHeader = "raftcluster-unaddressed"
	// UndecodedHeader, in a rejection or in the stand-in for a reply, gives the reason why the
	// message could not be decoded.
	UndecodedHeader = "raftcluster-undecoded"
	// ZoneHeader, in the rejection of a probe, names the zone of the process.
	ZoneHeader = "raftcluster-zone"
)

// Rejection means that the grain has not seen the request, so the caller may retry it.
var Rejection = &cluster.ActivationResponse{Failed: true}

// A Timing is the time for which a caller has waited, and the rest of its timeout.
type Timing struct{ Waited, Left time.Duration }

// AppendTo appends "~WAITED~LEFT", in milliseconds.
func (p Timing) AppendTo(id []byte) []byte {
	for _, d := range [...]time.Duration{p.Waited, p.Left} {
		id = strconv.AppendInt(append(id, timingMark...), min(d.Milliseconds(), math.MaxInt32), 10)
	}
	return id
}

// TimingOf parses the timing in the ID of a request's sender. A caller that sends none is assumed
// to have waited for a long time, and to have the default timeout left.
func TimingOf(request *actor.MessageEnvelope, c *cluster.Cluster) Timing {
	id := request.Sender.GetId()
	_, text, _ := strings.Cut(id[strings.LastIndexByte(id, '/')+1:], timingMark)
	waitedText, leftText, _ := strings.Cut(text, timingMark)
	waited, waitedErr := strconv.ParseInt(waitedText, 10, 32)
	left, leftErr := strconv.ParseInt(leftText, 10, 32)
	if waitedErr != nil || leftErr != nil {
		return Timing{clock.Forever, c.Config.RequestTimeoutTime}
	}
	return Timing{time.Duration(waited) * time.Millisecond, time.Duration(left) * time.Millisecond}
}

// A Destination is a grain, and the lease under which the caller expects it.
type Destination struct {
	Lease          roster.Epoch
	Kind, Identity string
}

// String returns "LEASE LENGTH KINDIDENTITY", with the length of the kind.
func (d Destination) String() string {
	return d.Lease.String() + " " + strconv.Itoa(len(d.Kind)) + " " + d.Kind + d.Identity
}

// ParseDestination parses the result of String. For invalid text, it returns the zero value, whose
// lease matches no process.
func ParseDestination(text string) Destination {
	leaseText, text, _ := strings.Cut(text, " ")
	lengthText, names, _ := strings.Cut(text, " ")
	lease, leaseErr := strconv.ParseUint(leaseText, 36, 64)
	length, lengthErr := strconv.Atoi(lengthText)
	if leaseErr != nil || lengthErr != nil || length < 0 || length > len(names) {
		return Destination{}
	}
	return Destination{roster.Epoch(lease), names[:length], names[length:]}
}

// IsRejection reports whether a reply, which may be in an envelope, is a rejection.
func IsRejection(message any) bool {
	response, ok := actor.UnwrapEnvelopeMessage(message).(*cluster.ActivationResponse)
	return ok && response.Failed
}

// IsRouter reports whether a PID belongs to a sender that a router has created.
func IsRouter(pid *actor.PID) bool { return strings.HasPrefix(pid.GetId(), routerPrefix) }

// Reject sends a rejection for a request that no grain has seen. Any other message becomes a dead
// letter.
func Reject(system *actor.ActorSystem, target *actor.PID, message any, cause string) {
	request, _ := message.(*actor.MessageEnvelope)
	if !IsRequest(request) {
		system.DeadLetter.SendUserMessage(target, message)
	} else if _, isBatch := request.Message.(actor.MessageBatch); isBatch {
		// Parts of the batch may have run.
		system.DeadLetter.SendUserMessage(target, message)
	} else {
		SendRejection(system, request, cause)
	}
}

// IsRequest reports whether an envelope, which may be nil, contains a request that no grain has
// seen.
func IsRequest(e *actor.MessageEnvelope) bool {
	return e != nil && e.Sender != nil && e.GetHeader(DestinationHeader) != ""
}

// IsAwaited reports whether a message is a request for which a handover of durable grains is
// waiting.
func IsAwaited(message any) bool {
	request, _ := message.(*actor.MessageEnvelope)
	return request != nil && request.GetHeader(AwaitedHeader) != "" && IsRequest(request)
}

// SendRejection rejects a request, and returns the request's headers with the rejection. A retry
// needs them, because the caller's middleware has set them in an actor's turn that may be over.
func SendRejection(system *actor.ActorSystem, request *actor.MessageEnvelope, cause string) {
	reply := &actor.MessageEnvelope{Header: maps.Clone(request.Header), Message: Rejection}
	delete(reply.Header, DestinationHeader)
	if cause != "" {
		reply.SetHeader(CauseHeader, cause)
	}
	if !IsRequest(request) {
		reply.SetHeader(UnaddressedHeader, "true")
	}
	system.Root.Send(request.Sender, reply)
}

// WantsPID reports whether a message asks for the PID of a grain.
func WantsPID(message any) bool {
	_, ok := message.(*cluster.ActivationRequest)
	return ok
}

// causeBytesMax limits the length of a failure's text, which is sent with every rejection.
const causeBytesMax = 512

// CauseText returns the shortened text of an error or a panic value, as valid UTF-8, which remoting
// requires.
func CauseText(reason any) string {
	text := cmp.Or(fmt.Sprint(reason), "a panic without text")
	return strings.ToValidUTF8(text[:min(len(text), causeBytesMax)], "\uFFFD")
}
