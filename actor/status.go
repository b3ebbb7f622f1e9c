package raft

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// publishedStatus is the published status of the raft actor. It is updated before each event and
// before the applier gets the work of a turn. So a status that follows an event or a reply is not
// older. Together with memberStats it answers GetStatus without a turn.
type publishedStatus struct {
	mu sync.Mutex
	// Guarded by mu.

	// now is the node's status without Peers, which the node reuses.
	now node.Status
	// peers are the other members, if this member leads.
	peers []node.PeerStatus
	// unreachable are the members to which the transport has no connection.
	unreachable []ID
	// applied is the index of the machine. It has not changed since tick appliedAt, although more
	// entries were committed. clock is the current tick.
	applied          Index
	appliedAt, clock int64
	stopped          bool
	// groupHash is a hash of the group's id. The id itself would let a stranger speak as a leader.
	groupHash uint64
	// snapshot is the latest one in the log.
	snapshot node.SnapshotMeta
	// leaderSince is the Unix time in milliseconds of the last change of leader, or zero.
	leaderSince int64
	// problems are the reported problems, one of each kind.
	problems []*Problem
}

// reportProblem adds a problem to the status, and replaces one of the same kind.
func (r *raftActor) reportProblem(kind Problem_Kind, member uint64, format string, args ...any) {
	p := &r.publishedStatus
	p.resolve(kind)
	p.mu.Lock()
	p.problems = append(p.problems, newProblem(kind, member, format, args...))
	p.mu.Unlock()
}

// resolve removes a problem from the status.
func (p *publishedStatus) resolve(kind Problem_Kind) {
	p.mu.Lock()
	p.problems = slices.DeleteFunc(p.problems, func(p *Problem) bool { return p.Kind == kind })
	p.mu.Unlock()
}

// exclusionReason returns the reason why the member does not belong to the group, or "".
func (p *publishedStatus) exclusionReason() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, problem := range p.problems {
		if problem.Kind == Problem_REMOVED || problem.Kind == Problem_INCARNATION_REJECTED {
			return problem.Detail
		}
	}
	return ""
}

func (p *publishedStatus) latestSnapshot() node.SnapshotMeta {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.snapshot
}

func (p *publishedStatus) stop() {
	p.mu.Lock()
	p.stopped = true
	p.mu.Unlock()
}

