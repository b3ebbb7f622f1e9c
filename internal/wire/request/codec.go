package request

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// replyMessage returns a reply as a message.
func (c *Request) replyMessage(r Reply) any {
	if r.Rejected != nil {
		return reject.WithTag(r.Rejected, c.tag)
	}
	switch c.Kind {
	case Propose:
		r.Result = bytes.Clone(r.Result) // the session keeps the original
		m := c.proposed(&r)
		return &m
	case OpenSession:
		return &raftpb.SessionOpened{
			Session: uint64(r.Index), BytesMax: r.SessionBytesMax, Tag: c.tag,
		}
	case Query:
		return &raftpb.Answer{Index: uint64(r.Index), Result: r.Result, Tag: c.tag}
	case Ready:
		return &raftpb.IsReady{Index: uint64(r.Index), Tag: c.tag}
	case StopCheck:
		return &raftpb.StopChecked{Lack: r.Lack}
	case Change:
		return &raftpb.MembersChanged{Index: uint64(r.Index), Tag: c.tag}
	case Transfer:
		return &raftpb.LeadershipTransferred{Tag: c.tag}
	default:
		return &raftpb.SnapshotTaken{Index: uint64(r.Index), Tag: c.tag}
	}
}

// Decode converts a message to a request. It returns neither a request nor a rejection for a
// [Forward] that was already handled. system is the member's actor system, and may be nil if sender
// is nil.
func Decode(
	system *actor.ActorSystem, message any, sender *actor.PID,
) (*Request, *raftpb.Rejected) {
	switch m := message.(type) {
	case *Request:
		return m, nil
	case *Forward:
		return m.claim()
	}
	c := &Request{Sender: sender, isOfRemoteClient: isRemoteClient(system, sender)}
	if m, ok := message.(interface{ GetTag() uint64 }); ok {
		c.tag = m.GetTag()
	}
	if m, ok := message.(interface{ GetTimeoutMs() int64 }); ok {
		ms := min(max(m.GetTimeoutMs(), 0), TimeoutMax.Milliseconds())
		c.Timeout = time.Duration(ms) * time.Millisecond
	}
	if rejected := c.decode(message); rejected != nil {
		return nil, reject.WithTag(rejected, c.tag)
	}
	c.WaitsForLeader = !c.NoForward && !c.isOfRemoteClient
	return c, nil
}

// decode sets the fields of c from a protobuf request, or returns a rejection if it is invalid.
func (c *Request) decode(message any) *raftpb.Rejected {
	switch m := message.(type) {
	case *raftpb.Propose:
		return c.propose(m)
	case *raftpb.OpenSession:
		c.Kind, c.NoForward = OpenSession, m.Direct
	case *raftpb.Query:
		if _, ok := raftpb.Consistency_name[int32(m.Consistency)]; !ok {
			return reject.Invalid("consistency %d is not known to this member", m.Consistency)
		}
		c.Kind, c.Payload = Query, m.Payload
		c.AllowStale, c.MinIndex = m.Consistency == raftpb.Consistency_LOCAL, node.Index(m.MinIndex)
	case *raftpb.AwaitReady:
		c.Kind = Ready
	case *raftpb.ChangeMembers:
		change, rejected := membershipEvent(m)
		c.Kind, c.Change, c.NoForward = Change, change, m.Direct
		return rejected
	case *raftpb.CheckStop:
		if m.Id == 0 {
			return reject.Invalid("CheckStop has the member id 0: ids start at 1")
		}
		c.Kind, c.NoForward = StopCheck, true
		c.Change = &node.RollCall{Stopping: node.ID(m.Id)}
	case *raftpb.TransferLeadership:
		c.Kind, c.NoForward = Transfer, m.Direct
		c.Change = TransferEvent(node.ID(m.Target), m.Purpose)
	case *raftpb.TakeSnapshot:
		c.Kind = Snapshot
		if m.ForBackup {
			c.Purpose = ForBackup
		}
	default:
		return reject.Invalid("%T is not a request that a raft actor knows", message)
	}
	return nil
}

func (c *Request) propose(m *raftpb.Propose) *raftpb.Rejected {
	c.Kind, c.NoForward = Propose, m.Direct
	c.Version, c.HasVersion = m.GetVersion(), m.Version != nil
	c.Order = Order{Stream: m.Stream, Number: m.Number, After: m.After}
	if c.Order != (Order{}) && (m.Stream == 0 || m.After >= m.Number) {
		return reject.Invalid("Propose has the stream %d, the number %d and after %d: want a "+
			"stream, and a number above after", m.Stream, m.Number, m.After)
	}
	if m.Session == 0 {
		if m.Sequence != 0 || m.LowestUnanswered != 0 {
			return reject.Invalid(
				"Propose has a sequence and no session: open one with OpenSession")
		}
		c.Payload = session.EncodeCommand(m.Command)
		return nil
	}
	id := session.CommandID{
		Session: m.Session, Sequence: m.Sequence,
		Lowest: max(m.LowestUnanswered, 1),
	}
	if err := id.Validate(); err != nil {
		return reject.Invalid("%v; in each Propose of a session, set Sequence, and set "+
			"LowestUnanswered to the lowest sequence that has no reply yet", err)
	}
	c.Payload = session.EncodeSessionCommand(id, m.Command)
	return nil
}

