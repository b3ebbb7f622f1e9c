package client

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A memberTable lists the members that a client knows, and the last report of each. It sends the
// status requests for the worker, which looks for the leader, and for the streams of applied
// commands, which check the health of their member. It has no timer and no goroutine, so an idle
// client costs nothing. It is safe for concurrent use.
//
// The table is an [actor.Process], and the sender of these requests. A rejection does not name its
// member, so the RequestId of the sender's PID identifies the row to which a reply belongs.
type memberTable struct {
	system *actor.ActorSystem
	id     string
	// worker gets the statuses for which it has asked.
	worker *clientWorker
	*discoveries

	mu sync.Mutex
	// Guarded by mu.

	rows   []*memberRow
	lastID uint32
}

var _ async.DirectProcess = (*memberTable)(nil)

// A memberRow records the status requests to one member, and its last reply. The table's mutex
// guards its fields.
type memberRow struct {
	id     uint32
	member *actor.PID

	report              memberReport
	askedAt, answeredAt time.Time
	// answered is closed at the next reply. It is nil unless a request is open. openedAt is the
	// time of the oldest open request.
	answered chan struct{}
	openedAt time.Time
	// owedToWorker counts the worker's requests without a reply.
	owedToWorker int
}

// A memberReport is what a client keeps of a status. The zero value stands for no status.
type memberReport struct {
	grade      grade
	firstIndex node.Index
	// noLeader is the detail of the problem NO_LEADER, or empty.
	noLeader string
	// servedTerm is the member's term if it knows a leader and neither its disk nor its state machine
	// hangs. Otherwise it is zero.
	servedTerm uint64
}

// reportOf summarizes a status. s is nil if the member has rejected the request.
func reportOf(s *raftpb.Status) memberReport {
	r := memberReport{grade: gradeOf(s), firstIndex: node.Index(s.GetFirstIndex())}
	if s.GetLeader() != 0 && raftstatus.IsLive(s) &&
		!raftstatus.Has(s, raftpb.Problem_STORAGE_STALLED, raftpb.Problem_MACHINE_STALLED) {
		r.servedTerm = s.Term
	}
	for _, p := range s.GetProblems() {
		if p.Kind == raftpb.Problem_NO_LEADER {
			r.noLeader = p.Detail
		}
	}
	return r
}

// A grade rates how well a member can serve reads and streams. Higher is better.
type grade int

const (
	gradeNotReady grade = iota
	gradeUnfit
	gradeFit
)

const (
	// reportFreshness is the time for which streams share a report, instead of asking again.
	reportFreshness = 100 * time.Millisecond
	// rowLife is how long the table keeps the row of a member that is no longer among the known
	// voters, counted from the last request to it. A stream may still use a voter that has become a
	// learner.
	rowLife = time.Minute
)

// gradeOf rates a status. s is nil if the member has rejected the request.
func gradeOf(s *raftpb.Status) grade {
	switch {
	case s == nil || !raftstatus.IsReady(s):
		return gradeNotReady
	case s.UnfitReason != "":
		return gradeUnfit
	}
	return gradeFit
}

func newMemberTable(c *Client, found *discoveries) *memberTable {
	found.init(c.members)
	t := &memberTable{
		system: c.system, id: async.RandomName(c.system, "status"), worker: c.worker,
		discoveries: found,
	}
	c.system.ProcessRegistry.Add(t, t.id)
	return t
}

// close removes the process.
func (t *memberTable) close() { t.system.ProcessRegistry.Remove(t.system.NewLocalPID(t.id)) }

func (t *memberTable) setMembers(known []*actor.PID) {
	t.setKnown(known)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows = slices.DeleteFunc(t.rows, func(r *memberRow) bool {
		return time.Since(r.askedAt) > rowLife && !slices.ContainsFunc(known, r.member.Equal)
	})
}

// poll asks a member for its status, which the worker gets as a message.
func (t *memberTable) poll(member *actor.PID) { t.ask(member, true) }