// updateStatus publishes the status of the node.
func (r *raftActor) updateStatus() {
	now, applied, p := r.node.Status(), r.machineApplied(), &r.publishedStatus
	if now.Role != p.now.Role { // elections that change no leader are for Debug
		log := r.logger.Debug
		if now.Role == node.Leader || p.now.Role == node.Leader {
			log = r.logger.Info
		}
		log("role changed", "role", now.Role.String(), "term", uint64(now.Term))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Snapshot != p.now.Snapshot || p.snapshot.Index == 0 {
		p.snapshot = r.storage.Log().Snapshot()
	}
	if now.Group != p.now.Group {
		hash := sha256.Sum256(fmt.Append(nil, now.Group))
		p.groupHash = binary.BigEndian.Uint64(hash[:]) | 1
	}
	if now.Leader != p.now.Leader {
		if p.leaderSince = 0; now.Leader != node.None {
			p.leaderSince = time.Now().UnixMilli()
		}
	}
	p.peers = append(p.peers[:0], now.Peers...)
	now.Peers = nil
	p.now, p.clock = now, r.clock
	p.unreachable = append(p.unreachable[:0], r.unreachable...)
	if applied != p.applied || applied >= min(now.Commit, now.Durable) {
		p.applied, p.appliedAt = applied, r.clock
	}
}

// handleInline handles requests that need no turn, on the sender's goroutine. Those from before the
// start are handled in the first turn.
func (r *raftActor) handleInline(message any, sender *actor.PID) bool {
	if _, isOfClient := message.(*request); isOfClient {
		return false
	}
	if isNil(message) {
		r.rejectSender(sender, rejectInvalid("%T is nil", message))
		return true
	}
	if m, ok := message.(*ReadSnapshot); ok {
		r.startSnapshotRead(m, sender)
		return true
	}
	m, ok := message.(*GetStatus)
	if !ok {
		return r.hub.handleInline(message, sender)
	}
	if status := r.status(); status != nil {
		status.Tag = m.Tag
		if m.Details {
			status.ProposalLatency = r.stats.proposalTimes.summary()
			status.SyncLatency = r.stats.syncTimes.summary()
			status.Snapshot, status.Events = r.stats.savedSnapshot.Load(), r.recorded.events()
		}
		async.Send(r.system, sender, status)
	} else {
		r.rejectSender(sender, withTag(rejectStopped(Outcome_NOT_APPLIED), m.Tag))
	}
	return true
}

// status returns the status of the member, or nil if it has stopped. It is safe for concurrent use,
// and needs no turn.
func (r *raftActor) status() *Status {
	s := r.ownStatus()
	if s == nil {
		return nil
	}
	box := r.mailbox.Stats()
	s.Sessions, s.Subscribers = uint64(r.stats.sessions.Load()), uint64(r.hub.count.Load())
	s.PinnedBytes = r.storage.Stats().RetainedBytes
	q := s.Queues
	q.Requests, q.RequestBytes = uint64(box.Requests.Waiting), uint64(box.Requests.Bytes)
	q.PeerMessages, q.PeerBytes, q.PeerDropped = uint64(box.Peer.Waiting), uint64(box.Peer.Bytes),
		box.Peer.Rejected
	pending, pendingBytes := r.admitted.pending()
	q.Pending, q.PendingBytes = uint64(pending), uint64(pendingBytes)
	q.LogRecords, q.Events = uint64(r.logger.Len()), uint64(r.events.Len())
	q.RequestsRejected, q.NoticesDropped = r.stats.overloaded.Load(), r.stats.noticesDropped.Load()
	if transport, ok := r.cfg.Transport.(node.AddressedTransport); ok {
		s.Address = transport.Address()
	}
	s.Problems = slices.Concat(s.Problems, r.cfg.problems(s), r.cfg.configProblems(s),
		r.transportReports.problems(s))
	return s
}

// ownStatus returns the published part of the status.
func (r *raftActor) ownStatus() *Status {
	p, tickMs := &r.publishedStatus, r.cfg.TickInterval.Milliseconds()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return nil
	}
	now, applied, ticks := &p.now, r.machineApplied(), r.ticks.Load()
	s := &Status{
		Group: r.cfg.Group, Id: uint64(r.cfg.ID), Incarnation: uint64(now.Incarnation),
		Role: Status_Role(now.Role), Term: uint64(now.Term), Leader: uint64(now.Leader),
		TransferTarget: uint64(now.TransferTarget), GroupId: p.groupHash,
		Version: r.cfg.Version, GroupVersion: now.Configuration.Version,
		FirstIndex: uint64(now.FirstIndex), LastIndex: uint64(now.LastIndex),
		SnapshotIndex: uint64(now.Snapshot),
		CommitIndex:   uint64(now.Commit), AppliedIndex: uint64(applied),
		StalledMs: max(0, ticks+1-r.ticksDue.Load()) * tickMs,
		Queues:    &Queues{UncommittedBytes: uint64(now.UncommittedBytes)},
		Problems:  slices.Clone(p.problems), LeaderSinceUnixMs: p.leaderSince,
	}
	if applied < now.Applied { // the node learns of the machine's progress a tick later
		s.Queues.UnappliedBytes = uint64(now.UnappliedBytes)
	}
	if applied == p.applied {
		s.MachineStalledMs = (p.clock - p.appliedAt) * tickMs
	}
	// the raft actor may hang, and not know of the last sync
	if now.UnsyncedSeq > r.stats.synced.Load() {
		s.UnsyncedMs = (int64(now.UnsyncedTicks) + ticks) * tickMs
	}
	for _, m := range now.Configuration.Members {
		s.Members = append(s.Members, p.memberInfo(m, &r.cfg))
	}
	return s
}

// memberInfo returns the status of a member as this one knows it. A follower knows only its leader,
// whose heartbeats it receives. The caller holds mu.
func (p *publishedStatus) memberInfo(m node.Member, cfg *Config) *MemberInfo {
	info := &MemberInfo{
		Id: uint64(m.ID), Voter: m.Suffrage == node.Voter, Address: wireText(m.Address),
		Incarnation: uint64(m.Incarnation),
	}
	if m.ID == cfg.ID || m.ID == p.now.Leader {
		info.Contact = MemberInfo_REACHABLE
	}
	if p.now.Role == node.Leader {
		match := p.now.Durable
		isPeer := func(p node.PeerStatus) bool { return p.ID == m.ID }
		if k := slices.IndexFunc(p.peers, isPeer); k >= 0 {
			peer := &p.peers[k]
			match = peer.Match
			info.State, info.Contact = replicationStates[peer.State], MemberInfo_REACHABLE
			info.LastContactMs = int64(peer.TicksSinceContact) * cfg.TickInterval.Milliseconds()
			info.InflightMessages, info.InflightBytes = uint64(peer.InflightMessages),
				uint64(peer.InflightBytes)
		}
		info.MatchIndex, info.Lag = uint64(match),
			uint64(p.now.LastIndex-min(p.now.LastIndex, match))
	}
	if slices.Contains(p.unreachable, m.ID) ||
		info.LastContactMs >= cfg.ElectionTimeout.Milliseconds() {
		info.Contact = MemberInfo_UNREACHABLE
	}
	return info
}

