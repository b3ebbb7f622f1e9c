package raft

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// A requestKind is the kind of a request.
type requestKind uint8

const (
	proposeRequest     requestKind = iota
	openSessionRequest             // a session
	queryRequest
	readyRequest // an empty query, answered when the machine has applied all committed entries
	changeRequest
	transferRequest
	snapshotRequest
)

// A request is a request to a member. It gets one reply. The raft actor, which checks its deadline,
// and the applier, which has its result, may both reply; the first one wins.
type request struct {
	// payload is the encoded command, or the query. It does not change.
	payload []byte
	// change is the event for a membership change or a leadership transfer.
	change   node.Event
	minIndex Index // the index that must be applied before a query

	// timeout is the sender's timeout, or zero for the default. deadline is the end of it, by the
	// raft actor's clock.
	timeout  time.Duration
	deadline int64

	// sender gets the reply as a message with the tag, or responder gets it directly. Without
	// either, the member sets a nilSender.
	sender    *actor.PID
	tag       uint64
	responder responder

	// forwardedTo is the leader to which this member has forwarded the request, or zero.
	forwardedTo ID
	// usage counts the request, until it is released.
	usage atomic.Pointer[usage]
	// member is the one that has admitted the request, or nil. admitted is the time of that, if
	// there are metrics, or if it is the first request of its turn.
	member   *memberStats
	admitted time.Duration

	// Small fields stand together, because there is a request for each command in flight.

	answered atomic.Bool
	// ticket numbers an actor's command among those that the member has sent to a leader.
	ticket uint32
	// version is the one that the command needs, if hasVersion. At first, it is the sender's own.
	version    uint32
	hasVersion bool
	kind       requestKind
	// noForward: the sender forbids forwarding, or a follower has forwarded the request already.
	noForward bool
	// isPatient: the sender does not try another member, so the request waits for a leader.
	isPatient  bool
	isChecked  bool // by the machine's CheckCommand
	allowStale bool // the query need not be linearizable
	// submitted: the node, or the leader, has received the command. Unless the node rejects it, it
	// may be in the log, and may still be applied. Owned by the raft actor.
	submitted bool
	// atApplier: the applier has the request, and releases it. Set by the raft actor.
	atApplier bool

	// index must be applied before the applier replies. For a command, it is the index of its
	// entry, and term is the entry's term. Set by the raft actor.
	index Index
	term  Term
}

// A responder gets the reply to a request directly.
type responder interface {
	// onReply is called once, on the replying goroutine. It must not block.
	onReply(c *request, r reply)
}

// A reply is a result or a rejection. For an opened session, index is its id.
type reply struct {
	index    Index
	term     Term
	result   []byte
	rejected *Rejected
}

// IgnoreDeadLetterLogging keeps commands out of Proto.Actor's logs.
func (*request) IgnoreDeadLetterLogging() {}

// answer replies to the request, unless it has a reply.
func (c *request) answer(system *actor.ActorSystem, r reply) {
	if !c.answered.CompareAndSwap(false, true) {
		return
	}
	if c.member != nil {
		c.member.recordAnswered(c, r)
	}
	c.releaseAndDeliver(system, r)
}

func (c *request) releaseAndDeliver(system *actor.ActorSystem, r reply) {
	if !c.atApplier {
		c.release()
	}
	switch {
	case c.responder != nil:
		c.responder.onReply(c, r)
	case c.sender != nil:
		async.Send(system, c.sender, c.replyMessage(r))
	}
}

// replyMessage returns a reply as a message.
func (c *request) replyMessage(r reply) any {
	if r.rejected != nil {
		return withTag(r.rejected, c.tag)
	}
	switch c.kind {
	case proposeRequest:
		return &Proposed{
			Index: uint64(r.index), Term: uint64(r.term), Tag: c.tag,
			Result: bytes.Clone(r.result), // the session keeps the original
		}
	case openSessionRequest:
		return &SessionOpened{Session: uint64(r.index), Tag: c.tag}
	case queryRequest:
		return &Answer{Index: uint64(r.index), Result: r.result, Tag: c.tag}
	case readyRequest:
		return &IsReady{Index: uint64(r.index), Tag: c.tag}
	case changeRequest:
		return &MembersChanged{Index: uint64(r.index), Tag: c.tag}
	case transferRequest:
		return &LeadershipTransferred{Tag: c.tag}
	default:
		return &SnapshotTaken{Index: uint64(r.index), Tag: c.tag}
	}
}

