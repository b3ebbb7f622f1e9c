package raft

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// catchUp lets nothing happen but the work that waits for a member's machine, and returns how many bytes of entries
// that was, and those of the largest entry.
func (f *fixture) catchUp(id ID) (bytes, largest int) {
	f.Helper()
	name := Name("g", id) + "/applier"
	trace := f.scheduler.Trace
	f.scheduler.Trace = func(_ *actor.PID, message any) {
		w, ok := actor.UnwrapEnvelopeMessage(message).(*apply.Work)
		if !ok {
			return
		}
		for _, item := range w.Items {
			run, ok := item.(*apply.Run)
			if !ok {
				continue
			}
			for i := range run.Entries {
				counted := len(run.Entries[i].Data) + 32
				bytes, largest = bytes+counted, max(largest, counted)
			}
		}
	}
	defer func() { f.scheduler.Trace = trace }()
	for {
		k := slices.IndexFunc(f.scheduler.Runnable(), func(pid *actor.PID) bool { return pid.Id == name })
		if k < 0 {
			return bytes, largest
		}
		f.scheduler.Step(k)
	}
}

// A follower's machine is stuck, and the group goes on without it for long. What waits for it is bounded, and when it
// can go on it gets all the rest.
func TestWhatWaitsForAStuckMachineIsBounded(t *testing.T) {
	const limit = 4000
	for name, inMemory := range map[string]Index{"all in memory": 0, "most of it on a disk": 500} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 1, 2, 3)
			f.configure = func(c *Config) { c.UnappliedBytesMax = limit }
			logs := map[ID]*forgetfulLog{}
			for id := ID(1); id <= 3; id++ {
				f.store(id).wrap = func(l *node.MemoryLog) node.Log {
					logs[id] = &forgetfulLog{MemoryLog: l}
					return logs[id]
				}
			}
			f.spawnFounders()
			leader := f.elect()
			stuck := f.others(leader)[0]
			f.held[Name("g", stuck)+"/applier"] = true
			for i := range 600 {
				f.apply(leader, fmt.Sprintf("%d%s", i, strings.Repeat(".", 70)))
			}
			f.pass(5)
			logs[stuck].inMemory = inMemory
			if s, want := f.status(stuck), f.status(leader); s.CommitIndex != want.CommitIndex {
				t.Fatalf("it has committed %d of %d: it takes part, whatever its machine does", s.CommitIndex, want.CommitIndex)
			}
			bytes, largest := f.catchUp(stuck)
			if bytes > limit+largest || bytes < limit/2 {
				t.Errorf("%d bytes of entries waited, want about %d", bytes, limit)
			}
			clear(f.held)
			f.settle()
			f.agree(1, 2, 3)
			if got := len(f.machines[stuck].all()); got != 600 {
				t.Errorf("%d commands are applied, want 600", got)
			}
		})
	}
}

// Committed entries are no longer uncommitted, but their number must be limited while the leader's
// machine is slow.
func TestALeaderWhoseMachineIsStuckIsOverloaded(t *testing.T) {
	const limit = 4000
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.UnappliedBytesMax = limit }
	f.spawnFounders()
	leader := f.elect()
	f.held[Name("g", leader)+"/applier"] = true
	var taken []*inbox
	for {
		in := f.ask(leader, &Propose{Command: make([]byte, 100), TimeoutMs: 60_000})
		f.settle()
		if got := in.all(); len(got) > 0 {
			if r := f.rejected(in, Code_OVERLOADED, Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
				t.Errorf("got %v, want a time to wait", r)
			}
			break
		}
		if taken = append(taken, in); len(taken)*100 > limit {
			t.Fatalf("%d commands of 100 bytes are taken, and %d bytes may wait", len(taken), limit)
		}
	}
	f.pass(20)
	if s := f.status(leader); s.Role != Status_LEADER || s.CommitIndex != s.LastIndex {
		t.Errorf("the machine's state has an effect on other requests: %v", s)
	}
	clear(f.held)
	f.settle()
	for _, in := range taken {
		only[*Proposed](f, in)
	}
	f.apply(leader, "there is room again")
	f.pass(5)
	f.agree(1, 2, 3)
}

// reported counts the reports of machines from now on.
func (f *fixture) reported() *int {
	reports := new(int)
	f.scheduler.Trace = func(_ *actor.PID, message any) {
		batch, ok := actor.UnwrapEnvelopeMessage(message).(*mailbox.Batch)
		if !ok {
			return
		}
		for _, m := range batch.Control {
			if _, ok := actor.UnwrapEnvelopeMessage(m).(apply.Progressed); ok {
				*reports++
			}
		}
	}
	return reports
}

// Small commands cost the raft actor no further turn. Large ones need no tick to make room.
func TestAMachineReportsOnlyToMakeRoom(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.UnappliedBytesMax = 8 << 10 }
	f.spawnFounders()
	f.elect()
	reports := f.reported()
	f.apply(1, "a", "b")
	if *reports != 0 {
		t.Errorf("got %d reports, want none", *reports)
	}
	for _, bytes := range slices.Repeat([]int{500, 500, 9000, 500}, 10) {
		in := f.propose(1, strings.Repeat("a", bytes))
		f.settle()
		only[*Proposed](f, in)
	}
}
