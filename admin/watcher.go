package admin

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	local "example.com/raftactor/internal/member"
	"example.com/raftactor/internal/platform/locks"
)

const (
	// viewAgeMax is how long a group's view is cached, so that several open pages share it.
	viewAgeMax = 900 * time.Millisecond
	// statusTimeout limits the time for which a view waits for a member.
	statusTimeout = 500 * time.Millisecond
	// historyMax is the age of the oldest sample.
	historyMax = 10 * time.Minute
	// recordsMax limits the number of log records in the history.
	recordsMax = 300
)

// A watcher requests the status of a group for its page, and keeps what its members have last
// reported.
type watcher struct {
	group Group
	// followed is the same member as group, if SystemHandler has found it in an actor system. It is
	// nil for a group that was passed to Handler.
	followed *local.Member

	mu locks.Mutex
	// Guarded by mu.

	at      time.Time // when view was computed
	view    redactable[*view]
	members map[uint64]*member
	leaders []leadership
	samples []sample
	records []record
	// sampleCount and recordCount count all samples and records so far, including the dropped ones.
	sampleCount, recordCount int
	// commit and commitMs are the commit index in the last view, and its time.
	commit   uint64
	commitMs int64
}

// A member contains what the watcher knows about one member.
type member struct {
	id uint64
	// info is the leader's view of the member. It is stale if there is no leader.
	info *raft.MemberInfo
	// status is the latest status from the member itself, or nil.
	status      *raft.Status
	answeredMs  int64 // the time of status
	isAnswering bool
	// lastEvent is the newest event in the records, or nil.
	lastEvent *raft.Event
}

// isGone reports whether a group that the handler follows was closed or deleted.
func (w *watcher) isGone() bool { return w.followed != nil && w.followed.IsGone() }

// currentView returns a view that is at most a second old.
func (w *watcher) currentView() redactable[*view] {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.at) < viewAgeMax {
		return w.view
	}
	ctx, cancel := context.WithTimeout(context.Background(), statusTimeout)
	defer cancel()
	all := requestStatuses(ctx, w.group, new(group.Silence))
	w.at = time.Now()
	w.view = w.update(w.at, all)
	return w.view
}

// update adds the statuses to the known state, and returns the new view. The caller holds mu.
func (w *watcher) update(now time.Time, all statuses) redactable[*view] {
	w.addLeaders(all.Own.GetEvents())
	best, leader, result := all.Best, all.Leader, all.verdict(w.group)
	redactedResult := all.redacted().verdict(w.group)
	afterRemoval := map[uint64]tally{}
	for _, m := range best.GetMembers() { // before updateMembers, which clears this list
		rest := all.AfterRemoval(m.Id)
		afterRemoval[m.Id] = tally{rest.Voters, rest.Storing, rest.Spare()}
	}
	w.updateMembers(now, best, leader != nil, all.Answers)
	members := slices.SortedFunc(maps.Values(w.members), func(a, b *member) int {
		return cmp.Compare(a.id, b.id)
	})
	w.updateHistory(now, best, leader)
	v := &view{
		Group: w.group.Name(), TimeUnixMs: now.UnixMilli(), Leader: leader.GetId(),
		Members: []memberView{}, Leaders: append([]leadership{}, w.leaders...), Verdict: result,
		Self: all.self(w.group),
	}
	redacted := *v
	redacted.Verdict = redactedResult
	for _, m := range members {
		shown := memberView{
			ID: m.id, IsAnswering: m.isAnswering, AnsweredUnixMs: m.answeredMs,
			LeaderView: encode(m.info), Status: encode(m.status),
			CauseOfSilence: all.CauseOfSilence(m.id), AfterRemoval: afterRemoval[m.id],
		}
		v.Members = append(v.Members, shown)
		shown.Status, shown.CauseOfSilence = encode(redactStatus(m.status)), ""
		redacted.Members = append(redacted.Members, shown)
	}
	return redactable[*view]{v, &redacted}
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// updateMembers replaces the members with those that best lists, and keeps what is known about
// each. best is the leader's status, or else the status with the newest membership.
func (w *watcher) updateMembers(
	now time.Time, best *raft.Status, isLeader bool, answers map[uint64]*raft.Status,
) {
	known := w.members
	if best != nil {
		w.members = map[uint64]*member{}
	}
	for _, info := range best.GetMembers() {
		m := known[info.Id]
		if m == nil {
			m = &member{id: info.Id}
		}
		if isLeader || m.info == nil {
			m.info = info
		}
		w.members[info.Id] = m
	}
	for id, m := range w.members {
		s := answers[id]
		if m.isAnswering = s != nil; m.isAnswering {
			w.addRecords(m, s.Events)
			s.Events, s.Members = nil, nil
			m.status, m.answeredMs = s, now.UnixMilli()
		}
	}
}