// withTag returns the rejection with the tag of a request. Several requests may share one
// rejection.
func withTag(rejected *Rejected, tag uint64) *Rejected {
	if tag == 0 {
		return rejected
	}
	own := proto.Clone(rejected).(*Rejected)
	own.Tag = tag
	return own
}

// reject rejects the request, unless it has a reply.
func (c *request) reject(system *actor.ActorSystem, rejected *Rejected) {
	c.answer(system, reply{rejected: rejected})
}

// isIdempotent reports whether it is safe to send the request again when its outcome is unknown. A
// command of a session is applied once, and an unused session is evicted.
func (c *request) isIdempotent() bool {
	return c.kind == openSessionRequest || c.kind == changeRequest ||
		c.kind == proposeRequest && len(c.payload) > 0 && c.payload[0] == session.KindSessionCommand
}

// isOrdered reports whether the request is an actor's command, which no later one may overtake.
func (c *request) isOrdered() bool { return c.isPatient && c.kind == proposeRequest }

// bytes returns the size of the request in memory.
func (c *request) bytes() int { return requestBytesMin + len(c.payload) }

// isWrite reports whether the request is more than a query.
func (c *request) isWrite() bool { return c.kind != queryRequest && c.kind != readyRequest }

// outcome returns the outcome of the request if it ends now without a result.
func (c *request) outcome() Outcome {
	if c.isWrite() && c.submitted {
		return Outcome_UNKNOWN
	}
	return Outcome_NOT_APPLIED
}

// newRequest decodes a request. It returns nil if there is nothing to do.
func newRequest(message any, sender *actor.PID) (*request, *Rejected) {
	switch m := message.(type) {
	case *request:
		return m, nil
	case *forward:
		return m.claim()
	}
	c := &request{sender: sender}
	if m, ok := message.(interface{ GetTag() uint64 }); ok {
		c.tag = m.GetTag()
	}
	if m, ok := message.(interface{ GetTimeoutMs() int64 }); ok {
		ms := min(max(m.GetTimeoutMs(), 0), timeoutMax.Milliseconds())
		c.timeout = time.Duration(ms) * time.Millisecond
	}
	if rejected := c.decode(message); rejected != nil {
		return nil, withTag(rejected, c.tag)
	}
	c.isPatient = !c.noForward && !isClient(sender)
	return c, nil
}

// isClient reports whether a sender is a Client in another system. Clients of all releases have
// this name.
func isClient(sender *actor.PID) bool { return strings.HasPrefix(sender.GetId(), "raft-replies$") }

// decode decodes the message.
func (c *request) decode(message any) *Rejected {
	switch m := message.(type) {
	case *Propose:
		return c.propose(m)
	case *OpenSession:
		c.kind, c.noForward = openSessionRequest, m.Direct
	case *Query:
		if _, ok := Consistency_name[int32(m.Consistency)]; !ok {
			return rejectInvalid("consistency %d is not known to this member", m.Consistency)
		}
		c.kind, c.payload = queryRequest, m.Payload
		c.allowStale, c.minIndex = m.Consistency == Consistency_LOCAL, Index(m.MinIndex)
	case *AwaitReady:
		c.kind = readyRequest
	case *ChangeMembers:
		change, rejected := membershipEvent(m)
		c.kind, c.change, c.noForward = changeRequest, change, m.Direct
		return rejected
	case *TransferLeadership:
		c.kind, c.change, c.noForward = transferRequest,
			&node.TransferLeadership{Target: ID(m.Target)},
			m.Direct
	case *TakeSnapshot:
		c.kind = snapshotRequest
	default:
		return rejectInvalid("%T is not a request that a raft actor knows", message)
	}
	return nil
}

func (c *request) propose(m *Propose) *Rejected {
	c.kind, c.noForward = proposeRequest, m.Direct
	c.version, c.hasVersion = m.GetVersion(), m.Version != nil
	if m.Session == 0 {
		if m.Sequence != 0 || m.LowestUnanswered != 0 {
			return rejectInvalid("Propose has a sequence and no session: open one with OpenSession")
		}
		c.payload = session.EncodeCommand(m.Command)
		return nil
	}
	id := session.CommandID{
		Session: m.Session, Sequence: m.Sequence,
		Lowest: max(m.LowestUnanswered, 1),
	}
	if err := id.Validate(); err != nil {
		return rejectInvalid("%v", err)
	}
	c.payload = session.EncodeSessionCommand(id, m.Command)
	return nil
}