// ToMessage encodes the request as a message for another process.
func (c *Request) ToMessage() proto.Message {
	ms := c.Timeout.Milliseconds()
	switch c.Kind {
	case Propose:
		m := new(raftpb.Propose)
		c.fillPropose(m)
		return m
	case OpenSession:
		return &raftpb.OpenSession{TimeoutMs: ms, Tag: c.tag, Direct: c.NoForward}
	case Query:
		m := &raftpb.Query{
			Payload: c.Payload, MinIndex: uint64(c.MinIndex), TimeoutMs: ms, Tag: c.tag,
		}
		if c.AllowStale {
			m.Consistency = raftpb.Consistency_LOCAL
		}
		return m
	case Ready:
		return &raftpb.AwaitReady{TimeoutMs: ms, Tag: c.tag}
	case Snapshot:
		return &raftpb.TakeSnapshot{TimeoutMs: ms, Tag: c.tag, ForBackup: c.Purpose == ForBackup}
	case Transfer:
		return transferMessage(c, ms)
	default:
		return membershipMessage(c, ms)
	}
}

// fillPropose sets the fields of an empty message, which then shares memory with the request.
func (c *Request) fillPropose(m *raftpb.Propose) {
	if c.fillProposeWithoutVersion(m); c.HasVersion {
		m.Version = &c.Version
	}
}

func (c *Request) fillProposeWithoutVersion(m *raftpb.Propose) {
	f, _ := session.Decode(c.Payload)
	m.Command, m.TimeoutMs, m.Tag, m.Direct = f.Data, c.Timeout.Milliseconds(), c.tag, c.NoForward
	m.Stream, m.Number, m.After = c.Order.Stream, c.Order.Number, c.Order.After
	if f.Kind == session.KindSessionCommand {
		m.Session, m.Sequence, m.LowestUnanswered = f.Session, f.Sequence, f.Lowest
	}
}

// proposed returns the result of a command as a message, which shares memory with the reply.
func (c *Request) proposed(r *Reply) raftpb.Proposed {
	return raftpb.Proposed{
		Index: uint64(r.Index), Term: uint64(r.Term), Tag: c.tag,
		Result: r.PlainResult(), Detail: r.Detail(),
	}
}

func decodeProposed(m *raftpb.Proposed) Reply {
	r := Reply{Index: node.Index(m.Index), Term: node.Term(m.Term), Result: m.Result}
	if n := len(m.Detail); n > 0 && n <= math.MaxUint8 {
		r.Result, r.DetailBytes = slices.Concat(m.Result, m.Detail), uint8(n)
	}
	return r
}

// DecodeReply decodes the reply to a request.
func DecodeReply(kind Kind, message proto.Message) (Reply, error) {
	var to Kind
	var r Reply
	switch m := message.(type) {
	case *raftpb.Rejected:
		return Reply{Rejected: m}, nil
	case *raftpb.Proposed:
		to, r = Propose, decodeProposed(m)
	case *raftpb.SessionOpened:
		to, r = OpenSession, Reply{Index: node.Index(m.Session), SessionBytesMax: m.BytesMax}
	case *raftpb.Answer:
		to, r = Query, Reply{Index: node.Index(m.Index), Result: m.Result}
	case *raftpb.IsReady:
		to, r = Ready, Reply{Index: node.Index(m.Index)}
	case *raftpb.MembersChanged:
		to, r = Change, Reply{Index: node.Index(m.Index)}
	case *raftpb.LeadershipTransferred:
		to = Transfer
	case *raftpb.SnapshotTaken:
		to, r = Snapshot, Reply{Index: node.Index(m.Index)}
	default:
		return Reply{}, fmt.Errorf("raft: answering a request with %T: it is not a reply to one",
			message)
	}
	if to != kind {
		return Reply{}, fmt.Errorf("raft: answering a request with %T: wrong kind of reply",
			message)
	}
	return r, nil
}

// membershipEvent returns the event for a membership change.
func membershipEvent(m *raftpb.ChangeMembers) (node.Event, *raftpb.Rejected) {
	id := node.ID(m.Id)
	switch m.Change {
	case raftpb.ChangeMembers_ADD, raftpb.ChangeMembers_REPLACE:
		return &node.AddMember{
			ID: id, Address: strings.TrimSpace(m.Address),
			Incarnation: node.Incarnation(m.Incarnation),
			Replace:     m.Change == raftpb.ChangeMembers_REPLACE,
		}, nil
	case raftpb.ChangeMembers_PROMOTE:
		return &node.Promote{ID: id, VotersMax: int(m.VotersMax)}, nil
	case raftpb.ChangeMembers_DEMOTE:
		return &node.Demote{ID: id, Force: m.Force}, nil
	case raftpb.ChangeMembers_REMOVE:
		return &node.RemoveMember{
			ID: id, Force: m.Force, Incarnation: node.Incarnation(m.Incarnation),
		}, nil
	}
	return nil, reject.Invalid("ChangeMembers has the change %v: want ADD, PROMOTE, DEMOTE, "+
		"REMOVE or REPLACE", m.Change)
}

// membershipMessage returns the message for a membership change.
func membershipMessage(c *Request, timeoutMs int64) proto.Message {
	m := &raftpb.ChangeMembers{TimeoutMs: timeoutMs, Tag: c.tag, Direct: c.NoForward}
	switch e := c.Change.(type) {
	case *node.AddMember:
		m.Change, m.Id = raftpb.ChangeMembers_ADD, uint64(e.ID)
		m.Address, m.Incarnation = e.Address, uint64(e.Incarnation)
		if e.Replace {
			m.Change = raftpb.ChangeMembers_REPLACE
		}
	case *node.Promote:
		m.Change, m.Id, m.VotersMax = raftpb.ChangeMembers_PROMOTE, uint64(e.ID),
			uint32(e.VotersMax)
	case *node.Demote:
		m.Change, m.Id, m.Force = raftpb.ChangeMembers_DEMOTE, uint64(e.ID), e.Force
	case *node.RemoveMember:
		m.Change, m.Id, m.Force = raftpb.ChangeMembers_REMOVE, uint64(e.ID), e.Force
		m.Incarnation = uint64(e.Incarnation)
	}
	return m
}
