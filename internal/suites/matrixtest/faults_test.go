package matrixtest

import (
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

const (
	ms, sec = time.Millisecond, time.Second
	forever = simtest.Forever
)

// The priorities of a group's members. Member 0 leads at first.
var (
	three, five   = make([]int, 3), make([]int, 5)
	preferred     = []int{1, 0, 0}
	preferredOf5  = []int{1, 0, 0, 0, 0}
	withThirdSite = []int{1, 0, raftactor.NeverLeads}
)

// A row is a fault, and the worst outcome that it may have.
type row struct {
	name       string
	priorities []int
	cause      func(*group)
	limits     limits
	// length is the time for which the fault lasts. The default is half a minute.
	length time.Duration
}

// limits are those of each run. A row without a gap has none.
type limits struct {
	gap, latency time.Duration
	// leaders limits the elections that have had a winner. Split votes are a matter of chance.
	leaders int
	// perTerm is what each term after the first adds to the gap, if votes wait for slow disks.
	perTerm time.Duration
	// overhang, if set, limits the time by which the slowest command exceeds the gap.
	overhang time.Duration
}

var (
	// unnoticed: no command waits, although there may be one election.
	unnoticed = limits{gap: 300 * ms, latency: 10 * ms, leaders: 1}
	// failover: commands wait for one detection and one election, which may need further attempts.
	failover = limits{gap: simtest.FailoverTime(4), latency: 400 * ms, leaders: 3}
	// handover: also, the commands that wait at the former leader soon go to the new one.
	handover = limits{gap: failover.gap, latency: 400 * ms, leaders: 3, overhang: 500 * ms}
)

// oneFault has the ordinary conditions.
var oneFault = []row{
	{
		name: "the leader is killed", priorities: three, cause: kill(0),
		limits: limits{gap: 300 * ms, latency: 10 * ms, leaders: 2},
	},
	{
		name: "the leader is killed, third site", priorities: withThirdSite, cause: kill(0),
		limits: limits{gap: 300 * ms, latency: 10 * ms, leaders: 2},
	},
	{name: "the leader falls silent", priorities: three, cause: silence(0), limits: failover},
	{
		name: "the leader falls silent, third site", priorities: withThirdSite, cause: silence(0),
		limits: failover,
	},
	{
		name: "the leader is 100 ms away", priorities: three, cause: distance(0, 100*ms),
		limits: limits{gap: sec, latency: 500 * ms},
	},
	{
		name: "the leader is cut from one follower", priorities: preferred, cause: cut(0, 1),
		limits: unnoticed,
	},

	{
		name: "the leader's apply function hangs", priorities: three, cause: slowApply(0, forever),
		limits: handover,
	},
	{
		name: "the leader applies in 1.5 s", priorities: preferred, cause: slowApply(0, 1500*ms),
		limits: failover,
	},
	{
		name: "the leader's apply function stalls every 3 s", priorities: preferred,
		cause: applyHiccups(0), limits: failover,
	},
	{
		name: "a command takes 2 s everywhere", priorities: preferred, cause: heavyCommands(2 * sec),
		limits: limits{gap: 3 * sec, latency: 500 * ms},
	},

	{
		name: "the leader syncs in 150 ms", priorities: three, cause: slowDisk(0, 150*ms),
		limits: unnoticed,
	},
	{
		name: "the leader syncs in 400 ms", priorities: three, cause: slowDisk(0, 400*ms),
		limits: unnoticed,
	},
	{
		name: "the leader syncs in 2 s", priorities: preferred, cause: slowDisk(0, 2*sec),
		limits: unnoticed,
	},
	{
		name: "the leader's disk hangs", priorities: three, cause: slowDisk(0, forever),
		limits: unnoticed,
	},
	{
		name: "the leader's disk hangs for 0.3 s in 10", priorities: three,
		cause: diskHiccups(0, 300*ms, 10*sec), limits: unnoticed,
	},
	{
		name: "the leader's disk hangs for 0.7 s in 2.7", priorities: three,
		cause: diskHiccups(0, 700*ms, 2*sec), limits: unnoticed,
	},
	{
		name: "the leader's disk hangs for 1.5 s in 4.5", priorities: preferred,
		cause: diskHiccups(0, 1500*ms, 3*sec), limits: unnoticed,
	},
	{name: "the leader's disk is full", priorities: three, cause: fullDisks(0), limits: failover},
	{
		name: "a follower's disk hangs", priorities: three, cause: slowDisk(1, forever),
		limits: unnoticed,
	},
	{
		name: "all disks sync in 400 ms", priorities: preferred, cause: slowDisks(400 * ms),
		limits: limits{gap: 5 * sec, latency: 1200 * ms, leaders: 5, perTerm: 2 * sec},
	},
	{
		name: "all disks sync in 2 s", priorities: preferred, cause: slowDisks(2 * sec),
		limits: limits{gap: 5 * sec, latency: 4 * sec},
	},

	flapping("the leader loses its network for 2 s in 5", three, silence(0), 2*sec, 3*sec),
	flapping("a priority loses its network for 2 s in 5", preferred, silence(0), 2*sec, 3*sec),
	// As a follower, the member notices only some of these outages, so its probation may end.
	flapping("a priority loses its network for 1 s in 5", preferred, silence(0), sec, 4*sec).
		allowing(9),
	flapping("a priority loses its network for 2 s in 20", preferred, silence(0), 2*sec, 18*sec),
	flapping("a priority freezes for 2 s in 5", preferred, freeze(0), 2*sec, 3*sec),
	flapping("a priority freezes for 2 s in 20", preferred, freeze(0), 2*sec, 18*sec),
}

// flapping returns a row in which an outage of member 0 comes and goes ten times.
func flapping(name string, priorities []int, outage func(*group), down, up time.Duration) row {
	cause := func(g *group) {
		g.repeat(up, func() {
			outage(g)
			g.sleep(down)
			g.members[0].Heal()
		})
	}
	return row{name, priorities, cause, failover, 10 * (down + up)}
}

func (r row) allowing(leaders int) row {
	r.limits.leaders = leaders
	return r
}

// besideAStop has one fault beside a process that has stopped.
var besideAStop = []row{
	{
		name: "all disks sync in 800 ms, the leader is killed", priorities: three,
		cause:  inTurn(slowDisks(800*ms), kill(0)),
		limits: limits{gap: 8 * sec, latency: 2500 * ms, leaders: 2, perTerm: 4 * sec},
	},
	{
		name: "all disks sync in 2 s, the leader is killed", priorities: three,
		cause:  inTurn(slowDisks(2*sec), kill(0)),
		limits: limits{gap: 17 * sec, latency: 6 * sec, leaders: 2, perTerm: 6 * sec},
	},
	{
		name: "all of five disks sync in 800 ms, the leader falls silent", priorities: five,
		cause:  inTurn(slowDisks(800*ms), silence(0)),
		limits: limits{gap: 8 * sec, latency: 2500 * ms, leaders: 3, perTerm: 4 * sec},
	},
	{
		name: "a follower syncs in 2 s, the leader is killed", priorities: three,
		cause:  inTurn(slowDisk(1, 2*sec), kill(0)),
		limits: limits{gap: 12 * sec, latency: 5 * sec, leaders: 3},
	},
	{
		name: "a follower is killed, the leader syncs in 2 s, third site", priorities: withThirdSite,
		cause:  inTurn(kill(1), slowDisk(0, 2*sec)),
		limits: limits{gap: 8 * sec, latency: 4 * sec, leaders: 2},
	},
	{
		name: "a follower is killed, the leader's apply function hangs", priorities: three,
		cause: inTurn(kill(1), slowApply(0, forever)), limits: handover,
	},
	{
		name:       "a follower is killed, the leader's apply function stalls every 3 s, third site",
		priorities: withThirdSite, cause: inTurn(kill(1), applyHiccups(0)),
		limits: failover,
	},
}

// beyondPromises has the faults that need to be repaired before the group must answer.
var beyondPromises = []row{
	{
		name: "a follower is 300 ms away, the leader is killed", priorities: three,
		cause: inTurn(distance(1, 300*ms), kill(0)),
	},
	{
		name: "all disks sync in 800 ms, the leader's apply function hangs", priorities: three,
		cause: inTurn(slowDisks(800*ms), slowApply(0, forever)),
	},
	{
		name: "two disks sync in 200 ms, third site", priorities: withThirdSite,
		cause: atOnce(slowDisk(0, 200*ms), slowDisk(1, 200*ms)),
	},
	{name: "both followers' disks are full", priorities: three, cause: fullDisks(1, 2)},
	{
		name: "a cut, the leader's apply function hangs, third site", priorities: withThirdSite,
		cause: inTurn(cut(0, 1), slowApply(0, forever)),
	},
	{
		name: "a cut, the leader's disk hangs, third site", priorities: withThirdSite,
		cause: inTurn(cut(0, 1), slowDisk(0, forever)),
	},
	{
		name: "a cut, the leader's disk hangs", priorities: three,
		cause: inTurn(cut(0, 1), slowDisk(0, forever)),
	},
	{
		name: "a cut, the other follower's disk hangs", priorities: three,
		cause: inTurn(cut(0, 1), slowDisk(2, forever)),
	},
	{
		name: "a cut, two of five disks hang", priorities: five,
		cause: atOnce(cut(0, 1), slowDisk(3, forever), slowDisk(4, forever)),
	},
	{name: "five members form a star", priorities: five, cause: star},
	{
		name: "five members form a star, whose hub is behind", priorities: five,
		cause: inTurn(cut(0, 2), star),
	},
	{name: "five members form a line", priorities: five, cause: line},
	{
		name: "five members form a line, with a priority at its end", priorities: preferredOf5,
		cause: line,
	},
	{name: "a priority reaches one of four others", priorities: preferredOf5, cause: cut(0, 2, 3, 4)},
}

var (
	star = atOnce(cut(0, 1, 3, 4), cut(1, 3, 4), cut(3, 4))
	line = atOnce(cut(0, 2, 3, 4), cut(1, 3, 4), cut(2, 4))
)
