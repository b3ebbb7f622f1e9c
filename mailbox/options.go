package mailbox

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/asynkron/protoactor-go/actor"
)

// A Lane is a class of user messages. Each lane keeps the order of its messages. Between lanes
// there is no order.
type Lane uint8

const (
	// Request is the lane for requests to the actor. It is limited in messages and bytes. When it
	// is full, the mailbox rejects a request and replies to its sender at once
	// (Options.Overloaded).
	Request Lane = iota
	// Control is the lane for ticks and completions. It is not limited, and never drops a message.
	Control
	// Peer is the lane for messages that the sender retransmits if they are lost. It is limited in
	// bytes. When it is full, the mailbox drops a new message (Options.Dropped).
	Peer

	laneCount
)

// String returns the lane's name in lower case.
func (l Lane) String() string {
	switch l {
	case Request:
		return "request"
	case Control:
		return "control"
	case Peer:
		return "peer"
	}
	return fmt.Sprintf("Lane(%d)", uint8(l))
}

// Unlimited disables a limit.
const Unlimited = math.MaxInt

// MessageBytesMin is the minimum size at which a message is counted. A limit on bytes therefore
// also limits the number of messages.
const MessageBytesMin = 64

// Defaults for the limits in Options.
const (
	DefaultPeerBytesMax    = 64 << 20
	DefaultRequestsMax     = 16 << 10
	DefaultRequestBytesMax = 64 << 20
)

// Options configure a mailbox. Zero always means the default.
//
// The mailbox calls the functions on the goroutines of the senders, several at a time. They must
// neither block nor call the actor. Except for Copy, they receive the message without its envelope.
type Options struct {
	// Classify returns the lane of a message and its size in bytes. The mailbox calls it once per
	// message, so it must be quick. By default every message is a Request without a size.
	Classify func(message any) (lane Lane, bytes int)
	// Copy returns the message to queue for a request, in its envelope if it has one. If Copy returns
	// a copy, the sender may modify the request afterwards. By default the request itself is queued.
	Copy func(posted any) (queued any)

	// PeerBytesMax limits the bytes that wait in the Peer lane.
	PeerBytesMax int
	// RequestsMax limits the messages that wait in the Request lane.
	RequestsMax int
	// RequestBytesMax limits the bytes that wait in the Request lane.
	RequestBytesMax int

	// BatchMessagesMax limits the messages of each lane in one batch. Default 1,024.
	BatchMessagesMax int
	// BatchBytesMax limits the bytes of each lane in one batch. One message always fits. Default 4
	// MiB.
	BatchBytesMax int

	// DeadLetter handles a message that cannot be delivered, such as a message to a stopped actor.
	// By default, the message goes to the actor system's dead letters, whose event handlers run on
	// the posting goroutine.
	DeadLetter func(system *actor.ActorSystem, to *actor.PID, message any)

	// Overloaded returns the reply to a request that the mailbox rejects because the lane is full.
	// Nil means no reply. If there is a reply but no sender, the request becomes a dead letter.
	Overloaded func(request any) (reply any)
	// Reply sends the result of Overloaded. By default, the reply is sent on the posting goroutine,
	// which blocks if the sender has a full bounded mailbox.
	Reply func(system *actor.ActorSystem, to *actor.PID, reply any)
	// EchoesHeaders wraps the reply in an envelope with a copy of the request's headers, if there
	// are any, before it is passed to Reply.
	EchoesHeaders bool
	// Dropped is called for each peer message that the mailbox drops because the lane is full.
	Dropped func(message any)
}

type limit struct {
	name         string
	value        *int
	defaultValue int
}

func (o *Options) limits() []limit {
	return []limit{
		{"PeerBytesMax", &o.PeerBytesMax, DefaultPeerBytesMax},
		{"RequestsMax", &o.RequestsMax, DefaultRequestsMax},
		{"RequestBytesMax", &o.RequestBytesMax, DefaultRequestBytesMax},
		{"BatchMessagesMax", &o.BatchMessagesMax, 1 << 10},
		{"BatchBytesMax", &o.BatchBytesMax, 4 << 20},
	}
}

// Validate reports all errors in the options at once.
func (o Options) Validate() error {
	var errs []error
	for _, l := range o.limits() {
		if *l.value < 0 {
			errs = append(errs,
				fmt.Errorf("mailbox: %s is %d: want 0 for the default, or more", l.name, *l.value))
		}
	}
	return errors.Join(errs...)
}

// withDefaults replaces zero values by their defaults. It panics if the options are invalid.
func (o Options) withDefaults() Options {
	if err := o.Validate(); err != nil {
		panic(err)
	}
	for _, l := range o.limits() {
		*l.value = cmp.Or(*l.value, l.defaultValue)
	}
	if o.Classify == nil {
		o.Classify = func(any) (Lane, int) { return Request, 0 }
	}
	if o.Copy == nil {
		o.Copy = func(posted any) any { return posted }
	}
	if o.Overloaded == nil {
		o.Overloaded = func(any) any { return nil }
	}
	if o.Reply == nil {
		o.Reply = func(s *actor.ActorSystem, to *actor.PID, reply any) { s.Root.Send(to, reply) }
	}
	if o.Dropped == nil {
		o.Dropped = func(any) {}
	}
	return o
}