var replicationStates = map[string]MemberInfo_State{
	"probe": MemberInfo_PROBE, "replicate": MemberInfo_REPLICATE, "snapshot": MemberInfo_SNAPSHOT,
}

// machineApplied returns the index that the machine has applied, or zero before it has restored its
// snapshot. It is safe for concurrent use.
func (r *raftActor) machineApplied() Index {
	if r.stats.isRestoring.Load() {
		return 0
	}
	return Index(r.hub.applied.Load())
}

// memberStats are the counters of a member. Any goroutine may update and read them, so that status
// and metrics need no turn.
type memberStats struct {
	// isRestoring: the machine has not yet restored the snapshot from which it starts. Cleared by
	// the applier.
	isRestoring atomic.Bool
	// sessions is the number of sessions. Written by the applier.
	sessions atomic.Int64
	// overloaded counts the requests that were rejected because of a full queue.
	overloaded atomic.Uint64
	// synced is the newest completed sync.
	synced atomic.Uint64
	// noticesDropped counts the dropped log records and events.
	noticesDropped atomic.Uint64
	// metrics are set soon after the start, if the actor system has metrics.
	metrics atomic.Pointer[metrics]
	// isSampled: a proposal of this turn is measured. One is enough, since reading the clock takes
	// time. Owned by the raft actor.
	isSampled                bool
	proposalTimes, syncTimes latencies
	savedSnapshot            atomic.Pointer[SavedSnapshot]
}

// recordAnswered records the reply to a request.
func (v *memberStats) recordAnswered(c *request, r reply) {
	switch {
	case r.rejected != nil:
		v.recordRejected(r.rejected.Code)
	case c.kind == proposeRequest && c.admitted > 0:
		v.metrics.Load().applied(c.admitted)
		v.proposalTimes.add(now() - c.admitted)
	}
}

// recordRejected records a rejection.
func (v *memberStats) recordRejected(code Code) {
	if code == Code_OVERLOADED {
		v.overloaded.Add(1)
	}
	v.metrics.Load().rejected(code)
}

// recordDroppedNotice records a dropped log record or event.
func (v *memberStats) recordDroppedNotice() {
	v.noticesDropped.Add(1)
	v.metrics.Load().count(noticesDropped)
}

// recordReceived records that this member has received a request.
func (v *memberStats) recordReceived(c *request) {
	if c.member = v; !v.isSampled || v.metrics.Load() != nil {
		c.admitted, v.isSampled = now(), true
	}
}

// syncDone records a completed sync, and returns its time.
func (v *memberStats) syncDone(seq uint64) (at time.Duration) {
	for old := v.synced.Load(); seq > old && !v.synced.CompareAndSwap(old, seq); {
		old = v.synced.Load()
	}
	return now()
}

var processStart = time.Now()

// now returns the time since the start of the process. Each request has one, and it is smaller than
// a time.Time.
func now() time.Duration { return time.Since(processStart) }

// Errors that an [*UnhealthyError] matches.
var (
	// ErrNotLive: the member has stopped, or has had no turn for an election timeout. If a process
	// has no live member, restart it.
	ErrNotLive = errors.New("raft: the member is not live")
	// ErrNotReady: the member cannot serve requests now, or its state is old. A member that is not
	// live is not ready either.
	ErrNotReady = errors.New("raft: the member is not ready")
)

// UnhealthyError has the problems of a member. It matches [ErrNotLive] and [ErrNotReady] if they
// keep the member from its work. It matches neither if all are warnings, for example that a voter
// is silent, or that a queue is nearly full.
type UnhealthyError struct {
	Member *actor.PID
	// Problems has at least one element.
	Problems []*Problem
}

func (e *UnhealthyError) Error() string {
	details := make([]string, 0, len(e.Problems))
	for _, p := range e.Problems {
		details = append(details, p.Detail)
	}
	return fmt.Sprintf("raft: member %s: %s", e.Member.GetId(), strings.Join(details, "; "))
}