// toMessage encodes the request as a message for another process.
func (c *request) toMessage() proto.Message {
	ms := c.timeout.Milliseconds()
	switch c.kind {
	case proposeRequest:
		f, _ := session.Decode(c.payload)
		m := &Propose{Command: f.Data, TimeoutMs: ms, Tag: c.tag, Direct: c.noForward}
		if c.hasVersion {
			m.Version = &c.version
		}
		if f.Kind == session.KindSessionCommand {
			m.Session, m.Sequence, m.LowestUnanswered = f.Session, f.Sequence, f.Lowest
		}
		return m
	case openSessionRequest:
		return &OpenSession{TimeoutMs: ms, Tag: c.tag, Direct: c.noForward}
	case queryRequest:
		m := &Query{Payload: c.payload, MinIndex: uint64(c.minIndex), TimeoutMs: ms, Tag: c.tag}
		if c.allowStale {
			m.Consistency = Consistency_LOCAL
		}
		return m
	case readyRequest:
		return &AwaitReady{TimeoutMs: ms, Tag: c.tag}
	case snapshotRequest:
		return &TakeSnapshot{TimeoutMs: ms, Tag: c.tag}
	case transferRequest:
		return &TransferLeadership{
			Target:    uint64(c.change.(*node.TransferLeadership).Target),
			TimeoutMs: ms, Tag: c.tag, Direct: c.noForward,
		}
	default:
		return membershipMessage(c, ms)
	}
}

// decodeReply decodes the reply to a request.
func decodeReply(kind requestKind, message proto.Message) (reply, error) {
	var to requestKind
	var r reply
	switch m := message.(type) {
	case *Rejected:
		return reply{rejected: m}, nil
	case *Proposed:
		to, r = proposeRequest, reply{index: Index(m.Index), term: Term(m.Term), result: m.Result}
	case *SessionOpened:
		to, r = openSessionRequest, reply{index: Index(m.Session)}
	case *Answer:
		to, r = queryRequest, reply{index: Index(m.Index), result: m.Result}
	case *IsReady:
		to, r = readyRequest, reply{index: Index(m.Index)}
	case *MembersChanged:
		to, r = changeRequest, reply{index: Index(m.Index)}
	case *LeadershipTransferred:
		to = transferRequest
	case *SnapshotTaken:
		to, r = snapshotRequest, reply{index: Index(m.Index)}
	default:
		return reply{}, fmt.Errorf("raft: answering a request with %T: it is not a reply to one",
			message)
	}
	if to != kind {
		return reply{}, fmt.Errorf("raft: answering a request with %T: wrong kind of reply",
			message)
	}
	return r, nil
}

// membershipEvent returns the event for a membership change.
func membershipEvent(m *ChangeMembers) (node.Event, *Rejected) {
	id := ID(m.Id)
	switch m.Change {
	case ChangeMembers_ADD, ChangeMembers_REPLACE:
		return &node.AddMember{
			ID: id, Address: m.Address, Incarnation: node.Incarnation(m.Incarnation),
			Replace: m.Change == ChangeMembers_REPLACE,
		}, nil
	case ChangeMembers_PROMOTE:
		return &node.Promote{ID: id, VotersMax: int(m.VotersMax)}, nil
	case ChangeMembers_DEMOTE:
		return &node.Demote{ID: id, Force: m.Force}, nil
	case ChangeMembers_REMOVE:
		return &node.RemoveMember{ID: id, Force: m.Force}, nil
	}
	return nil, rejectInvalid("ChangeMembers has the change %v: want ADD, PROMOTE, DEMOTE, "+
		"REMOVE or REPLACE", m.Change)
}

// membershipMessage returns the message for a membership change.
func membershipMessage(c *request, timeoutMs int64) proto.Message {
	m := &ChangeMembers{TimeoutMs: timeoutMs, Tag: c.tag, Direct: c.noForward}
	switch e := c.change.(type) {
	case *node.AddMember:
		m.Change, m.Id = ChangeMembers_ADD, uint64(e.ID)
		m.Address, m.Incarnation = e.Address, uint64(e.Incarnation)
		if e.Replace {
			m.Change = ChangeMembers_REPLACE
		}
	case *node.Promote:
		m.Change, m.Id, m.VotersMax = ChangeMembers_PROMOTE, uint64(e.ID), uint32(e.VotersMax)
	case *node.Demote:
		m.Change, m.Id, m.Force = ChangeMembers_DEMOTE, uint64(e.ID), e.Force
	case *node.RemoveMember:
		m.Change, m.Id, m.Force = ChangeMembers_REMOVE, uint64(e.ID), e.Force
	}
	return m
}

