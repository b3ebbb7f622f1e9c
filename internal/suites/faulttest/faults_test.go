//go:build unix

package faulttest

import (
	"slices"
	"time"

	"example.com/raftactor/internal/harness/proxytest"
)

// Each fault begins with a healthy cluster, which is healed afterwards. None destroys more than one
// directory at a time, so all promises must hold.
var faults = map[string]func(*cluster){
	"kill":       (*cluster).killTwice,
	"pause":      held((*cluster).pause),
	"partition":  (*cluster).partition,
	"one-way":    held((*cluster).cutOneWay),
	"resets":     (*cluster).resetConnections,
	"storm":      (*cluster).storm,
	"wipe":       (*cluster).wipe,
	"old-copy":   (*cluster).restoreOldCopy,
	"full-disk":  (*cluster).fillDisk,
	"deleted":    (*cluster).deleteDirectory,
	"twin":       (*cluster).startTwins,
	"join-leave": (*cluster).replaceMachine,
	"rollout":    (*cluster).replaceVolumes,
}

// processFaults are the sample that runs without -all: those that no simulation can cause.
var processFaults = []string{"full-disk", "kill", "pause", "twin"}

// held lets a fault last for less or more than an election.
func held(cause func(*cluster)) func(*cluster) {
	return func(c *cluster) {
		cause(c)
		c.sleepUpTo(2 * time.Second)
	}
}

// killTwice kills any number of members, and again while they start.
func (c *cluster) killTwice() {
	some := c.victims(len(c.members))
	c.kill(some...)
	c.start(some...)
	c.sleepUpTo(300 * time.Millisecond)
	c.kill(some...)
}

func (c *cluster) pause() {
	some := c.victims(len(c.members))
	c.journal.record("pause %v", some)
	signalAll((*process).Pause, some)
}

// partition separates a minority from a busy or an idle cluster. The majority must serve, and the
// minority must report that it does not.
func (c *cluster) partition() {
	if c.coin() {
		c.workload.isIdle.Store(true)
		defer c.workload.isIdle.Store(false)
		c.sleepUpTo(2 * time.Second)
	}
	minority := c.victims(len(c.members) / 2)
	majority := without(c.members, minority...)
	c.separate(minority, majority)
	c.checkServes(majority[0])
	for _, m := range minority {
		c.forGroups(func(group int) {
			c.workload.do(m.process, read, group, 20*time.Millisecond) // a result would be stale
		})
		c.awaitUnready(m)
	}
}

func (c *cluster) separate(a, b []*machine) {
	c.silence(a, b)
	c.silence(b, a)
}

func (c *cluster) silence(from, to []*machine) {
	c.journal.record("silence from %v to %v", from, to)
	c.network.set(from, to, proxytest.Condition{IsSilent: true})
}

func (c *cluster) cutOneWay() {
	from := c.victims(len(c.members) / 2)
	to := without(c.machines, from...)
	if c.coin() {
		from, to = to, from
	}
	c.silence(from, to)
}

func (c *cluster) slowDown() {
	delay := time.Duration(1+c.random.IntN(30)) * time.Millisecond
	c.journal.record("delay by %v", delay)
	c.network.set(c.machines, c.machines, proxytest.Condition{Delay: delay})
}

// resetConnections breaks connections with requests in flight.
func (c *cluster) resetConnections() {
	c.slowDown()
	for range 3 {
		c.sleepUpTo(400 * time.Millisecond)
		m := c.victim()
		c.journal.record("reset %v", m)
		c.network.Reset(m.Name)
	}
}

func (c *cluster) moveLeadership() {
	m, group := c.victim(), c.random.IntN(len(groups))
	if p := m.process; p != nil {
		c.journal.record("step down in %s at %v", groups[group], m)
		c.workload.workers.Go(func() {
			p.call(Request{Verb: stepDown, Group: group, Timeout: time.Second})
		})
	}
}

// storm lets faults overlap.
func (c *cluster) storm() {
	causes := []func(){
		c.killTwice, c.pause, c.cutOneWay, c.slowDown, c.moveLeadership, c.endFaults,
		func() { c.separate(c.victims(1), c.victims(2)) },
	}
	for range 6 {
		causes[c.random.IntN(len(causes))]()
		c.sleepUpTo(700 * time.Millisecond)
	}
}

// victims returns 1 to countMax members. At least half of the time, the first one is a leader.
func (c *cluster) victims(countMax int) []*machine {
	all := slices.Clone(c.members)
	c.random.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	if k := slices.Index(all, c.leaders[c.random.IntN(len(groups))]); c.coin() && k >= 0 {
		all[0], all[k] = all[k], all[0]
	}
	return all[:1+c.random.IntN(countMax)]
}

func (c *cluster) victim() *machine { return c.victims(1)[0] }

func (c *cluster) coin() bool { return c.random.IntN(2) == 0 }

func (c *cluster) sleepUpTo(d time.Duration) {
	time.Sleep(time.Duration(c.random.Int64N(int64(d))))
}
