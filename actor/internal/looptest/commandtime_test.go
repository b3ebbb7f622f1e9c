package looptest_test

import (
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const fiftyYears = 50 * 365 * 24 * time.Hour

// A timedGroup has members whose clocks are wrong by their errors.
type timedGroup struct {
	*actortest.Fixture
	errors map[node.ID]time.Duration
	last   time.Duration // the time of the newest command
}

func newTimedGroup(t *testing.T, errors map[node.ID]time.Duration, ids ...node.ID) *timedGroup {
	g := &timedGroup{Fixture: actortest.NewFixture(t, ids...), errors: errors}
	g.Clock.Advance(24 * time.Hour)
	g.Configure = func(c *config.Config) {
		c.Clocks = func() (wall, monotonic int64) { return g.ClocksAhead(g.errors[c.ID])() }
	}
	for _, id := range ids {
		g.start(id)
	}
	return g
}

func (g *timedGroup) start(id node.ID) {
	g.Spawn(id, &actortest.Journal{OnApply: func(c machine.Command) error {
		g.last = time.Duration(c.Time.UnixNano())
		return nil
	}})
}

// expectTime checks the time of a new command, and that in each status.
func (g *timedGroup) expectTime(leader node.ID, want time.Duration) {
	g.Helper()
	g.Apply(leader, "a")
	if (g.last - want).Abs() > 4*actortest.Step {
		g.Fatalf("got a command of time %v, want %v", g.last, want)
	}
	for _, id := range g.Others(0) {
		if got := time.Duration(g.Status(id).TimeUnixNano); (got - want).Abs() > 4*actortest.Step {
			g.Fatalf("member %d: got the time %v in the status, want %v", id, got, want)
		}
	}
}

func TestOneWrongClockDoesNotMoveTheTime(t *testing.T) {
	for name, wrong := range map[string]time.Duration{"ahead": fiftyYears, "behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			g := newTimedGroup(t, map[node.ID]time.Duration{1: wrong}, 1, 2, 3)
			for _, next := range []node.ID{2, 1, 3, 1} {
				if leader := g.Elect(); leader != next {
					actortest.Done[*raftpb.LeadershipTransferred](g.Fixture, leader,
						&raftpb.TransferLeadership{Target: uint64(next)})
				}
				g.Pass(20)
				g.expectTime(next, g.Clock.Now())
				expectProblem(g.Fixture, 1, raftpb.Problem_CLOCK_SKEW, name)
			}
			clear(g.errors)
			g.Pass(5)
			expectNoProblem(g.Fixture, raftpb.Problem_CLOCK_SKEW)
		})
	}
}

func TestTheTimeAdvancesAfterAJump(t *testing.T) {
	g := newTimedGroup(t, map[node.ID]time.Duration{1: fiftyYears}, 1)
	g.expectTime(g.Elect(), g.Clock.Now()+fiftyYears)
	clear(g.errors)
	g.Pass(200)
	g.expectTime(1, g.last+200*actortest.Step)
	g.Stop(1)
	g.start(1)
	g.Pass(200)
	g.expectTime(1, g.last+200*actortest.Step)
	expectProblem(g.Fixture, 1, raftpb.Problem_CLOCK_SKEW, "behind the time of commands (2019-")
}

func TestAWrongClockWithoutACommandLeavesNoTrace(t *testing.T) {
	g := newTimedGroup(t, map[node.ID]time.Duration{}, 1)
	g.Elect()
	g.errors[1] = fiftyYears
	g.Pass(5)
	clear(g.errors)
	g.expectTime(1, g.Clock.Now())
}

func TestTheClockOfALeaderThatLeavesDoesNotCount(t *testing.T) {
	g := newTimedGroup(t, map[node.ID]time.Duration{}, 1, 2)
	leader := g.Elect()
	g.errors[leader] = fiftyYears
	g.Ask(leader, &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_DEMOTE, Id: uint64(leader)})
	g.Propose(leader, "a")
	g.Pass(40)
	g.expectTime(g.Elect(), g.Clock.Now())
}

// The log has no recent time from which the leader could continue.
func TestALeaderWhoseClockIsBehindUsesTheOthersAfterAStart(t *testing.T) {
	g := newTimedGroup(t, map[node.ID]time.Duration{}, 1, 2, 3)
	g.Elect()
	for id := node.ID(1); id <= 3; id++ {
		g.Stop(id)
	}
	g.Clock.Advance(time.Hour)
	for id := node.ID(1); id <= 3; id++ {
		g.errors[id] = -2 * time.Hour
		g.start(id)
	}
	leader := g.Elect()
	for _, id := range g.Others(leader) {
		g.errors[id] = 0
	}
	g.Pass(20)
	g.expectTime(leader, g.Clock.Now())
}
