package raft

import (
	"testing"
	"time"
)

const fiftyYears = 50 * 365 * 24 * time.Hour

// A timedGroup has members whose clocks are wrong by their errors.
type timedGroup struct {
	*fixture
	errors map[ID]time.Duration
	last   time.Duration // the time of the newest command
}

func newTimedGroup(t *testing.T, errors map[ID]time.Duration, ids ...ID) *timedGroup {
	g := &timedGroup{fixture: newFixture(t, ids...), errors: errors}
	g.clock.Advance(24 * time.Hour)
	g.configure = func(c *Config) {
		c.wallClock = func() int64 { return int64(g.clock.Now() + g.errors[c.ID]) }
	}
	for _, id := range ids {
		g.start(id)
	}
	return g
}

func (g *timedGroup) start(id ID) {
	g.spawn(id, &journal{onApply: func(c Command) error {
		g.last = time.Duration(c.Time.UnixNano())
		return nil
	}})
}

// expectTime checks the time of a new command, and that in each status.
func (g *timedGroup) expectTime(leader ID, want time.Duration) {
	g.Helper()
	g.apply(leader, "a")
	if (g.last - want).Abs() > 4*step {
		g.Fatalf("got a command of time %v, want %v", g.last, want)
	}
	for _, id := range g.others(0) {
		if got := time.Duration(g.status(id).TimeUnixNano); (got - want).Abs() > 4*step {
			g.Fatalf("member %d: got the time %v in the status, want %v", id, got, want)
		}
	}
}

func TestOneWrongClockDoesNotMoveTheTime(t *testing.T) {
	for name, wrong := range map[string]time.Duration{"ahead": fiftyYears, "behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			g := newTimedGroup(t, map[ID]time.Duration{1: wrong}, 1, 2, 3)
			for _, next := range []ID{2, 1, 3, 1} {
				if leader := g.elect(); leader != next {
					done[*LeadershipTransferred](g.fixture, leader,
						&TransferLeadership{Target: uint64(next)})
				}
				g.pass(20)
				g.expectTime(next, g.clock.Now())
				g.expectProblem(1, Problem_CLOCK_SKEW, name)
			}
			clear(g.errors)
			g.pass(5)
			g.expectNoProblem(Problem_CLOCK_SKEW)
		})
	}
}

func TestTheTimeAdvancesAfterAJump(t *testing.T) {
	g := newTimedGroup(t, map[ID]time.Duration{1: fiftyYears}, 1)
	g.expectTime(g.elect(), g.clock.Now()+fiftyYears)
	clear(g.errors)
	g.pass(200)
	g.expectTime(1, g.last+200*step)
	g.stop(1)
	g.start(1)
	g.pass(200)
	g.expectTime(1, g.last+200*step)
	g.expectProblem(1, Problem_CLOCK_SKEW, "behind the time of commands (2019-")
}

func TestAWrongClockWithoutACommandLeavesNoTrace(t *testing.T) {
	g := newTimedGroup(t, map[ID]time.Duration{}, 1)
	g.elect()
	g.errors[1] = fiftyYears
	g.pass(5)
	clear(g.errors)
	g.expectTime(1, g.clock.Now())
}

func TestTheClockOfALeaderThatLeavesDoesNotCount(t *testing.T) {
	g := newTimedGroup(t, map[ID]time.Duration{}, 1, 2)
	leader := g.elect()
	g.errors[leader] = fiftyYears
	g.ask(leader, &ChangeMembers{Change: ChangeMembers_DEMOTE, Id: uint64(leader)})
	g.propose(leader, "a")
	g.pass(40)
	g.expectTime(g.elect(), g.clock.Now())
}

// The log has no recent time from which the leader could continue.
func TestALeaderWhoseClockIsBehindUsesTheOthersAfterAStart(t *testing.T) {
	g := newTimedGroup(t, map[ID]time.Duration{}, 1, 2, 3)
	g.elect()
	for id := ID(1); id <= 3; id++ {
		g.stop(id)
	}
	g.clock.Advance(time.Hour)
	for id := ID(1); id <= 3; id++ {
		g.errors[id] = -2 * time.Hour
		g.start(id)
	}
	leader := g.elect()
	for _, id := range g.others(leader) {
		g.errors[id] = 0
	}
	g.pass(20)
	g.expectTime(leader, g.clock.Now())
}
