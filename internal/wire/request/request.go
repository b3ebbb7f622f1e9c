package request

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Kind is the kind of a request.
type Kind uint8

// The kinds of requests.
const (
	Propose     Kind = iota
	OpenSession      // opens a session
	Query
	Ready // an empty query, answered when all committed entries are applied
	Change
	Transfer
	Snapshot
	StopCheck // asks whether a member can safely stop; never forwarded
)

// A Request is a request to a member. It gets one reply. The raft actor, which checks its deadline,
// and the applier, which has its result, may both reply; the first one wins.
type Request struct {
	// Payload is the encoded command, or the query. It does not change.
	Payload []byte
	// Change is the event for a membership change, its dry run, or a leadership transfer.
	Change   node.Event
	MinIndex node.Index // the index that must be applied before a query
	Order    Order      // zero unless the request is an ordered command

	// Timeout is the sender's timeout, or zero for the default. Deadline is the end of it, by the
	// raft actor's clock.
	Timeout  time.Duration
	Deadline int64

	// Sender gets the reply as a message with the tag, or Responder gets it directly. If neither is
	// set, the member sets a Responder of its own.
	Sender    *actor.PID
	tag       uint64
	Responder Responder

	// ForwardedTo is the leader to which this member has forwarded the request, or zero.
	ForwardedTo node.ID
	// usage is the Usage whose limits the request counts towards, or nil after Release.
	usage atomic.Pointer[Usage]
	// member contains the counters of the member that has admitted the request, or is nil. Admitted
	// is the time of the admission. It is set only if there are metrics, or if this is the first
	// request of its turn.
	member   *stats.Member
	Admitted time.Duration

	// The small fields stand together to save memory, because there is a request for each command
	// in flight.

	Answered atomic.Bool
	// Ticket is the sequence number of an actor's command among the commands that the member has sent
	// to a leader. The member uses it to keep their order in a retry.
	Ticket uint32
	// Version is the version that the command needs, if HasVersion is true. Initially, it is the
	// sender's own version.
	Version    uint32
	HasVersion bool
	Kind       Kind
	// NoForward is true if the sender forbids forwarding, or a follower has already forwarded the
	// request.
	NoForward bool
	// WaitsForLeader is true if the sender is an actor that allows forwarding, and so does not try
	// another member. The request then waits for a leader until its timeout.
	WaitsForLeader bool
	IsChecked      bool // CheckCommand has already been called for it
	AllowStale     bool // the query need not be linearizable
	// isOfRemoteClient is true if the sender is a client in a different actor system.
	isOfRemoteClient bool
	Purpose          Purpose
	// IsFenced is true if only the leader of Term may append the command. No member forwards it.
	IsFenced bool
	// Submitted is true once the node, or the leader, has received the command. Unless the node
	// rejects it, it may be in the log, and may still be applied. Owned by the raft actor.
	Submitted bool
	// AtApplier is true once the applier has the request, and is responsible for releasing it. Set
	// by the raft actor.
	AtApplier bool
	// IsStranded is true if the member has appended the command, and has then stalled and been
	// replaced as the leader. Owned by the raft actor.
	IsStranded bool

	// Index must be applied before the applier replies. For a command, Index and Term identify its
	// entry. The raft actor sets both, except that the sender of a command with IsFenced sets Term in
	// advance.
	Index node.Index
	Term  node.Term
}

// A Purpose names the larger operation of which a request is a step. It is usually zero.
type Purpose uint8

const (
	// ForDeletion marks a change that is a step in the deletion of the group.
	ForDeletion Purpose = iota + 1
	// ForBackup marks a snapshot that is only wanted for a backup.
	ForBackup
)

// An Order is the position of a command among those of its sender. [raftpb.Propose] describes the
// fields.
type Order struct{ Stream, Number, After uint64 }

// IgnoreDeadLetterLogging keeps commands out of Proto.Actor's logs.
func (*Request) IgnoreDeadLetterLogging() {}

// A Responder gets the reply to a request directly.
type Responder interface {
	// OnReply is called once, on the replying goroutine. It must not block.
	OnReply(c *Request, r Reply)
}

// A Repeater is a [Responder] that can send its command again: a client in this actor system.
type Repeater interface {
	// OnStranded reports that the member has appended the command, but has then stalled and been
	// replaced as the leader. It is called at most once, by the raft actor, and must not block.
	OnStranded(c *Request)
}

// ReportStranded reports to a [Repeater], once, that its command waits at a stalled member that no
// longer leads. The raft actor calls it. It does not reject the request, because that would discard
// the result that the member may still deliver.
func (c *Request) ReportStranded() {
	if repeater, ok := c.Responder.(Repeater); ok && !c.IsStranded {
		c.IsStranded = true
		repeater.OnStranded(c)
	}
}

// EchoHeaders makes the reply to the sender carry headers, and keeps the map. Few requests have
// headers, so they are stored in a Responder instead of a field.
func (c *Request) EchoHeaders(system *actor.ActorSystem, headers map[string]string) {
	if len(headers) > 0 && c.Sender != nil && delivery.HeadersFit(headers) {
		c.Responder = &headerEcho{system, headers}
	}
}

type headerEcho struct {
	system  *actor.ActorSystem
	headers map[string]string
}

func (e *headerEcho) OnReply(c *Request, r Reply) {
	c.sendAsync(e.system, r, e.headers)
}

