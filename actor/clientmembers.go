package raft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	protoreflect "google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// Membership changes name the desired configuration, and the group accepts one that was made
// already. So they are sent again until there is an answer. If several clients change the same
// member at the same time, a change can undo a later one: leave that to one client.

// AddMember adds a learner to the group. Start its actor, with no Config.Members, before or after.
func (c *Client) AddMember(ctx context.Context, id ID, address string) error {
	return c.change(ctx, changeRequest, &node.AddMember{ID: id, Address: address})
}

// AddIncarnation adds a learner whose storage is known: the group rejects one of another
// incarnation. The learner's Status has its incarnation, also after the group has rejected it. Zero
// accepts the first one, as AddMember does.
func (c *Client) AddIncarnation(
	ctx context.Context, id ID, address string, incarnation uint64,
) error {
	return c.change(ctx, changeRequest, &node.AddMember{
		ID: id, Address: address, Incarnation: node.Incarnation(incarnation),
	})
}

// ReplaceMember makes a member that has lost its storage a learner with its new incarnation, which
// is in its Status. Promote it when it has caught up.
func (c *Client) ReplaceMember(
	ctx context.Context, id ID, address string, incarnation uint64,
) error {
	return c.change(ctx, changeRequest, &node.AddMember{
		ID: id, Address: address, Incarnation: node.Incarnation(incarnation), Replace: true,
	})
}

// Promote makes a learner a voter. It returns [ErrFailedPrecondition] until the learner has caught
// up.
func (c *Client) Promote(ctx context.Context, id ID) error {
	return c.change(ctx, changeRequest, &node.Promote{ID: id})
}

// PromoteUpTo is [Client.Promote], but fails if the group has votersMax voters.
func (c *Client) PromoteUpTo(ctx context.Context, id ID, votersMax int) error {
	return c.change(ctx, changeRequest, &node.Promote{ID: id, VotersMax: votersMax})
}

// Demote makes a voter a learner. It returns [ErrFailedPrecondition] if that leaves no majority of
// live voters.
func (c *Client) Demote(ctx context.Context, id ID) error {
	return c.change(ctx, changeRequest, &node.Demote{ID: id})
}

// RemoveMember removes a member from the group. The member's actor runs until it is stopped.
// RemoveMember returns [ErrFailedPrecondition] if that leaves no majority of live voters: remove
// the members that are down first.
func (c *Client) RemoveMember(ctx context.Context, id ID) error {
	return c.change(ctx, changeRequest, &node.RemoveMember{ID: id})
}

// ForceDemote is [Client.Demote], even if no majority of live voters is left. The group then stops
// until enough of its voters are up again.
func (c *Client) ForceDemote(ctx context.Context, id ID) error {
	return c.change(ctx, changeRequest, &node.Demote{ID: id, Force: true})
}

// ForceRemoveMember is [Client.RemoveMember], even if no majority of live voters is left. The group
// then stops until enough of its voters are up again.
func (c *Client) ForceRemoveMember(ctx context.Context, id ID) error {
	return c.change(ctx, changeRequest, &node.RemoveMember{ID: id, Force: true})
}

// TransferLeadership transfers leadership to a voter, and returns when that leads. After
// [ErrUnknown] it may still become the leader. The client does not try again, because another
// client may have transferred leadership since.
func (c *Client) TransferLeadership(ctx context.Context, target ID) error {
	return c.change(ctx, transferRequest, &node.TransferLeadership{Target: target})
}

func (c *Client) change(ctx context.Context, kind requestKind, change node.Event) error {
	_, err := c.run(&clientRequest{
		first: request{kind: kind, change: change}, inflight: &c.queries, ctx: ctx,
	}, nil)
	return err
}

// TakeSnapshot returns the index of a durable snapshot with all commands that a member has applied.
// The member takes one if necessary.
func (c *Client) TakeSnapshot(ctx context.Context, member *actor.PID) (Index, error) {
	return c.askMember(ctx, member, snapshotRequest)
}

