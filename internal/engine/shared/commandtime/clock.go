package commandtime

import (
	"slices"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const (
	// clockErrorMax is how far a leader's clock may be from those of a majority, and still be used.
	// It covers the delay of their messages.
	clockErrorMax = time.Second
	// clockSkewMax is the distance between a member's clock and the time of commands from which on
	// that is a problem.
	clockSkewMax = 10 * time.Second
	// slewDivisor slows a time that is ahead of the clock by 0.05 %, as NTP would. Otherwise the
	// small errors of all leaders would add up.
	slewDivisor = 2000
)

// Clock decides which time a command gets. That is the leader's clock, with two limits. It is
// no earlier than the last entry plus the time since then, so it neither decreases nor stands
// still. And it is near the clocks of a majority, so one wrong clock cannot move it.
//
// All times are in nanoseconds since 1970.
type Clock struct {
	*core.Member

	start time.Time // the zero of the monotonic clock
	// log has the time of an entry, and leader that of the last heartbeat.
	log, leader clockReading
	// peers have the clocks of the other members, as far as they have replied to this one.
	peers []clockReading
	votes []int64 // reused
	// idle is nil outside of a simulation. The readings have made up for its time up to skipped.
	idle    *idle.Gate
	skipped time.Duration
	// isKnown reports whether offset has the time of the leader or of a majority.
	isKnown bool

	// offset is the time of commands minus the monotonic clock, and skew is this member's clock
	// minus the time of commands. Any goroutine reads them.
	offset, skew atomic.Int64
}

// A clockReading is the time of a member at a time of the monotonic clock. Older releases send
// none: then time is zero.
type clockReading struct {
	member   node.ID
	time, at int64
}

// advanced returns the time at a later time of the monotonic clock.
func (r clockReading) advanced(monotonic int64) int64 {
	elapsed := monotonic - r.at
	return r.time + elapsed - elapsed/slewDivisor
}

// add corrects a reading that has a time.
func (r *clockReading) add(nanoseconds int64) {
	if r.time != 0 {
		r.time += nanoseconds
	}
}

// NewClock returns the clock of a member that was spawned at start.
func NewClock(m *core.Member, start time.Time) *Clock {
	return &Clock{Member: m, start: start, idle: persystem.IdleGate(m.System)}
}

// clocks returns this member's clock and the monotonic one. It is safe for concurrent use.
func (t *Clock) clocks() (wall, monotonic int64) {
	if t.Config.Clocks != nil { // a test's ticks do not follow the real time
		return t.Config.Clocks()
	}
	now := time.Now()
	return now.UnixNano() + persystem.ClockError(t.System), int64(now.Sub(t.start))
}

// undoSlew keeps the readings from falling behind in the time that a simulation has skipped, which
// has had no heartbeats to renew them.
func (t *Clock) undoSlew() {
	skipped := t.idle.Skipped()
	if skipped == t.skipped {
		return
	}
	slew := int64(skipped-t.skipped) / slewDivisor
	t.skipped = skipped
	t.log.add(slew)
	t.leader.add(slew)
	for k := range t.peers {
		t.peers[k].add(slew)
	}
}

// Now returns the time that a command would get, and publishes it.
func (t *Clock) Now() int64 {
	t.undoSlew()
	wall, monotonic := t.clocks()
	if last := t.Storage.Log().Time(); last > t.log.advanced(monotonic) {
		t.log = clockReading{time: last, at: monotonic}
	}
	trusted, isKnown := t.trustedTime(wall, monotonic)
	now := max(trusted, t.log.advanced(monotonic))
	t.offset.Store(now - monotonic)
	t.isKnown = isKnown
	if isKnown {
		t.skew.Store(wall - now)
	}
	return now
}

// trustedTime returns the leader's time on a follower. Otherwise it returns this member's clock, or
// the latest time that the clocks of a majority have reached if that is far from it.
func (t *Clock) trustedTime(wall, monotonic int64) (trusted int64, isKnown bool) {
	read := func(r clockReading) int64 {
		if r.time == 0 {
			return wall
		}
		return r.advanced(monotonic)
	}
	if leader := t.Node.Leader(); leader != node.None && leader != t.Config.ID {
		if t.leader.member != leader {
			return 0, false
		}
		return read(t.leader), true
	}
	members := t.Node.Configuration()
	t.votes = t.votes[:0]
	if members.IsVoter(t.Config.ID) {
		t.votes = append(t.votes, wall)
	}
	for _, r := range t.peers {
		if members.IsVoter(r.member) {
			t.votes = append(t.votes, read(r))
		}
	}
	majority := members.VoterCount()/2 + 1
	if len(t.votes) < majority {
		return 0, false
	}
	slices.Sort(t.votes)
	reached := t.votes[len(t.votes)-majority]
	if time.Duration(wall-reached).Abs() > clockErrorMax {
		return reached, true
	}
	return wall, true
}

// Stamp puts the time into a message for another member, if that has a field for it.
func (t *Clock) Stamp(m node.Message) {
	switch m := m.(type) {
	case *node.Heartbeat:
		if m.Round > 0 {
			m.Time = t.Now()
		}
	case *node.HeartbeatReply:
		m.Time, _ = t.clocks()
	case *node.RequestVoteReply:
		m.Time, _ = t.clocks()
	}
}

// OnMessage records the time in a message that the node has handled.
func (t *Clock) OnMessage(m node.Message) {
	t.undoSlew()
	switch m := m.(type) {
	case *node.Heartbeat:
		if m.Round > 0 && m.From == t.Node.Leader() && m.Term == t.Node.Term() {
			_, monotonic := t.clocks()
			t.leader = clockReading{m.From, m.Time, monotonic}
			t.Now()
		}
	case *node.HeartbeatReply:
		t.recordPeer(&m.Header, m.Time)
	case *node.RequestVoteReply:
		t.recordPeer(&m.Header, m.Time)
		t.Now() // for the status of a new leader
	}
}

func (t *Clock) recordPeer(h *node.Header, clock int64) {
	members := t.Node.Configuration()
	if _, isMember := members.Member(h.From); !isMember || h.Term != t.Node.Term() {
		return
	}
	t.peers = slices.DeleteFunc(t.peers, func(r clockReading) bool {
		_, isMember := members.Member(r.member)
		return r.member == h.From || !isMember
	})
	_, monotonic := t.clocks()
	t.peers = append(t.peers, clockReading{h.From, clock, monotonic})
}

// AddTo adds the time and its problem to a status. It is safe for concurrent use.
func (t *Clock) AddTo(s *raftpb.Status) {
	_, monotonic := t.clocks()
	s.TimeUnixNano = monotonic + t.offset.Load()
	skew := time.Duration(t.skew.Load())
	if skew.Abs() < clockSkewMax {
		return
	}
	relation := "ahead of the time of commands (%s): correct the clock that is wrong"
	if skew < 0 {
		relation = "behind the time of commands (%s): correct the clock; if it is right, a wrong " +
			"one has moved that time, which advances from there"
	}
	s.Problems = append(s.Problems, core.NewProblem(raftpb.Problem_CLOCK_SKEW, 0,
		"this member's clock is %v "+relation, skew.Abs().Round(time.Second),
		time.Unix(0, s.TimeUnixNano).UTC().Format(time.RFC3339)))
}