// A Reply is a result or a rejection. For an opened session, Index is its id.
type Reply struct {
	Index    node.Index
	Term     node.Term
	Result   []byte
	Rejected *raftpb.Rejected
	// SessionBytesMax is the group's limit on stored results, for an opened session.
	SessionBytesMax uint64
	// DetailBytes is the length of the detail: an optional suffix of a command's result, which
	// members neither store nor compare (see hooks.Machine.SplitResult).
	DetailBytes uint8
	// Lack is the result of a StopCheck: what the group would lack if the member stopped.
	Lack raftpb.StopChecked_Lack
}

// PlainResult returns the result without its detail.
func (r *Reply) PlainResult() []byte {
	if r.DetailBytes == 0 {
		return r.Result
	}
	end := len(r.Result) - int(r.DetailBytes)
	return r.Result[:end:end]
}

// Detail returns the detail of the result, or nil.
func (r *Reply) Detail() []byte {
	if r.DetailBytes == 0 {
		return nil
	}
	return r.Result[len(r.Result)-int(r.DetailBytes):]
}

// Answer replies to the request, unless it has a reply.
func (c *Request) Answer(system *actor.ActorSystem, r Reply) {
	if !c.Answered.CompareAndSwap(false, true) {
		return
	}
	if c.member != nil {
		c.RecordAnswered(r)
	}
	c.releaseAndDeliver(system, r)
}

func (c *Request) releaseAndDeliver(system *actor.ActorSystem, r Reply) {
	if !c.AtApplier {
		c.Release()
	}
	switch {
	case c.Responder != nil:
		c.Responder.OnReply(c, r)
	case c.Sender != nil:
		c.sendReply(system, r)
	}
}

// sendReply sends the reply to c.Sender. For a client on a connection, it sends directly, because
// that queue never blocks. A reply that has to pass the application's middleware is always queued.
func (c *Request) sendReply(system *actor.ActorSystem, r Reply) {
	if c.isOfRemoteClient && !delivery.HasSenderMiddleware(system.Root) {
		process, _ := delivery.Find(system, c.Sender)
		if connection, ok := process.(delivery.BoundedProcess); ok {
			connection.SendUserMessage(c.Sender, c.replyMessage(r))
			return
		}
	}
	c.sendAsync(system, r, nil)
}

// sendAsync queues the reply to the sender. If the result is too large for the sender's remoting,
// the sender gets a rejection instead.
func (c *Request) sendAsync(system *actor.ActorSystem, r Reply, headers map[string]string) {
	reply := delivery.WithHeaders(c.replyMessage(r), headers)
	// A smaller result fits, whatever the headers.
	if len(r.Result) > delivery.RemotingFrameBytesMax/2 {
		sender, tag, outcome := c.Sender, c.tag, c.LostOutcome()
		reply = &delivery.Tracked{Message: reply, OnTooLarge: func(reason string, _ bool) {
			rejected := reject.New(raftpb.Code_TOO_LARGE, outcome, "the result is too large: %s",
				reason)
			delivery.Send(system, sender,
				delivery.WithHeaders(reject.WithTag(rejected, tag), headers))
		}}
	}
	delivery.Send(system, c.Sender, reply)
}

// Reject rejects the request, unless it has a reply.
func (c *Request) Reject(system *actor.ActorSystem, rejected *raftpb.Rejected) {
	c.Answer(system, Reply{Rejected: rejected})
}

// IsIdempotent reports whether it is safe to send the request again when its outcome is unknown. A
// command in a session is applied only once, and a session that was opened twice is eventually
// evicted.
func (c *Request) IsIdempotent() bool {
	return c.Kind == OpenSession || c.Kind == Change ||
		c.Kind == Propose && len(c.Payload) > 0 && c.Payload[0] == session.KindSessionCommand
}

// IsActorCommand reports whether the request is a command from an actor. No later command may
// overtake it.
func (c *Request) IsActorCommand() bool { return c.WaitsForLeader && c.Kind == Propose }

// Bytes returns the size of the request in memory.
func (c *Request) Bytes() int {
	if b := c.Batch(); b != nil {
		return b.Len()*BytesMin + b.payloadBytes - int(b.finishedBytes.Load())
	}
	if b := c.Burst(); b != nil && b.bytes > 0 {
		return b.bytes
	}
	return BytesMin + len(c.Payload)
}

// IsWrite reports whether the request is more than a query.
func (c *Request) IsWrite() bool { return c.Kind != Query && c.Kind != Ready }

// Outcome returns the outcome of the request if it ends now without a result.
func (c *Request) Outcome() raftpb.Outcome {
	if c.IsWrite() && c.Submitted {
		return raftpb.Outcome_UNKNOWN
	}
	return raftpb.Outcome_NOT_APPLIED
}

// IsForLeader reports whether only the leader can execute the request.
func (c *Request) IsForLeader() bool {
	return c.Class() == Proposals || c.Kind == Change || c.Kind == Transfer || c.Kind == StopCheck
}

// TimeoutMax limits the timeout of a request.
const TimeoutMax = 24 * time.Hour

// LostOutcome returns the outcome to report if the request was sent, but its reply is lost.
func (c *Request) LostOutcome() raftpb.Outcome {
	if c.IsWrite() {
		return raftpb.Outcome_UNKNOWN
	}
	return raftpb.Outcome_NOT_APPLIED
}

// BytesMin is the size that a request counts towards the limits in addition to its payload.
const BytesMin = 64
