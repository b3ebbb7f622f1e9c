package routing

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Table lists the members that a client knows, with the last reply of each. Several clients may
// share it. It has no timer and no goroutine, and is safe for concurrent use. Callers must not
// modify the slices that they pass or receive.
type Table struct {
	system *actor.ActorSystem
	given  []*actor.PID
	// group is the group ID that the given members report, or zero. After a recovery, a discovered
	// address may belong to a different group, which the ID reveals.
	group atomic.Uint64
	// durable is the last group ID that a member with a disk has reported, and deleted is the last
	// one that a process has reported as deleted (replacement.go).
	durable, deleted atomic.Uint64
	hasFirstLeft     atomic.Bool
	// isIndirect is true if the client knows the group only by aliases (alias.go).
	isIndirect atomic.Bool

	mu sync.Mutex
	// Guarded by mu.

	// known lists the given members, followed by the voters that the client has discovered. sources
	// also lists the voters that must not get requests because of their older version.
	known, sources []*actor.PID
	rows           []*row
	lastRowID      uint32
}

// A row records the status requests to one member, and its last reply.
type row struct {
	id     uint32
	member *actor.PID

	identity            identity
	report              report
	askedAt, answeredAt time.Time
	// isReplacement is true if the last reply came from an empty replacement of the group.
	isReplacement bool
	// answered is closed at the next reply. It is nil unless a request is open. openedAt is the
	// time of the oldest open request.
	answered chan struct{}
	openedAt time.Time
}

const (
	// rowLife is how long the table keeps the row of a member that is no longer known, counted from
	// the last request to it. A stream may still use a voter that has become a learner.
	rowLife = time.Minute
	// leaderlessAgeMax is the maximum age of a report that [Table.Leaderless] returns. A client
	// without a leader asks for a new report every second.
	leaderlessAgeMax = 3 * time.Second
)

// NewTable returns a table of the given members.
func NewTable(system *actor.ActorSystem, given []*actor.PID) *Table {
	return &Table{system: system, given: given, known: given, sources: given}
}

// Group returns the group's ID, or zero if it is unknown.
func (t *Table) Group() uint64 { return t.group.Load() }

// HasFirstLeft reports whether the group once had a member at the first given address, and has none
// there now. That host may be gone, so asking it may cost a timeout.
func (t *Table) HasFirstLeft() bool { return t.hasFirstLeft.Load() }

// Members returns the members that may get requests: the given members, followed by the voters that
// the client has discovered and, if it is indirect, confirmed.
func (t *Table) Members() []*actor.PID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.usable(t.known)
}

// Sources is like Members, but returns the members that may serve a stream of applied commands.
func (t *Table) Sources() []*actor.PID {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.usable(t.sources)
}

// HasLocalMember reports whether any of the members runs in the client's actor system.
func (t *Table) HasLocalMember() bool { return slices.ContainsFunc(t.Members(), t.isRunningHere) }

// Leaderless returns a member that has recently reported that it has no leader, with the detail of
// that problem. It returns nil if there is none.
func (t *Table) Leaderless() (member *actor.PID, problem string) {
	for _, member := range t.Members() {
		r := t.rowOf(member)
		if r.report.noLeader != "" && time.Since(r.answeredAt) < leaderlessAgeMax {
			return member, r.report.noLeader
		}
	}
	return nil, ""
}

// setMembers replaces the discovered members and the sources by the voters in a status.
func (t *Table) setMembers(s *raftpb.Status) {
	known := t.withVoters(s)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.known, t.sources = known, known
	t.rows = slices.DeleteFunc(t.rows, func(r *row) bool {
		return time.Since(r.askedAt) > rowLife && !slices.ContainsFunc(known, r.member.Equal)
	})
}

// setSources is like setMembers, but changes only the sources.
func (t *Table) setSources(s *raftpb.Status) {
	sources := t.withVoters(s)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.sources = sources
}