// OpenSnapshot takes a snapshot of an up-to-date member, and returns its data. A pause of a
// minute between two reads is an error. The metadata and the data are a complete backup of the
// group, which package persist can write to a file.
func (c *Client) OpenSnapshot(
	ctx context.Context, member *actor.PID,
) (meta node.SnapshotMeta, data io.Reader, err error) {
	if _, err := c.Ready(ctx, member); err != nil {
		return meta, nil, err
	}
	if _, err := c.TakeSnapshot(ctx, member); err != nil {
		return meta, nil, err
	}
	s := &snapshotStream{ctx: ctx, client: c, member: member}
	if err := s.fetch(); err != nil {
		return meta, nil, err
	}
	configuration, err := node.DecodeConfiguration(s.part.Configuration)
	return node.SnapshotMeta{
		Index: Index(s.part.Index), Term: Term(s.part.Term), Time: s.part.TimeUnixNano,
		Configuration: configuration, ConfigurationIndex: Index(s.part.ConfigurationIndex),
	}, s, err
}

// A snapshotStream reads a member's snapshot.
type snapshotStream struct {
	ctx    context.Context
	client *Client
	member *actor.PID
	part   *SnapshotPart
	read   int // the bytes of the part that were read
}

// fetch requests the next part.
func (s *snapshotStream) fetch() error {
	request := &ReadSnapshot{}
	if s.part != nil {
		request.Index, request.Offset = s.part.Index, s.part.Offset+int64(len(s.part.Data))
	}
	reply, err := requestInline(s.ctx, s.client.system, s.member, request, s.client.closed)
	if err != nil {
		return fmt.Errorf("raft: reading a snapshot of %s: %w", s.member.Id, err)
	}
	part, ok := reply.(*SnapshotPart)
	if !ok || part.Offset != request.Offset {
		return fmt.Errorf("raft: reading a snapshot of %s: unexpected reply %T", s.member.Id, reply)
	}
	s.part, s.read = part, 0
	return nil
}

// Read implements [io.Reader].
func (s *snapshotStream) Read(p []byte) (int, error) {
	if s.read == len(s.part.Data) {
		if s.part.Offset+int64(len(s.part.Data)) >= s.part.Size {
			return 0, io.EOF
		}
		if err := s.fetch(); err != nil {
			return 0, err
		}
	}
	n := copy(p, s.part.Data[s.read:])
	s.read += n
	return n, nil
}

// Ready waits until a member is up to date: it knows a leader, and its machine has applied all
// commands that were acknowledged to any client before the call. It returns the index up to which
// the machine had applied then.
func (c *Client) Ready(ctx context.Context, member *actor.PID) (Index, error) {
	return c.askMember(ctx, member, readyRequest)
}

// askMember asks only that member.
func (c *Client) askMember(ctx context.Context, member *actor.PID, k requestKind) (Index, error) {
	o := &clientRequest{first: request{kind: k}, inflight: &c.queries, ctx: ctx, onlyMember: member}
	if member == nil {
		return 0, fmt.Errorf("raft: %s: the member's PID is nil: %w", o.describe(), ErrNotApplied)
	}
	r, err := c.run(o, nil)
	return r.Index, err
}

// Status returns the group's status as a member sees it. It needs no leader.
func (c *Client) Status(ctx context.Context, member *actor.PID) (*Status, error) {
	if member == nil {
		return nil, fmt.Errorf("raft: requesting a status: the PID is nil: %w", ErrNotApplied)
	}
	status, err := requestStatus(ctx, c.system, member, c.closed)
	if err != nil {
		return nil, fmt.Errorf("raft: requesting the status of %s: %w", member.Id, err)
	}
	return status, nil
}

// Ready waits until a member is up to date, as [Client.Ready] does, and returns the index up to
// which its machine had applied then. It also waits for an actor that does not exist yet, until ctx
// is done. So a process that starts again spawns its members, waits for them with a timeout, and
// then reports that it accepts requests:
//
//	pid, err := raft.Spawn(system.Root, cfg, newMachine)
//	...
//	if _, err := raft.Ready(ctx, system, pid); err != nil {
//		return err
//	}
//
// A member that was not added to its group never becomes ready.
func Ready(ctx context.Context, system *actor.ActorSystem, member *actor.PID) (Index, error) {
	c := NewClient(system, member)
	defer c.Close()
	return c.Ready(ctx, member)
}