// A forward is a request that a follower has received and its leader executes. In the leader's
// system, it is the request that the transport delivers.
type forward struct {
	message proto.Message
	// reply is called once, on any goroutine, and does not block. It returns an error if the
	// message is no reply to the request.
	reply func(proto.Message) error
	// followerRequest is the follower's request if both members are in this process, or nil.
	followerRequest *request
	// claimed: the request was executed or rejected. The transport may deliver it twice.
	claimed atomic.Bool
	// hasReply: the follower has received a reply, and ignores further ones.
	hasReply atomic.Bool
}

var (
	_ responder             = (*forward)(nil)
	_ node.ForwardedRequest = (*forward)(nil)
)

// forward sends a request to the leader, or rejects it if there is none or if it must not be
// forwarded.
func (r *raftActor) forward(c *request) {
	leader := r.node.Leader()
	if c.noForward || leader == 0 || leader == r.cfg.ID {
		c.reject(r.system, r.notLeader())
		return
	}
	c.submitted, c.forwardedTo = true, leader
	r.admitted.usage[c.class()].rejectedSince = 0
	f := &forward{message: c.toMessage(), followerRequest: c}
	f.reply = func(m proto.Message) error {
		reply, err := decodeReply(c.kind, m)
		switch {
		case err != nil || f.hasReply.Swap(true):
		case c.isPatient && isTransient(reply.rejected):
			r.mailbox.PostUserMessage(&returnedRequest{c, reply.rejected})
		case c.answered.CompareAndSwap(false, true):
			c.releaseAndDeliver(r.system, reply) // the leader has counted it in its metrics
		}
		return err
	}
	e := r.peerMessages.envelope(leader)
	e.Forwards = append(e.Forwards, f)
}

// decodeForward returns a request from a follower in another process.
func decodeForward(encoded []byte, reply func([]byte)) (node.ForwardedRequest, error) {
	request, err := decodeForwarded(encoded)
	if err != nil {
		return nil, fmt.Errorf("raft: decoding a forwarded request: %w", err)
	}
	return &forward{message: request, reply: func(m proto.Message) error {
		encoded, err := encodeForwarded(nil, m)
		if err == nil {
			reply(encoded)
		}
		return err
	}}, nil
}

// forwardedKinds are the requests that a follower forwards, and the replies to them. An encoded
// message starts with its position in this list.
var forwardedKinds = []proto.Message{
	(*Propose)(nil), (*OpenSession)(nil), (*ChangeMembers)(nil), (*TransferLeadership)(nil),
	(*Rejected)(nil), (*Proposed)(nil), (*SessionOpened)(nil), (*MembersChanged)(nil),
	(*LeadershipTransferred)(nil),
}

// encodeForwarded appends the encoding of a request or reply.
func encodeForwarded(b []byte, m proto.Message) ([]byte, error) {
	for kind, k := range forwardedKinds {
		if k.ProtoReflect().Type() == m.ProtoReflect().Type() {
			return proto.MarshalOptions{}.MarshalAppend(append(b, byte(kind)), m)
		}
	}
	return b, fmt.Errorf("raft: encoding a %T: no member forwards it", m)
}

func decodeForwarded(b []byte) (proto.Message, error) {
	if len(b) == 0 || int(b[0]) >= len(forwardedKinds) { // a newer version may have other kinds
		return nil, errors.New("unknown kind of message")
	}
	m := forwardedKinds[b[0]].ProtoReflect().New().Interface()
	return m, proto.Unmarshal(b[1:], m)
}

// AppendRequest implements [node.ForwardedRequest].
func (f *forward) AppendRequest(b []byte) ([]byte, error) { return encodeForwarded(b, f.message) }

// Answer implements [node.ForwardedRequest].
func (f *forward) Answer(encoded []byte) error {
	m, err := decodeForwarded(encoded)
	if err != nil {
		return fmt.Errorf("raft: decoding the reply to a forwarded request: %w", err)
	}
	return f.reply(m)
}

// Drop implements [node.ForwardedRequest].
func (f *forward) Drop() {
	f.reject(newRejectedForNow(Code_UNREACHABLE, Outcome_NOT_APPLIED,
		"this member cannot reach the leader; try again, or ask another member"))
}

// Request returns the request, so that the transport can authorize it.
func (f *forward) Request() proto.Message { return f.message }