// Is reports whether a problem is as severe as target.
func (e *UnhealthyError) Is(target error) bool {
	for _, p := range e.Problems {
		switch p.Kind {
		case Problem_STOPPED, Problem_STALLED:
			if target == ErrNotLive || target == ErrNotReady {
				return true
			}
		case Problem_NO_LEADER, Problem_MACHINE_STALLED, Problem_MACHINE_BEHIND,
			Problem_STORAGE_STALLED,
			Problem_REMOVED, Problem_INCARNATION_REJECTED, Problem_OVERLOADED:
			if target == ErrNotReady {
				return true
			}
		}
	}
	return false
}

// Health returns nil if a member has no problems, and an [*UnhealthyError] with its problems
// otherwise. It needs no turn of the member, so a member that hangs replies, too. Without a reply
// before the context is done, the error matches [ErrNotReady] and the context's error.
//
// For a liveness probe, use errors.Is(err, ErrNotLive), and errors.Is(err, ErrNotReady) for a
// readiness probe. Let both fail several times before they have an effect: a member is not ready
// during an election, and seems to hang for a moment after its process was suspended. A member in
// another actor system that cannot be reached is not ready, and the error matches [ErrUnreachable].
// Whether it is live is unknown then.
func Health(ctx context.Context, system *actor.ActorSystem, member *actor.PID) error {
	if member == nil {
		return &UnhealthyError{nil, []*Problem{newProblem(Problem_STOPPED, 0,
			"its PID is nil: it was never started")}}
	}
	status, err := requestStatus(ctx, system, member, nil)
	switch {
	case errors.Is(err, ErrStopped):
		return &UnhealthyError{member, []*Problem{newProblem(Problem_STOPPED, 0,
			"its actor has stopped, or was never started")}}
	case err != nil:
		return fmt.Errorf("%w: requesting the status of %s: %w", ErrNotReady, member.GetId(), err)
	case len(status.Problems) > 0:
		return &UnhealthyError{member, status.Problems}
	default:
		return nil
	}
}

// applyLagMax is the number of committed entries from which on a machine counts as behind.
const applyLagMax = 1 << 16

// problems returns the problems that a status shows.
func (c Config) problems(s *Status) (found []*Problem) {
	add := func(kind Problem_Kind, member uint64, format string, args ...any) {
		found = append(found, newProblem(kind, member, format, args...))
	}
	if s.StalledMs >= c.ElectionTimeout.Milliseconds() {
		add(Problem_STALLED, 0, "the raft actor has not had a turn for %v",
			milliseconds(s.StalledMs))
	}
	if s.Leader == 0 {
		add(Problem_NO_LEADER, 0, "no leader")
	} else if s.Version > s.GroupVersion {
		add(Problem_UPGRADING, 0, "this member has version %d, and the group has version %d until "+
			"all members are upgraded", s.Version, s.GroupVersion)
	}
	if transport, ok := c.Transport.(node.ProblemReporter); ok {
		for _, problem := range transport.Problems() {
			add(Problem_TRANSPORT, 0, "%s", problem)
		}
	}
	if s.UnsyncedMs >= c.DiskStallTimeout.Milliseconds() {
		add(Problem_STORAGE_STALLED, 0, "the oldest write has not been durable for %v",
			milliseconds(s.UnsyncedMs))
	}
	if s.MachineStalledMs >= c.RequestTimeout.Milliseconds() {
		add(Problem_MACHINE_STALLED, 0, "the machine has applied nothing for %v, and %d "+
			"committed entries wait",
			milliseconds(s.MachineStalledMs), unapplied(s))
	}
	if s.AppliedIndex < s.SnapshotIndex {
		add(Problem_MACHINE_BEHIND, 0, "the machine has not restored the snapshot at %d yet",
			s.SnapshotIndex)
	} else if behind := unapplied(s); behind > applyLagMax ||
		nearlyFull(s.Queues.UnappliedBytes, c.UnappliedBytesMax) {
		add(Problem_MACHINE_BEHIND, 0, "the machine has %d committed entries to apply, of %d "+
			"bytes in memory",
			behind, s.Queues.UnappliedBytes)
	}
	for _, m := range s.Members {
		if m.Voter && m.LastContactMs >= c.ElectionTimeout.Milliseconds() {
			add(Problem_VOTER_SILENT, m.Id, "voter %d has not been heard from for %v", m.Id,
				milliseconds(m.LastContactMs))
		}
	}
	for _, q := range []struct {
		limit   string
		waiting uint64
		max     int
	}{
		{"RequestsMax", s.Queues.Requests, c.RequestsMax},
		{"RequestBytesMax", s.Queues.RequestBytes, c.RequestBytesMax},
		{"PeerBytesMax", s.Queues.PeerBytes, c.PeerBytesMax},
		{"PendingMax", s.Queues.Pending, c.PendingMax},
		{"PendingBytesMax", s.Queues.PendingBytes, c.PendingBytesMax},
		{"UncommittedBytesMax", s.Queues.UncommittedBytes, c.UncommittedBytesMax},
	} {
		if nearlyFull(q.waiting, q.max) {
			add(Problem_QUEUE_NEARLY_FULL, 0, "%d of Config.%s = %d", q.waiting, q.limit, q.max)
		}
	}
	if nearlyFull(s.Queues.LogRecords, async.QueueMax) {
		add(Problem_QUEUE_NEARLY_FULL, 0, "%d log records wait: the logger is slow or blocked",
			s.Queues.LogRecords)
	}
	if nearlyFull(s.Queues.Events, async.QueueMax) {
		add(Problem_QUEUE_NEARLY_FULL, 0, "%d events wait: a handler of events is slow or blocked",
			s.Queues.Events)
	}
	return found
}