// check returns a fresh report of a member, or the zero report if the member does not reply in
// time.
func (t *memberTable) check(ctx context.Context, member *actor.PID) memberReport {
	if r := t.row(member); time.Since(r.answeredAt) < reportFreshness {
		return r.report
	}
	ctx, cancel := context.WithTimeout(ctx, memberCheckInterval)
	defer cancel()
	select {
	case <-t.ask(member, false):
		return t.row(member).report
	case <-ctx.Done():
		return memberReport{}
	}
}

// isUnwell reports whether a member has answered the last request, and is not fit. Silence proves
// nothing: the reply may wait behind a large answer on a narrow link.
func (t *memberTable) isUnwell(member *actor.PID) bool {
	r := t.row(member)
	return r.member != nil && r.answered == nil && r.report.grade != gradeFit
}

// isMissing reports whether a member has rejected the last request, or has long been silent.
func (t *memberTable) isMissing(member *actor.PID) bool {
	r := t.row(member)
	return !r.answeredAt.IsZero() && r.report == memberReport{} ||
		r.answered != nil && time.Since(r.openedAt) > memberCheckInterval
}

// serves reports whether a member answers, and either leads the given term or forwards commands to
// that term's leader.
func (t *memberTable) serves(member *actor.PID, term uint64) bool {
	return t.row(member).report.servedTerm == term && !t.isMissing(member)
}

// row returns a copy of a member's row, which is empty if the client has not asked the member.
func (t *memberTable) row(member *actor.PID) memberRow {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.find(member); r != nil {
		return *r
	}
	return memberRow{}
}

// find returns the row of a member, or nil. The caller holds mu.
func (t *memberTable) find(member *actor.PID) *memberRow {
	for _, r := range t.rows {
		if r.member.Equal(member) {
			return r
		}
	}
	return nil
}

// ask sends a request for a member's status, even if an earlier request is open, because messages
// can be lost. It returns a channel that is closed at the next reply.
func (t *memberTable) ask(member *actor.PID, isForWorker bool) <-chan struct{} {
	t.mu.Lock()
	r := t.find(member)
	if r == nil {
		t.lastID++
		r = &memberRow{id: t.lastID, member: member}
		t.rows = append(t.rows, r)
	}
	if r.answered == nil {
		r.answered, r.openedAt = make(chan struct{}), time.Now()
	}
	if isForWorker {
		r.owedToWorker++
	}
	r.askedAt = time.Now()
	answered := r.answered
	t.mu.Unlock() // the reply may come on this goroutine

	sender := &actor.PID{Address: t.system.Address(), Id: t.id, RequestId: r.id}
	request := &actor.MessageEnvelope{Message: &raftpb.GetStatus{}, Sender: sender}
	if !async.Post(t.system, member, request) {
		t.SendUserMessage(sender, nil)
	}
	return answered
}

// SendUserMessage records a reply. Any reply other than a status means that the member is not
// there.
func (t *memberTable) SendUserMessage(sender *actor.PID, reply any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := slices.IndexFunc(t.rows, func(r *memberRow) bool { return r.id == sender.GetRequestId() })
	if k < 0 {
		return
	}
	r := t.rows[k]
	s, _ := actor.UnwrapEnvelopeMessage(reply).(*raftpb.Status)
	r.report, r.answeredAt = reportOf(s), time.Now()
	if r.answered != nil {
		close(r.answered)
		r.answered = nil
	}
	if r.owedToWorker > 0 && s != nil {
		t.worker.post(s)
	}
	r.owedToWorker = max(r.owedToWorker-1, 0)
}

// IsDirect implements [async.DirectProcess].
func (*memberTable) IsDirect() {}

// SendSystemMessage does nothing: the table watches no actor.
func (*memberTable) SendSystemMessage(*actor.PID, any) {}

// Stop does nothing: the client removes the process.
func (*memberTable) Stop(*actor.PID) {}