// ErrCompacted matches every [*CompactedError].
var ErrCompacted = errors.New("raft: the requested commands were compacted into a snapshot")

// CompactedError ends a stream of applied commands when no member's log has the next command any
// more. Query the machine for the state before FirstAvailable, and continue the stream from there.
type CompactedError struct {
	// Requested is the first index that was not delivered, and FirstAvailable the first available
	// one.
	Requested, FirstAvailable Index
}

func (e *CompactedError) Error() string {
	return fmt.Sprintf("raft: the commands from index %d were compacted into a snapshot: "+
		"query the machine for its state, and continue from index %d",
		e.Requested, e.FirstAvailable)
}

// Is matches [ErrCompacted].
func (e *CompactedError) Is(target error) bool { return target == ErrCompacted }

const (
	// creditWindow limits the commands that wait for the loop, and creditWindowBytes their size
	// before the last one.
	creditWindow      = 1024
	creditWindowBytes = 4 << 20
	// appliedTimeout is how long a stream waits for a message of its member before it subscribes at
	// the next one. Silence after the start is normal in this process, where no message is lost.
	appliedTimeout = 10 * time.Second
	// Pauses after failed subscriptions.
	appliedPauseMin = 5 * time.Millisecond
	appliedPauseMax = 200 * time.Millisecond
)

// Applied yields the applied commands from an index, in order, each once and without a gap. From
// index 0 it yields the commands that are applied from now on. They come from the first of the
// client's members, and when that stops, from another one whose log has the next command.
//
// The last element is an error: the context's, wrapped; [ErrClosed] when the client is closed; or a
// [*CompactedError] when no available member has the next command in its log. Leaving the loop ends
// the subscription. A slow loop delays no other subscriber: the stream buffers up to 1,024
// commands, or 4 MiB of them and one more, and the others stay in the log until that is compacted.
//
// The data of a command is shared with the log and must not be changed. To keep many commands, copy
// the parts that you need. Each loop over the sequence is a stream of its own.
func (c *Client) Applied(ctx context.Context, from Index) iter.Seq2[Command, error] {
	return func(yield func(Command, error) bool) {
		s := appliedStream{client: c, next: from, yield: yield, timeout: appliedTimeout}
		if err := s.run(ctx); err != nil {
			err = fmt.Errorf("raft: receiving applied commands from index %d: %w", s.next, err)
			yield(Command{}, err)
		}
	}
}

// appliedStream is one loop over applied commands. Its fields belong to the loop's goroutine.
type appliedStream struct {
	client  *Client
	yield   func(Command, error) bool
	timeout time.Duration
	isEnded bool // the loop was left

	// next is the first index that was not received. Zero: the stream has not started yet.
	next Index
	// failures counts the members that were tried since the last start, and resume is the lowest
	// index that one of them has offered instead of next, or zero.
	failures int
	resume   Index

	// messages come from the present member. number and bytes count its commands, up to granted and
	// grantedBytes.
	messages              chan any
	number, bytes         uint64
	granted, grantedBytes uint64
}

// run subscribes at one member after the other.
func (s *appliedStream) run(ctx context.Context) error {
	if s.client.unusable != nil {
		return s.client.unusable
	}
	for attempt := 0; ; attempt++ {
		s.client.worker.post(membersNeeded{})
		members := *s.client.known.Load()
		resume, err := s.stream(ctx, members[attempt%len(members)])
		if err != nil || s.isEnded {
			return err
		}
		s.failures++
		if s.next != 0 && resume > s.next && (s.resume == 0 || resume < s.resume) {
			s.resume = resume
		}
		if s.resume != 0 && s.failures >= len(members) {
			return &CompactedError{Requested: s.next, FirstAvailable: s.resume}
		}
		s.messages = nil
		pause := min(appliedPauseMin<<min(s.failures-1, 10), appliedPauseMax)
		if _, err := s.receive(ctx, pause); err != nil {
			return err
		}
	}
}

