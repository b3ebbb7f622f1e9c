package capacitytest

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
)

var megabytes = flag.Int("mb", 0, "the size of all states; without it, a few megabytes")

func TestGrainsHoldMoreDataThanMemory(t *testing.T) {
	if *megabytes == 0 {
		sampletest.SkipUnlessAll(t)
	}
	data := settings{Grains: cmp.Or(*megabytes, 5) * 100, StateBytes: 10_000}
	c := begin(t, data)
	hosts := c.hosts
	c.step("a kill", mayFail, func() {
		c.kill(hosts[1])
		c.start(hosts[1])
	})
	c.step("a rolling restart", mustSucceed, func() {
		for _, h := range hosts[:3] {
			c.stop(h)
			began := time.Now()
			c.start(h)
			c.awaitCalm()
			c.Logf("a start: %v", time.Since(began).Round(100*time.Millisecond))
		}
	})
	c.step("a join", mustSucceed, func() {
		c.start(hosts[3])
		c.ask("status", "--all", "--wait", "--joined")
	})
	c.step("a departure", mustSucceed, func() { c.stop(hosts[2]) })
	c.audit()

	backup, backedUp := filepath.Join(t.TempDir(), "backup"), make([]atomic.Int64, data.Grains)
	for k := range backedUp {
		backedUp[k].Store(c.low[k].Load())
	}
	c.step("a backup", mustSucceed, func() { c.ask("backup", "--all", backup) })
	c.close()
	for _, h := range hosts {
		if h.process != nil {
			c.kill(h)
		}
		c.check(os.RemoveAll(h.Dir))
	}
	began := time.Now()
	c.raftctl("restore", "--all", backup, hosts[0].Dir)
	c.start(hosts[:3]...)
	c = connect(c.fleet, data, ledger{backedUp, c.high})
	defer c.close()
	c.awaitCalm()
	c.takeLongestTell() // the backup had probes on their way
	c.report("the restore", began, impact{})
	c.step("waking all grains", mayFail, c.wakeAll)
	c.audit()
}

func TestManyLargeGrainsWakeAtOnce(t *testing.T) {
	if *megabytes == 0 {
		t.Skip("needs -mb")
	}
	c := begin(t, settings{Grains: min(*megabytes, 2000), StateBytes: 300_000})
	defer c.close()
	c.step("waking all grains", mayFail, c.wakeAll)
	c.audit()
}

// begin starts the founders, and creates the records.
func begin(t *testing.T, data settings) *client {
	f := newFleet(t, data)
	f.start(f.hosts[:3]...)
	c := connect(f, data, ledger{make([]atomic.Int64, data.Grains), make([]atomic.Int64, data.Grains)})
	c.awaitCalm()
	began := time.Now()
	c.fill()
	c.report("filling", began, impact{})
	return c
}

// A demand says what a step demands of the load's calls.
type demand bool

const mayFail, mustSucceed demand = false, true

// step does some work under the load, and waits until the cluster is calm.
func (c *client) step(name string, d demand, work func()) {
	began, stop := time.Now(), c.startLoad()
	defer stop()
	work()
	c.awaitCalm()
	result := stop()
	result.longestTell = c.takeLongestTell()
	c.report(name, began, result)
	if failures := result.failures; d == mustSucceed && len(failures) > 0 {
		c.Errorf("%s: %d calls have failed, the first with: %v", name, len(failures), failures[0])
	}
}

func (c *client) report(step string, began time.Time, result impact) {
	peak := c.takePeak()
	c.Logf("%s: %v; memory %d MiB, disk %d MiB; longest call %v, longest Tell %v; %d calls failed",
		step, time.Since(began).Round(time.Second), peak>>20, c.diskBytes()>>20,
		result.longestCall.Round(time.Millisecond), result.longestTell.Round(time.Millisecond),
		len(result.failures))
	if peak > limitBytes {
		c.Errorf("%s: a process has used %d MiB, and the limit is %d", step, peak>>20, limitBytes>>20)
	}
}