// Deny rejects a request that the transport has not authorized.
func (f *forward) Deny(reason error) {
	f.reject(newRejected(Code_DENIED, Outcome_NOT_APPLIED, "%v", reason))
}

// TooLarge implements [node.ForwardedRequest].
func (f *forward) TooLarge() {
	f.reject(newRejected(Code_TOO_LARGE, Outcome_NOT_APPLIED, "the command is larger than the "+
		"leader's transport accepts: split it, or raise the limit there"))
}

// reject rejects the request, unless it was claimed before. It reports whether it has done so.
func (f *forward) reject(rejected *Rejected) bool {
	if !f.claimed.CompareAndSwap(false, true) {
		return false
	}
	f.onReply(&request{}, reply{rejected: rejected})
	return true
}

// claim returns the leader's request, or nil if the request was claimed before, or is answered
// already.
func (f *forward) claim() (*request, *Rejected) {
	if !f.claimed.CompareAndSwap(false, true) ||
		f.followerRequest != nil && f.followerRequest.answered.Load() {
		return nil, nil
	}
	c, rejected := newRequest(f.message, nil)
	if rejected != nil {
		return nil, rejected
	}
	c.responder, c.noForward, c.isPatient = f, true, false
	return c, nil
}

// onReply implements responder.
func (f *forward) onReply(c *request, r reply) {
	// A PID without an address has no meaning in another system.
	if r.rejected.GetLeaderPid().GetAddress() == localAddress {
		r.rejected = proto.Clone(r.rejected).(*Rejected)
		r.rejected.LeaderPid = nil
	}
	_ = f.reply(c.replyMessage(r).(proto.Message)) // it always is a reply to this request
}

// Bytes implements [node.ForwardedRequest].
func (f *forward) Bytes() int { return requestBytesMin + proto.Size(f.message) }

// rejection converts an error of the node.
func (r *raftActor) rejection(err error) *Rejected {
	rejected := newRejected(Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED, "%s",
		strings.TrimPrefix(err.Error(), "node: "))
	var notLeader *node.NotLeaderError
	var transfer *node.TransferError
	switch {
	case errors.As(err, &notLeader):
		rejected.Code = Code_NOT_LEADER
		rejected.Leader = uint64(notLeader.Leader)
		if notLeader.Leader != node.None {
			rejected.LeaderPid = r.pidAt(notLeader.Leader, r.addressOf(notLeader.Leader))
			break
		}
		rejected.RetryAfterMs = retryAfterMs
		if missing := r.identity.missing; len(missing) > 0 {
			rejected.Detail = fmt.Sprintf("the group is not founded yet: waiting for the "+
				"founders %s", r.cfg.memberNames(missing))
		}
		if reason := r.publishedStatus.exclusionReason(); reason != "" {
			rejected.Detail = reason + "; ask another member"
		}
	case errors.Is(err, node.ErrNotFounded):
		rejected.Code, rejected.RetryAfterMs = Code_NOT_LEADER, retryAfterMs
	case errors.As(err, &transfer) && transfer.OutcomeUnknown:
		rejected.Code, rejected.Outcome = Code_DEADLINE, Outcome_UNKNOWN
	case errors.Is(err, node.ErrOverloaded):
		return logFull
	case errors.Is(err, node.ErrCommandTooLarge):
		rejected.Code = Code_TOO_LARGE
	case errors.Is(err, node.ErrTransferring):
		rejected.Code, rejected.RetryAfterMs = Code_TRANSFERRING, retryAfterMs
	case errors.Is(err, node.ErrChangeInProgress), errors.Is(err, node.ErrNotReady),
		errors.Is(err, node.ErrNoContact):
		rejected.Code, rejected.RetryAfterMs = Code_CHANGE_IN_PROGRESS, retryAfterMs
	}
	return rejected
}

// notLeader returns the rejection of a request that only the leader can execute.
func (r *raftActor) notLeader() *Rejected {
	return r.rejection(&node.NotLeaderError{Leader: r.node.Leader(), Term: r.node.Term()})
}

// pidAt returns the raft actor of another member: in this actor system or, with remoting, at its
// address. Otherwise it returns nil: without remoting, the PIDs of two actor
// systems look the same.
func (r *raftActor) pidAt(id ID, address string) *actor.PID {
	pid := actor.NewPID(r.self.Address, Name(r.cfg.Group, id))
	if _, here := r.system.ProcessRegistry.GetLocal(pid.Id); here {
		return pid
	}
	if pid.Address = address; pid.Address == "" || r.self.Address == localAddress {
		return nil
	}
	return pid
}
