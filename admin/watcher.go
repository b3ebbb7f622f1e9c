package admin

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
)

const (
	// idleInterval is the time between two views while no page is open.
	idleInterval = 5 * time.Second
	// viewAgeMax is the age up to which several pages share a view.
	viewAgeMax = 900 * time.Millisecond
	// statusTimeout limits the time for which a view waits for a member.
	statusTimeout = 500 * time.Millisecond
	// historyMax is the age of the oldest sample.
	historyMax = 10 * time.Minute
	// recordsMax limits the number of log records in the history.
	recordsMax = 300
)

// A watcher requests the status of a group, and keeps what its members have last reported.
type watcher struct {
	group Group
	mu    sync.Mutex
	// Guarded by mu.

	at      time.Time // of the view
	view    *view
	members map[uint64]*member
	// ownErr and errs are the errors of the latest requests, to this process and to other members.
	ownErr  error
	errs    map[uint64]error
	leaders []leadership
	samples []sample
	records []record
	// sampleCount and recordCount include the dropped ones.
	sampleCount, recordCount int
	// commit and commitMs are the commit index in the last view, and its time.
	commit   uint64
	commitMs int64
}

// A member has the known state of a member.
type member struct {
	id uint64
	// info is the leader's view of the member. It is old if there is no leader.
	info *raft.MemberInfo
	// status is the latest one from the member itself, or nil.
	status      *raft.Status
	answeredMs  int64 // the time of status
	isAnswering bool
	// lastNumber and lastTimeMs are those of the newest event in the records.
	lastNumber uint64
	lastTimeMs int64
}

// run keeps the history until the group is closed.
func (w *watcher) run() {
	ticker := time.NewTicker(idleInterval)
	defer ticker.Stop()
	for {
		w.currentView()
		select {
		case <-ticker.C:
		case <-w.group.Done():
			return
		}
	}
}

// lastLevel returns the level of the latest view.
func (w *watcher) lastLevel() verdict.Level {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.view == nil {
		return ""
	}
	return w.view.Verdict.Level
}

// currentView returns a view that is at most a second old.
func (w *watcher) currentView() *view {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.at) < viewAgeMax {
		return w.view
	}
	own, answers := w.requestStatuses()
	w.at = time.Now()
	w.view = w.update(w.at, own, answers)
	return w.view
}

// requestStatuses asks all members at the same time. It returns the status of the member in this
// process, or nil, and those of all that answer. The caller holds mu.
func (w *watcher) requestStatuses() (own *raft.Status, answers map[uint64]*raft.Status) {
	ctx, cancel := context.WithTimeout(context.Background(), statusTimeout)
	defer cancel()
	own, err := w.group.Status(ctx)
	w.ownErr, w.errs = err, map[uint64]error{}
	if err != nil {
		return nil, nil
	}
	ids := map[uint64]bool{}
	for id := range w.members {
		ids[id] = true
	}
	for _, m := range own.Members {
		ids[m.Id] = true
	}
	delete(ids, own.Id)
	answers = map[uint64]*raft.Status{own.Id: own}
	var mu sync.Mutex
	var all sync.WaitGroup
	for id := range ids {
		all.Go(func() {
			s, err := w.group.MemberStatus(ctx, id)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				w.errs[id] = err
				return
			}
			answers[id] = s
		})
	}
	all.Wait()
	return own, answers
}

// update adds the answers to the known state, and returns the new view. The caller holds mu.
func (w *watcher) update(now time.Time, own *raft.Status, answers map[uint64]*raft.Status) *view {
	g := verdict.NewGroup(own, answers)
	g.Errors = w.errs
	result := verdict.Disconnected(isClosed(w.group.Done()), w.ownErr)
	if own != nil {
		result = g.Verdict()
	}
	best, leader := g.Best, g.Leader
	w.updateMembers(now, best, leader != nil, g.Answers)
	members := slices.SortedFunc(maps.Values(w.members), func(a, b *member) int {
		return cmp.Compare(a.id, b.id)
	})
	w.updateHistory(now, best, leader)
	v := &view{
		Group: w.group.Name(), TimeUnixMs: now.UnixMilli(), Leader: leader.GetId(),
		Members: []memberView{}, Leaders: append([]leadership{}, w.leaders...), Verdict: result,
	}
	if w.group.PID().GetId() == raft.Name(v.Group, raft.ID(own.GetId())) {
		v.Self = own.GetId()
	}
	for _, m := range members {
		v.Members = append(v.Members, memberView{
			ID: m.id, IsAnswering: m.isAnswering, AnsweredUnixMs: m.answeredMs,
			LeaderView: encode(m.info), Status: encode(m.status),
		})
	}
	return v
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// updateMembers replaces the members by those of the best status, and keeps their known state.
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
