package capacitytest

import (
	"cmp"
	"flag"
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
	c := begin(t, data{Grains: cmp.Or(*megabytes, 5) * 100, StateBytes: 10_000})
	founders := c.Members()
	c.step("a kill", mayFail, func() {
		founders[1].Kill()
		c.start(founders[1])
	})
	c.step("a rolling restart", mustSucceed, func() {
		for _, h := range founders {
			h.Shutdown(patience)
			began := time.Now()
			c.start(h)
			c.awaitCalm()
			c.Logf("a start: %v", time.Since(began).Round(100*time.Millisecond))
		}
	})
	c.step("a join", mustSucceed, func() {
		h := c.AddMember()
		h.Founders = c.Founders
		c.start(h)
		c.ask("status", "--all", "--wait", "--joined")
	})
	c.step("a departure", mustSucceed, func() {
		founders[2].Shutdown(patience)
		c.Remove(founders[2])
	})
	c.audit()

	backup, backedUp := filepath.Join(t.TempDir(), "backup"), make([]atomic.Int64, c.data.Grains)
	for k := range backedUp {
		backedUp[k].Store(c.low[k].Load())
	}
	c.step("a backup", mustSucceed, func() { c.ask("backup", "--all", backup) })
	c.close()
	for _, h := range append(c.Members(), founders[2]) {
		h.Kill()
		h.Erase()
	}
	c.Hosts = founders
	began := time.Now()
	c.raftctl("restore", "--all", backup, founders[0].Dir)
	c.start(founders...)
	c = connect(c.site, ledger{backedUp, c.high})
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
	c := begin(t, data{Grains: min(*megabytes, 2000), StateBytes: 300_000})
	defer c.close()
	c.step("waking all grains", mayFail, c.wakeAll)
	c.audit()
}

// begin starts the founders, and creates the records.
func begin(t *testing.T, d data) *client {
	s := newSite(t, d)
	s.start(s.Hosts...)
	c := connect(s, ledger{make([]atomic.Int64, d.Grains), make([]atomic.Int64, d.Grains)})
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
