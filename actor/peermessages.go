package raft

import (
	"bytes"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/transfer"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// peerMessages are the messages of the current turn, in one envelope for each peer. Owned by the
// raft actor.
type peerMessages struct{ envelopes []*node.PeerEnvelope }

// add adds a message to the envelope of its receiver. The message must be a copy, not the node's
// own.
func (o *peerMessages) add(m node.Message) {
	e := o.envelope(m.Head().To)
	e.Messages = append(e.Messages, m)
}

// envelope returns the envelope for a member.
func (o *peerMessages) envelope(to ID) *node.PeerEnvelope {
	for _, e := range o.envelopes {
		if e.To == to {
			return e
		}
	}
	e := &struct {
		node.PeerEnvelope
		room [2]node.Message // for the first messages
	}{PeerEnvelope: node.PeerEnvelope{To: to}}
	e.Messages = e.room[:0]
	o.envelopes = append(o.envelopes, &e.PeerEnvelope)
	return &e.PeerEnvelope
}

// flush sends all envelopes.
func (o *peerMessages) flush(r *raftActor) {
	for i, e := range o.envelopes {
		r.send(e)
		o.envelopes[i] = nil
	}
	o.envelopes = o.envelopes[:0]
}

// send sends an envelope through the transport.
func (r *raftActor) send(e *node.PeerEnvelope) {
	r.sendTo(e.To, r.addressOf(e.To), e)
}

// sendTo sends an envelope to a member at an address. It is safe for concurrent use.
func (r *raftActor) sendTo(peer ID, address string, e *node.PeerEnvelope) {
	e.Group, e.From, e.To = r.cfg.Group, r.cfg.ID, peer
	if r.logger.IsTrace() {
		traceEnvelope(r.logger, "sent", e)
	}
	r.link.Send(peer, address, e)
}

// heldMessages are messages that must wait until writes are durable. Owned by the raft actor.
type heldMessages struct {
	// requested is the newest sync that the node has requested, started the newest that the storage
	// has received, and completed the newest that is durable.
	requested, started, completed uint64
	// inflight are the started syncs that are not complete, in ascending order. Their number is
	// limited by syncsMax. Later ones become one sync.
	inflight []inflightSync
	messages []heldMessage
	// onSynced reports a sync, and all before it, to the raft actor. It is safe for concurrent use.
	onSynced func(seq uint64, err error)
	stats    *memberStats
}

// An inflightSync is a sync that started at a time of [now].
type inflightSync struct {
	seq   uint64
	start time.Duration
}

const (
	syncsMax        = 256
	heldMessagesMax = 1024
)

type heldMessage struct {
	seq     uint64
	message node.Message
}

// add holds a message until the sync seq is complete. If too many wait because the disk hangs, it
// drops the message: the protocol repeats it.
func (b *heldMessages) add(seq uint64, m node.Message) {
	if len(b.messages) < heldMessagesMax {
		b.messages = append(b.messages, heldMessage{seq, m})
	}
}

// startSync starts the requested sync, if there is one, and reports whether it is complete already.
func (b *heldMessages) startSync(storage node.Storage) bool {
	if b.requested <= b.started || len(b.inflight) >= syncsMax {
		return false
	}
	b.started = b.requested
	b.inflight = append(b.inflight, inflightSync{b.started, now()})
	return storage.Sync(b.started, b.onSynced)
}

// complete releases the messages up to the sync seq, which was complete at a time of [now].
// Messages are in ascending order of their syncs.
func (b *heldMessages) complete(seq uint64, at time.Duration, out *peerMessages) {
	b.completed = max(b.completed, seq)
	completed := 0
	for completed < len(b.inflight) && b.inflight[completed].seq <= b.completed {
		b.stats.metrics.Load().synced(b.inflight[completed].start, at)
		b.stats.syncTimes.add(at - b.inflight[completed].start)
		completed++
	}
	b.inflight = slices.Delete(b.inflight, 0, completed)
	released := 0
	for released < len(b.messages) && b.messages[released].seq <= b.completed {
		out.add(b.messages[released].message)
		released++
	}
	b.messages = slices.Delete(b.messages, 0, released)
}

// traceEnvelope logs an envelope that the member has sent or received, without commands.
func traceEnvelope(l *async.Logger, message string, e *node.PeerEnvelope) {
	for _, m := range e.Messages {
		l.Trace(message, messageArgs(m)...)
	}
	if c := e.Chunk; c != nil {
		l.Trace(message, "type", "SnapshotChunk", "from", uint64(e.From), "to", uint64(e.To),
			"transfer", c.Transfer, "offset", c.Offset, "bytes", len(c.Data), "size", c.Size)
	}
	if a := e.Ack; a != nil {
		l.Trace(message, "type", "SnapshotAck", "from", uint64(e.From), "to", uint64(e.To),
			"transfer", a.Transfer, "received", a.Received, "done", a.Done, "failed", a.Failed)
	}
}

// messageArgs returns the fields of a message for the log. Entries are only counted.
func messageArgs(m node.Message) []any {
	h, v := m.Head(), reflect.ValueOf(m).Elem()
	args := []any{
		"type", v.Type().Name(), "from", uint64(h.From), "to", uint64(h.To), "term",
		uint64(h.Term),
	}
	for i := range v.NumField() {
		name := innerCapital.ReplaceAllString(v.Type().Field(i).Name, "$1-$2")
		name = strings.ToLower(name) // PrevIndex becomes prev-index
		switch field := v.Field(i); {
		case field.Kind() == reflect.Slice:
			args = append(args, name, field.Len())
		case field.Kind() == reflect.Bool:
			args = append(args, name, field.Bool())
		case field.CanUint():
			args = append(args, name, field.Uint())
		}
	}
	return args
}

var innerCapital = regexp.MustCompile("(.)([A-Z])")

// Messages from the actor and its children to the actor, in the control lane.
type (
	// ticksPassed: r.ticks is not zero.
	ticksPassed struct{}
	// syncDone: all writes up to seq are durable, or have failed with err.
	syncDone struct {
		seq  uint64
		err  error
		time time.Duration // of now, or zero
	}
	// compactionNeeded: r.compactIndex is not zero.
	compactionNeeded struct{}
	// childFailed: the machine or the storage has failed.
	childFailed struct{ err error }
	// machineStarted: the machine exists. checker is the machine if it checks commands, or nil.
	machineStarted struct{ checker CommandChecker }
	// machineApplied: the machine has applied further entries.
	machineApplied struct{}
	// machineRestored: the machine has restored a snapshot.
	machineRestored struct{ index Index }
	// snapshotEnded: a snapshot of the machine is durable, or has failed with err.
	snapshotEnded struct {
		meta  node.SnapshotMeta
		err   error
		bytes int64         // the size of the snapshot
		took  time.Duration // the time to write it
	}
	// entriesFetched is the reply to readEntries.
	entriesFetched struct {
		event node.EntriesRead
		err   error
	}
	// peerUnreachable: the transport has lost the connection to a member.
	peerUnreachable struct{ id ID }
)

// A peerReceiver puts the messages from the transport into the mailbox.
type peerReceiver struct {
	mailbox     *mailbox.Mailbox
	unreachable *transportReports
}

// transportReports are the members for which a peerUnreachable is in the mailbox, so that there is
// one at most.
type transportReports struct {
	mu  sync.Mutex
	ids map[ID]bool // guarded by mu
	// tooLarge has the last entry to a member that was too large for the transport. Guarded by mu.
	tooLarge map[ID]largeEntry
}

type largeEntry struct {
	term  Term // of the leader that has sent it
	index Index
	bytes int
}

func (l *transportReports) addTooLarge(m *node.AppendEntries) {
	largest := slices.MaxFunc(m.Entries, func(a, b node.Entry) int {
		return len(a.Data) - len(b.Data)
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tooLarge == nil {
		l.tooLarge = map[ID]largeEntry{}
	}
	l.tooLarge[m.To] = largeEntry{m.Term, largest.Index, len(largest.Data)}
}

// problems returns the entries that a leader cannot send to the members that lack them.
func (l *transportReports) problems(s *Status) (found []*Problem) {
	if s.Role != Status_LEADER {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range s.Members {
		if e := l.tooLarge[ID(m.Id)]; uint64(e.term) == s.Term && uint64(e.index) > m.MatchIndex {
			found = append(found, newProblem(Problem_ENTRY_TOO_LARGE, m.Id,
				"entry %d of %d bytes is too large for the transport to member %d, which gets "+
					"nothing after it: raise the transport's limit on that member, and restart it",
				e.index, e.bytes, m.Id))
		}
	}
	return found
}

// add adds a member, and reports whether it is new.
func (l *transportReports) add(id ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.ids[id]
	if l.ids == nil {
		l.ids = map[ID]bool{}
	}
	l.ids[id] = true
	return !known
}

func (l *transportReports) remove(id ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.ids, id)
}

// Deliver puts requests into the request lane, so that they get a reply if it is full.
func (i peerReceiver) Deliver(e *node.PeerEnvelope) {
	for _, f := range e.Forwards {
		i.mailbox.PostUserMessage(f.(*forward))
	}
	if len(e.Messages) > 0 || e.Chunk != nil || e.Ack != nil || e.Checksum != nil || e.Stopped {
		i.mailbox.PostUserMessage(e)
	}
}

// NewForward implements [node.Receiver].
func (i peerReceiver) NewForward(
	request []byte, reply func([]byte),
) (node.ForwardedRequest, error) {
	return decodeForward(request, reply)
}

// Unreachable implements [node.Receiver].
func (i peerReceiver) Unreachable(id ID) {
	if i.unreachable.add(id) {
		i.mailbox.PostUserMessage(peerUnreachable{id: id})
	}
}

// TooLarge records an entry for the status.
func (i peerReceiver) TooLarge(m node.Message) {
	if m, ok := m.(*node.AppendEntries); ok && len(m.Entries) > 0 {
		i.unreachable.addTooLarge(m)
	}
}

// requestBytesMin is the size of a request in addition to its payload.
const requestBytesMin = 64

// classify returns the lane and the size of a message.
func classify(message any) (lane mailbox.Lane, bytes int) {
	switch m := message.(type) {
	case *node.PeerEnvelope:
		return mailbox.Peer, envelopeBytes(m)
	case ticksPassed, compactionNeeded, peerUnreachable, *syncDone, *childFailed, machineApplied,
		*machineRestored, *snapshotEnded, *entriesFetched, *logRequest,
		*machineStarted, *returnedRequest,
		*transfer.Sent, *transfer.Received, *memberStatus, *node.ResultChecksum:
		return mailbox.Control, 0
	case *request:
		return mailbox.Request, m.bytes()
	case *forward:
		return mailbox.Request, m.Bytes()
	case *Propose:
		return mailbox.Request, requestBytesMin + len(m.GetCommand())
	case *Query:
		return mailbox.Request, requestBytesMin + len(m.GetPayload())
	case *GrantCredit: // it is handled inline
		return mailbox.Request, requestBytesMin
	case proto.Message:
		return mailbox.Request, requestBytesMin + proto.Size(m)
	default:
		return mailbox.Request, requestBytesMin
	}
}

// copyRequest copies a request with payload: an actor may reuse its buffer after it has sent the
// request. The envelope and the copy are one allocation.
func copyRequest(posted any) any {
	message := actor.UnwrapEnvelopeMessage(posted)
	if _, isOfClient := message.(*request); isOfClient || isNil(message) {
		return posted
	}
	switch m := message.(type) {
	case *Propose:
		own := &struct {
			envelope actor.MessageEnvelope
			request  Propose
		}{}
		r := &own.request
		r.Command, r.TimeoutMs, r.Tag, r.Direct = bytes.Clone(m.Command), m.TimeoutMs, m.Tag,
			m.Direct
		r.Session, r.Sequence, r.LowestUnanswered = m.Session, m.Sequence, m.LowestUnanswered
		if r.GroupId = m.GroupId; m.Version != nil {
			r.Version = new(*m.Version)
		}
		return envelop(&own.envelope, posted, r)
	case *Query:
		own := &struct {
			envelope actor.MessageEnvelope
			request  Query
		}{}
		r := &own.request
		r.Payload, r.TimeoutMs, r.Tag = bytes.Clone(m.Payload), m.TimeoutMs, m.Tag
		r.Consistency, r.MinIndex, r.GroupId = m.Consistency, m.MinIndex, m.GroupId
		return envelop(&own.envelope, posted, r)
	case *ChangeMembers, *OpenSession, *AwaitReady, *TransferLeadership, *TakeSnapshot:
		return envelop(new(actor.MessageEnvelope), posted, proto.Clone(m.(proto.Message)))
	}
	return posted
}

// envelop returns the copy of a request in an envelope like the original one.
func envelop(e *actor.MessageEnvelope, posted, message any) *actor.MessageEnvelope {
	if original, ok := posted.(*actor.MessageEnvelope); ok {
		e.Header, e.Sender = original.Header, original.Sender
	}
	e.Message = message
	return e
}

// isNil reports whether a request is a nil pointer. Only a program in the same process can send
// one.
func isNil(message any) bool {
	v := reflect.ValueOf(message)
	return v.Kind() == reflect.Pointer && v.IsNil()
}

func (*forward) IgnoreDeadLetterLogging() {}

func (*applierWork) IgnoreDeadLetterLogging()     {}
func (*entriesFetched) IgnoreDeadLetterLogging()  {}
func (*logChunk) IgnoreDeadLetterLogging()        {}
func (probeSubscribers) IgnoreDeadLetterLogging() {}

func (*machineStarted) IgnoreDeadLetterLogging()  {}
func (*returnedRequest) IgnoreDeadLetterLogging() {}
func (*syncDone) IgnoreDeadLetterLogging()        {}
func (machineApplied) IgnoreDeadLetterLogging()   {}
func (*snapshotEnded) IgnoreDeadLetterLogging()   {}
func (peerUnreachable) IgnoreDeadLetterLogging()  {}
func (*memberStatus) IgnoreDeadLetterLogging()    {}
func (ticksPassed) IgnoreDeadLetterLogging()      {}
func (compactionNeeded) IgnoreDeadLetterLogging() {}

// envelopeBytes returns the approximate size of an envelope in memory.
func envelopeBytes(e *node.PeerEnvelope) int {
	bytes := 128 * (1 + len(e.Messages))
	if e.Chunk != nil {
		bytes += len(e.Chunk.Data)
	}
	for _, m := range e.Messages {
		if m, ok := m.(*node.AppendEntries); ok {
			bytes += node.EntriesBytes(m.Entries)
		}
	}
	return bytes
}