// stream yields the commands from one member until the subscription fails. Then resume is the first
// index in the member's log, if that is the reason. An error ends the stream.
func (s *appliedStream) stream(ctx context.Context, member *actor.PID) (resume Index, err error) {
	subscriber, messages, unsubscribe := subscribe(s.client.system, member, s.next)
	defer unsubscribe()
	s.messages, s.number, s.bytes = messages, 0, 0
	s.granted, s.grantedBytes = creditWindow, creditWindowBytes
	previous, isStarted := uint64(0), false
	for {
		message, err := s.receive(ctx, s.timeout)
		if err != nil {
			return 0, err
		}
		switch m := message.(type) {
		case *SubscriptionStarted:
			if isStarted || s.next != 0 && uint64(s.next) != m.PreviousIndex+1 {
				return 0, nil
			}
			isStarted, previous, s.next = true, m.PreviousIndex, Index(m.PreviousIndex+1)
			s.failures, s.resume = 0, 0
		case *Applied:
			if !isStarted || m.PreviousIndex != previous || m.Index <= previous ||
				m.Number != s.number+1 {
				return 0, nil // a message was lost
			}
			previous, s.next, s.number = m.Index, Index(m.Index+1), m.Number
			s.bytes += m.CreditBytes()
			s.isEnded = !s.yield(Command{
				Index: s.next - 1, Term: Term(m.Term), Time: timeOf(m.TimeUnixNano),
				Data: m.Command,
			}, nil)
			if s.isEnded {
				return 0, nil
			}
			s.grantCredit(member, subscriber)
		case *SubscriptionEnded:
			if m.Reason == SubscriptionEnded_SNAPSHOT {
				resume = Index(m.ResumeIndex)
			}
			return resume, nil
		case *Rejected:
			if m.Code != Code_OVERLOADED && m.Code != Code_STOPPED && m.Code != Code_UNREACHABLE {
				return 0, m.Err()
			}
			return 0, nil
		case nil:
			if !isStarted || !isLocal(s.client.system, member) {
				return 0, nil
			}
		default: // the member has terminated, or does not exist
			return 0, nil
		}
	}
}

// subscribe subscribes at a member, with a window of credit.
func subscribe(
	system *actor.ActorSystem, member *actor.PID, from Index,
) (subscriber *actor.PID, messages chan any, unsubscribe func()) {
	messages = make(chan any, creditWindow+8)
	subscriber, remove := newCallbackProcess(system, "applied", func(message any) {
		select {
		case messages <- message:
		default: // the member ignores its credit
		}
	})
	process, exists := system.ProcessRegistry.Get(member)
	if !exists {
		messages <- &actor.Terminated{Who: member}
		return subscriber, messages, remove
	}
	process.SendSystemMessage(member, &actor.Watch{Watcher: subscriber})
	system.Root.RequestWithCustomSender(member, &Subscribe{
		FromIndex: uint64(from), Credit: creditWindow, CreditBytes: creditWindowBytes,
	}, subscriber)
	return subscriber, messages, func() {
		remove()
		process.SendSystemMessage(member, &actor.Unwatch{Watcher: subscriber})
		async.Post(system, member, &Unsubscribe{Subscriber: subscriber})
	}
}

// receive returns the next message, or nil after a timeout.
func (s *appliedStream) receive(ctx context.Context, timeout time.Duration) (any, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-s.client.closed:
		return nil, ErrClosed
	default:
	}
	if len(s.messages) > 0 {
		return <-s.messages, nil
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case message := <-s.messages:
		return message, nil
	case <-timer.C:
		return nil, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-s.client.closed:
		return nil, ErrClosed
	}
}

// grantCredit grants another window when half of the last one is used up.
func (s *appliedStream) grantCredit(member, subscriber *actor.PID) {
	if s.number+creditWindow/2 >= s.granted || s.bytes+creditWindowBytes/2 >= s.grantedBytes {
		s.granted, s.grantedBytes = s.number+creditWindow, s.bytes+creditWindowBytes
		async.Post(s.client.system, member, &GrantCredit{
			Subscriber: subscriber, UpTo: s.granted, UpToBytes: s.grantedBytes,
		})
	}
}