func newProblem(kind Problem_Kind, member uint64, format string, args ...any) *Problem {
	return &Problem{Kind: kind, Member: member, Detail: wireText(fmt.Sprintf(format, args...))}
}

// nearlyFull reports whether more than 3/4 of a limit are used.
func nearlyFull(waiting uint64, limit int) bool { return waiting > uint64(limit-limit/4) }

// unapplied returns the number of committed entries that the machine has not applied.
func unapplied(s *Status) uint64 { return s.CommitIndex - min(s.CommitIndex, s.AppliedIndex) }

func milliseconds(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }

// isLocal reports whether a PID belongs to an actor system.
func isLocal(system *actor.ActorSystem, pid *actor.PID) bool {
	return async.IsLocal(system, pid)
}

// randomName returns the name of a process. A reply to a process of an earlier actor system must
// not reach it.
func randomName(system *actor.ActorSystem, name string) string {
	return fmt.Sprintf("raft-%s$%d-%016x", name,
		atomic.AddUint64(&system.ProcessRegistry.SequenceID, 1), rand.Uint64())
}

// statusRetryInterval is the time after which a request for a status is repeated.
const statusRetryInterval = 2 * time.Second

// requestStatus returns the status of a member.
func requestStatus(
	ctx context.Context, system *actor.ActorSystem, member *actor.PID, closed <-chan struct{},
) (*Status, error) {
	reply, err := requestInline(ctx, system, member, &GetStatus{Details: true}, closed)
	if err != nil {
		return nil, err
	}
	status, ok := reply.(*Status)
	if !ok {
		return nil, fmt.Errorf("raft: the reply is a %T, want a Status", reply)
	}
	return status, nil
}

// requestInline sends a request that a member answers without a turn, and returns the reply. It
// repeats the request, because messages can be lost.
func requestInline(
	ctx context.Context, system *actor.ActorSystem, member *actor.PID, request any,
	closed <-chan struct{},
) (any, error) {
	replies := make(chan any, 1)
	sender, remove := newCallbackProcess(system, "status", func(reply any) {
		select {
		case replies <- reply:
		default:
		}
	})
	defer remove()
	for {
		system.Root.RequestWithCustomSender(member, request, sender)
		select {
		case reply := <-replies:
			switch m := reply.(type) {
			case *Rejected:
				return nil, m.Err()
			case *actor.DeadLetterResponse:
				return nil, rejectUndelivered(member, m.Target).Err()
			}
			return reply, nil
		case <-time.After(statusRetryInterval):
		case <-closed:
			return nil, ErrClosed
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", ErrNotApplied, ctx.Err())
		}
	}
}

// A callbackProcess is a process that calls a function with each message, on the sender's
// goroutine. It also gets Terminated from the actors that it watches.
type callbackProcess func(message any)

// newCallbackProcess registers a process. It exists until remove.
func newCallbackProcess(
	system *actor.ActorSystem, name string, f callbackProcess,
) (pid *actor.PID, remove func()) {
	pid, _ = system.ProcessRegistry.Add(f, randomName(system, name))
	return pid, func() { system.ProcessRegistry.Remove(pid) }
}

// IsDirect implements [async.DirectProcess]: the function must not block.
func (callbackProcess) IsDirect() {}

// SendUserMessage implements [actor.Process].
func (f callbackProcess) SendUserMessage(_ *actor.PID, message any) {
	f(actor.UnwrapEnvelopeMessage(message))
}

// SendSystemMessage implements [actor.Process].
func (f callbackProcess) SendSystemMessage(_ *actor.PID, message any) {
	if m, ok := message.(*actor.Terminated); ok {
		f(m)
	}
}

// Stop implements [actor.Process]. It does nothing.
func (callbackProcess) Stop(*actor.PID) {}