// withVoters returns the given members, followed by the other voters in a status.
func (t *Table) withVoters(s *raftpb.Status) []*actor.PID {
	return append(slices.Clip(t.given), slices.DeleteFunc(t.votersOf(s), t.isGiven)...)
}

// votersOf returns the voters in a status that this actor system can address.
func (t *Table) votersOf(s *raftpb.Status) []*actor.PID { return t.membersOf(s, true) }

func (t *Table) membersOf(s *raftpb.Status, areVoters bool) (members []*actor.PID) {
	for _, m := range s.Members {
		member := actor.NewPID(m.Address, actorname.MemberName(s.Group, node.ID(m.Id)))
		if _, exists := t.system.ProcessRegistry.GetLocal(member.Id); exists {
			member.Address = t.system.Address()
		} else if _, exists := t.system.ProcessRegistry.Get(member); m.Address == "" || !exists {
			continue // this actor system cannot reach the address
		}
		if m.Voter == areVoters {
			members = append(members, member)
		}
	}
	return members
}

func (t *Table) isGiven(member *actor.PID) bool {
	return slices.ContainsFunc(t.given, member.Equal)
}

func (t *Table) isLocal(member *actor.PID) bool { return delivery.IsLocal(t.system, member) }

func (t *Table) isRunningHere(member *actor.PID) bool {
	_, exists := t.system.ProcessRegistry.GetLocal(member.Id)
	return exists && t.isLocal(member)
}

// recordRequest records that a member is asked for its status. It returns the ID of the member's
// row, and a channel that is closed at the next reply.
func (t *Table) recordRequest(member *actor.PID) (rowID uint32, answered <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.find(member)
	if r == nil {
		t.lastRowID++
		r = &row{id: t.lastRowID, member: member}
		t.rows = append(t.rows, r)
	}
	if r.answered == nil {
		r.answered, r.openedAt = make(chan struct{}), time.Now()
	}
	r.askedAt = time.Now()
	return r.id, r.answered
}

// recordReply records a status, which is nil if the member has rejected the request. It returns the
// member that was asked, or nil if the row no longer exists.
func (t *Table) recordReply(rowID uint32, s *raftpb.Status) (asked *actor.PID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := slices.IndexFunc(t.rows, func(r *row) bool { return r.id == rowID })
	if k < 0 {
		return nil
	}
	r := t.rows[k]
	r.report, r.answeredAt = reportOf(s), time.Now()
	r.isReplacement = s != nil && !t.isLocal(r.member) && t.IsEmptyReplacement(s)
	if s != nil {
		t.recordIdentity(r, s)
	}
	if r.answered != nil {
		close(r.answered)
		r.answered = nil
	}
	return r.member
}

// rowOf returns a copy of a member's row, which is empty if the client has not asked the member.
func (t *Table) rowOf(member *actor.PID) row {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.find(member); r != nil {
		return *r
	}
	return row{}
}

// find returns the row of a member, or nil. The caller holds mu.
func (t *Table) find(member *actor.PID) *row {
	for _, r := range t.rows {
		if r.member.Equal(member) {
			return r
		}
	}
	return nil
}

// hasAnswered reports whether the member has answered the last request.
func (r row) hasAnswered() bool { return r.member != nil && r.answered == nil }

// isMissing reports whether the member has rejected the last request, or has long been silent.
func (r row) isMissing() bool {
	return !r.answeredAt.IsZero() && r.report == report{} ||
		r.answered != nil && time.Since(r.openedAt) > CheckInterval
}

// serves reports whether the member answers, and either leads in a term or forwards commands to
// that term's leader.
func (r row) serves(term uint64) bool { return r.report.servedTerm == term && !r.isMissing() }

// IsSameMember reports whether two PIDs lead to one member by the same address. The ID 0 matches
// any member at its address.
func IsSameMember(a, b *actor.PID) bool {
	anyMember := actorname.MemberName(actorname.GroupOf(a), 0)
	return a.GetAddress() == b.GetAddress() &&
		(a.GetId() == b.GetId() || a.GetId() == anyMember || b.GetId() == anyMember)
}