// A destination is a member that gets requests.
type destination struct {
	client  *Client
	pid     *actor.PID
	process actor.Process // nil if there is no such actor
	isLocal bool          // in the client's actor system
}

func (c *Client) resolve(member *actor.PID) *destination {
	d := &destination{client: c, pid: member, isLocal: isLocal(c.system, member)}
	if process, exists := c.system.ProcessRegistry.Get(member); exists {
		d.process = process
	}
	return d
}

func (d *destination) send(attempt *request) {
	switch {
	case d.process == nil:
		attempt.reject(d.client.system, rejectUndelivered(d.pid, nil))
	case d.isLocal:
		d.process.SendUserMessage(d.pid, attempt)
	default:
		m := attempt.toMessage().ProtoReflect()
		field := m.Descriptor().Fields().ByName("group_id")
		if group := d.client.groupID.Load(); group != 0 && field != nil {
			m.Set(field, protoreflect.ValueOfUint64(group))
		}
		d.process.SendUserMessage(d.pid, &actor.MessageEnvelope{
			Message: m.Interface(), Sender: d.client.remoteRequests.add(attempt, d.pid),
		})
	}
}

// remoteRequests are the requests of a client to members in other actor systems. A request cannot
// leave its process, so it is sent as a message. This process is the sender of the messages, and
// the RequestId of its PID says which request a reply belongs to. It is safe for concurrent use.
type remoteRequests struct {
	system *actor.ActorSystem
	id     string

	mu     sync.Mutex
	open   map[uint32]remoteRequest // guarded by mu; also those answered since the last tick
	lastID uint32                   // guarded by mu
}

type remoteRequest struct {
	*request
	member *actor.PID
}

var _ async.DirectProcess = (*remoteRequests)(nil)

func newRemoteRequests(system *actor.ActorSystem) *remoteRequests {
	r := &remoteRequests{
		system: system, id: randomName(system, "replies"), open: map[uint32]remoteRequest{},
	}
	system.ProcessRegistry.Add(r, r.id)
	return r
}

// add returns the sender of a request.
func (r *remoteRequests) add(c *request, member *actor.PID) *actor.PID {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastID++
	r.open[r.lastID] = remoteRequest{c, member}
	return &actor.PID{Address: r.system.Address(), Id: r.id, RequestId: r.lastID}
}

// SendUserMessage receives a reply. It ignores one that belongs to no request, or is of the wrong
// kind.
func (r *remoteRequests) SendUserMessage(sender *actor.PID, message any) {
	r.mu.Lock()
	c, isOpen := r.open[sender.GetRequestId()]
	r.mu.Unlock()
	if !isOpen {
		return
	}
	switch m := actor.UnwrapEnvelopeMessage(message).(type) {
	case *actor.DeadLetterResponse:
		c.reject(r.system, rejectUndelivered(c.member, m.Target))
	case proto.Message:
		if answer, err := decodeReply(c.kind, m); err == nil {
			c.answer(r.system, answer)
		}
	}
}

// IsDirect implements [async.DirectProcess].
func (*remoteRequests) IsDirect() {}

// SendSystemMessage does nothing: this process watches no other.
func (*remoteRequests) SendSystemMessage(*actor.PID, any) {}

// Stop does nothing: the client removes the process.
func (*remoteRequests) Stop(*actor.PID) {}

// reject removes the requests that were answered or given up, and rejects those to an address that
// cannot be reached any more.
func (r *remoteRequests) reject(address string) {
	var lost []remoteRequest
	r.mu.Lock()
	for number, c := range r.open {
		if c.answered.Load() {
			delete(r.open, number)
		} else if c.member.Address == address {
			lost = append(lost, c)
		}
	}
	r.mu.Unlock()
	for _, c := range lost {
		c.reject(r.system, newRejected(Code_UNREACHABLE, c.lostOutcome(),
			"lost the connection to %s before a reply", address))
	}
}

// lostOutcome is the outcome of a request without a reply.
func (c *request) lostOutcome() Outcome {
	if c.isWrite() {
		return Outcome_UNKNOWN
	}
	return Outcome_NOT_APPLIED
}
