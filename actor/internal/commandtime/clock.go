package commandtime

import (
	"slices"
	"sync/atomic"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const (
	// clockErrorMax is how far the leader's clock may differ from the majority's time and still be
	// used. It allows for the delay of the messages that carry the peers' clock readings.
	clockErrorMax = time.Second
	// clockSkewMax is the difference between a member's wall clock and the command time at which
	// the status starts to report CLOCK_SKEW.
	clockSkewMax = 10 * time.Second
	// slewDivisor keeps the command time from creeping ahead of the real time. The command time
	// never goes back, so the small errors of successive leaders would add up. An extrapolated time
	// therefore runs 0.05 % slow, as under NTP, and the wall clock catches up with it.
	slewDivisor = 2000
)

// A Clock computes the command time: the timestamp that a new command gets. The command time is the
// leader's wall clock, with two restrictions. First, it is no earlier than the last entry's
// timestamp plus the time elapsed since, so it neither decreases nor stands still. Second, the wall
// clock counts only if it is near the clocks of a majority, so one wrong clock has no effect.
//
// Timestamps are in nanoseconds since 1970, and monotonic times in nanoseconds since the spawn.
type Clock struct {
	*core.Member

	start time.Time // the zero of the monotonic clock
	// log is the reading taken from a log entry's timestamp. It is the lower bound of the command
	// time.
	log clockReading
	// leader is the command time in the leader's latest heartbeat.
	leader clockReading
	// peers contains the latest wall clock reading of each peer that has replied to this member.
	peers      []clockReading
	voterTimes []int64 // scratch space for trustedTime
	// idle reports how much idle time a test simulation has skipped. It is nil outside of a
	// simulation.
	idle *idle.Gate
	// skipped is the amount of skipped time for which undoSlew has already corrected the readings.
	skipped time.Duration
	// isKnown is true if offset is based on the leader's time, or on the clocks of a majority.
	isKnown bool

	// offset is the command time minus the monotonic clock. Any goroutine may read it.
	offset atomic.Int64
	// skew is this member's wall clock minus the command time. Any goroutine may read it.
	skew atomic.Int64
}

// A clockReading pairs a time that a member has reported with the local monotonic time at which the
// report arrived. time is zero if the member has reported no time.
type clockReading struct {
	member   node.ID
	time, at int64
}

// advanced extrapolates the reading to a later monotonic time.
func (r clockReading) advanced(monotonic int64) int64 {
	elapsed := monotonic - r.at
	return r.time + elapsed - elapsed/slewDivisor
}

// add shifts the reading's time, unless the reading is empty.
func (r *clockReading) add(nanoseconds int64) {
	if r.time != 0 {
		r.time += nanoseconds
	}
}

// NewClock returns the clock of a member that was spawned at start.
func NewClock(m *core.Member, start time.Time) *Clock {
	return &Clock{Member: m, start: start, idle: persystem.IdleGate(m.System)}
}

// clocks reads this member's wall clock and its monotonic clock. It is safe for concurrent use.
func (c *Clock) clocks() (wall, monotonic int64) {
	if c.Config.Clocks != nil { // a test's ticks do not follow the real time
		return c.Config.Clocks()
	}
	now := time.Now()
	return now.UnixNano() + persystem.ClockError(c.System), int64(now.Sub(c.start))
}

// undoSlew keeps the command time from falling behind when a test simulation skips idle time. A
// clock reading loses 0.05 % of its age (see slewDivisor). Heartbeats normally replace the readings
// before the loss matters, but no heartbeats are sent in skipped time. undoSlew adds the loss back.
func (c *Clock) undoSlew() {
	skipped := c.idle.Skipped()
	if skipped == c.skipped {
		return
	}
	slew := int64(skipped-c.skipped) / slewDivisor
	c.skipped = skipped
	c.log.add(slew)
	c.leader.add(slew)
	for k := range c.peers {
		c.peers[k].add(slew)
	}
}

// Now returns the timestamp that a command would get now. It also updates offset and skew, which
// other goroutines read.
func (c *Clock) Now() int64 {
	c.undoSlew()
	wall, monotonic := c.clocks()
	if last := c.Storage.Log().Time(); last > c.log.advanced(monotonic) {
		c.log = clockReading{time: last, at: monotonic}
	}
	trusted, isKnown := c.trustedTime(wall, monotonic)
	now := max(trusted, c.log.advanced(monotonic))
	c.offset.Store(now - monotonic)
	c.isKnown = isKnown
	if isKnown {
		c.skew.Store(wall - now)
	}
	return now
}

// trustedTime returns the best available estimate of the current time. isKnown is false if the
// necessary readings are missing.
//
// A follower uses its leader's time. Any other member checks its wall clock against the latest time
// that a majority of the voters has reached. If three voters show 10:00, 10:01 and 15:00, that time
// is 10:01. The member uses its own clock if it is within clockErrorMax of the majority's time, and
// otherwise the majority's time.
func (c *Clock) trustedTime(wall, monotonic int64) (trusted int64, isKnown bool) {
	read := func(r clockReading) int64 {
		if r.time == 0 {
			return wall
		}
		return r.advanced(monotonic)
	}
	if leader := c.Node.Leader(); leader != node.None && leader != c.Config.ID {
		if c.leader.member != leader {
			return 0, false
		}
		return read(c.leader), true
	}
	members := c.Node.Configuration()
	c.voterTimes = c.voterTimes[:0]
	if members.IsVoter(c.Config.ID) {
		c.voterTimes = append(c.voterTimes, wall)
	}
	for _, r := range c.peers {
		if members.IsVoter(r.member) {
			c.voterTimes = append(c.voterTimes, read(r))
		}
	}
	majority := members.VoterCount()/2 + 1
	if len(c.voterTimes) < majority {
		return 0, false
	}
	slices.Sort(c.voterTimes)
	reached := c.voterTimes[len(c.voterTimes)-majority]
	if time.Duration(wall-reached).Abs() > clockErrorMax {
		return reached, true
	}
	return wall, true
}

// Stamp sets the time in an outgoing message. A heartbeat that requests a reply (Round > 0) carries
// the command time. Heartbeat replies and vote replies carry this member's wall clock.
func (c *Clock) Stamp(m node.Message) {
	switch m := m.(type) {
	case *node.Heartbeat:
		if m.Round > 0 {
			m.Time = c.Now()
		}
	case *node.HeartbeatReply:
		m.Time, _ = c.clocks()
	case *node.RequestVoteReply:
		m.Time, _ = c.clocks()
	}
}

// OnMessage records the sender's time from a message that the node has handled.
func (c *Clock) OnMessage(m node.Message) {
	c.undoSlew()
	switch m := m.(type) {
	case *node.Heartbeat:
		if m.Round > 0 && m.From == c.Node.Leader() && m.Term == c.Node.Term() {
			_, monotonic := c.clocks()
			c.leader = clockReading{m.From, m.Time, monotonic}
			c.Now()
		}
	case *node.HeartbeatReply:
		c.recordPeer(&m.Header, m.Time)
	case *node.RequestVoteReply:
		c.recordPeer(&m.Header, m.Time)
		c.Now() // the vote may have elected this member, so refresh the time in its status
	}
}

func (c *Clock) recordPeer(h *node.Header, clock int64) {
	members := c.Node.Configuration()
	if _, isMember := members.Member(h.From); !isMember || h.Term != c.Node.Term() {
		return
	}
	c.peers = slices.DeleteFunc(c.peers, func(r clockReading) bool {
		_, isMember := members.Member(r.member)
		return r.member == h.From || !isMember
	})
	_, monotonic := c.clocks()
	c.peers = append(c.peers, clockReading{h.From, clock, monotonic})
}

// AddTo sets the command time in a status, and adds a CLOCK_SKEW problem if this member's wall
// clock is too far from the command time. It is safe for concurrent use.
func (c *Clock) AddTo(s *raftpb.Status) {
	_, monotonic := c.clocks()
	s.TimeUnixNano = monotonic + c.offset.Load()
	skew := time.Duration(c.skew.Load())
	if skew.Abs() < clockSkewMax {
		return
	}
	relation := "ahead of the time of commands (%s): correct the clock that is wrong"
	if skew < 0 {
		relation = "behind the time of commands (%s): correct the clock; if it is right, a wrong " +
			"one has moved that time, which advances from there: see \"Clock skew\" in " +
			"docs/programming/time.md"
	}
	s.Problems = append(s.Problems, core.NewProblem(raftpb.Problem_CLOCK_SKEW, 0,
		"this member's clock is %v "+relation, skew.Abs().Round(time.Second),
		time.Unix(0, s.TimeUnixNano).UTC().Format(time.RFC3339)))
}
