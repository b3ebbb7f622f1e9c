package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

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

// A view is a group at one time.
type view struct {
	Group      string          `json:"group"`
	TimeUnixMs int64           `json:"time_unix_ms"`
	Verdict    verdict.Verdict `json:"verdict"`
	Leader     uint64          `json:"leader"` // 0: none
	Self       uint64          `json:"self"`   // the member in this process, or 0
	Members    []memberView    `json:"members"`
	Leaders    []leadership    `json:"leaders"`
}

type memberView struct {
	ID             uint64          `json:"id"`
	IsAnswering    bool            `json:"is_answering"`
	AnsweredUnixMs int64           `json:"answered_unix_ms"` // 0: never
	LeaderView     json.RawMessage `json:"leader_view"`      // a MemberInfo
	Status         json.RawMessage `json:"status"`           // a Status, without members and events
}

// A leadership is the time of a leader. It ends with the next one.
type leadership struct {
	Leader      uint64 `json:"leader"` // 0: none
	Term        uint64 `json:"term"`   // 0: none
	SinceUnixMs int64  `json:"since_unix_ms"`
}

// A sample is a point in the charts. The latencies are those of the leader, or null.
type sample struct {
	TimeUnixMs       int64         `json:"time_unix_ms"`
	CommitsPerSecond float64       `json:"commits_per_second"`
	Proposals        *raft.Latency `json:"proposals"`
	Syncs            *raft.Latency `json:"syncs"`
}

// A record is a log record of a member.
type record struct {
	Member     uint64 `json:"member"`
	TimeUnixMs int64  `json:"time_unix_ms"`
	Level      string `json:"level"`
	Text       string `json:"text"`
}

// A cursor is the number of samples and records that a page has.
type cursor struct{ samples, records int }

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

// since returns the samples and records after a cursor, and moves it.
func (w *watcher) since(c *cursor) ([]sample, []record) {
	w.mu.Lock()
	defer w.mu.Unlock()
	samples := w.samples[max(0, len(w.samples)-(w.sampleCount-c.samples)):]
	records := w.records[max(0, len(w.records)-(w.recordCount-c.records)):]
	*c = cursor{w.sampleCount, w.recordCount}
	return append([]sample{}, samples...), slices.Clone(records) // an empty list in JSON, not null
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
			if s, err := w.group.MemberStatus(ctx, id); err == nil {
				mu.Lock()
				answers[id] = s
				mu.Unlock()
			}
		})
	}
	all.Wait()
	return own, answers
}

// update adds the answers to the known state, and returns the new view. The caller holds mu.
func (w *watcher) update(now time.Time, own *raft.Status, answers map[uint64]*raft.Status) *view {
	g, result := verdict.NewGroup(own, answers), verdict.Disconnected(isClosed(w.group.Done()))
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

func (w *watcher) addRecords(m *member, events []*raft.Event) {
	for _, e := range events {
		// The numbers begin again with each start of the member.
		if e.Number <= m.lastNumber && e.TimeUnixMs <= m.lastTimeMs {
			continue
		}
		m.lastNumber, m.lastTimeMs = e.Number, e.TimeUnixMs
		w.records = append(w.records, record{m.id, e.TimeUnixMs, e.Level, e.Text})
		w.recordCount++
	}
	w.records = w.records[max(0, len(w.records)-recordsMax):]
}

// updateHistory adds the leader and a sample, and drops old ones. The caller holds mu.
func (w *watcher) updateHistory(now time.Time, best, leader *raft.Status) {
	if best == nil {
		return
	}
	nowMs, oldestMs := now.UnixMilli(), now.Add(-historyMax).UnixMilli()
	// A term has one leader at most. Term 0 stands for none.
	if n := len(w.leaders); n == 0 || w.leaders[n-1].Term != leader.GetTerm() {
		since := cmp.Or(leader.GetLeaderSinceUnixMs(), nowMs)
		w.leaders = append(w.leaders, leadership{leader.GetId(), leader.GetTerm(), since})
	}
	for len(w.leaders) > 1 && w.leaders[1].SinceUnixMs < oldestMs {
		w.leaders = w.leaders[1:]
	}

	if w.commitMs > 0 {
		s := sample{TimeUnixMs: nowMs, Syncs: leader.GetSyncLatency()}
		if best.CommitIndex > w.commit {
			seconds := float64(nowMs-w.commitMs) / 1000
			s.CommitsPerSecond = float64(best.CommitIndex-w.commit) / seconds
			s.Proposals = leader.GetProposalLatency()
		}
		w.samples = append(w.samples, s)
		w.sampleCount++
	}
	w.commit, w.commitMs = max(w.commit, best.CommitIndex), nowMs
	for len(w.samples) > 0 && w.samples[0].TimeUnixMs < oldestMs {
		w.samples = w.samples[1:]
	}
}

// encode returns a message as JSON, with the names of its definition.
func encode(m proto.Message) json.RawMessage {
	if !m.ProtoReflect().IsValid() {
		return nil
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}.Marshal(m)
	if err != nil {
		return nil // invalid UTF-8
	}
	return text
}
