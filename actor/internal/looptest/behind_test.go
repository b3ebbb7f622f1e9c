package looptest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// letCatchUp lets nothing happen but the work that waits for a member's machine, and returns how
// many bytes of entries that was, and those of the largest entry.
func letCatchUp(f *actortest.Fixture, id node.ID) (bytes, largest int) {
	f.Helper()
	name := actorname.MemberName("g", id) + "/applier"
	trace := f.Scheduler.Trace
	f.Scheduler.Trace = func(_ *actor.PID, message any) {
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
	defer func() { f.Scheduler.Trace = trace }()
	for {
		k := slices.IndexFunc(f.Scheduler.Runnable(), func(pid *actor.PID) bool {
			return pid.Id == name
		})
		if k < 0 {
			return bytes, largest
		}
		f.Scheduler.Step(k)
	}
}

// A follower's machine is stuck, and the group goes on without it for long. What waits for it is bounded, and when it
// can go on it gets all the rest.
func TestWhatWaitsForAStuckMachineIsBounded(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const limit = 4000
	for name, inMemory := range map[string]node.Index{
		"all in memory": 0, "most of it on a disk": 500,
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t, 1, 2, 3)
			f.Configure = func(c *config.Config) { c.UnappliedBytesMax = limit }
			logs := map[node.ID]*actortest.ForgetfulLog{}
			for id := node.ID(1); id <= 3; id++ {
				f.Store(id).Wrap = func(l *node.MemoryLog) node.Log {
					logs[id] = &actortest.ForgetfulLog{MemoryLog: l}
					return logs[id]
				}
			}
			f.SpawnFounders()
			leader := f.Elect()
			stuck := f.Others(leader)[0]
			f.Held[actorname.MemberName("g", stuck)+"/applier"] = true
			for i := range 600 {
				f.Apply(leader, fmt.Sprintf("%d%s", i, strings.Repeat(".", 70)))
			}
			f.Pass(5)
			logs[stuck].InMemory = inMemory
			if s, want := f.Status(stuck), f.Status(leader); s.CommitIndex != want.CommitIndex {
				t.Fatalf("it has committed %d of %d: it takes part, whatever its machine does", s.CommitIndex, want.CommitIndex)
			}
			bytes, largest := letCatchUp(f, stuck)
			if bytes > limit+largest || bytes < limit/2 {
				t.Errorf("%d bytes of entries waited, want about %d", bytes, limit)
			}
			clear(f.Held)
			f.Settle()
			f.Agree(1, 2, 3)
			if got := len(f.Machines[stuck].All()); got != 600 {
				t.Errorf("%d commands are applied, want 600", got)
			}
		})
	}
}

// Committed entries are no longer uncommitted, but their number must be limited while the leader's
// machine is slow.
func TestALeaderWhoseMachineIsStuckIsOverloaded(t *testing.T) {
	const limit = 4000
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.UnappliedBytesMax = limit }
	f.SpawnFounders()
	leader := f.Elect()
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true
	var taken []*actortest.Inbox
	for {
		in := f.Ask(leader, &raftpb.Propose{Command: make([]byte, 100), TimeoutMs: 60_000})
		f.Settle()
		if got := in.All(); len(got) > 0 {
			if r := f.Rejected(in, raftpb.Code_OVERLOADED,
				raftpb.Outcome_NOT_APPLIED); r.RetryAfterMs <= 0 {
				t.Errorf("got %v, want a time to wait", r)
			}
			break
		}
		if taken = append(taken, in); len(taken)*100 > limit {
			t.Fatalf("%d commands of 100 bytes are taken, and %d bytes may wait", len(taken), limit)
		}
	}
	f.Pass(20)
	if s := f.Status(leader); s.Role != raftpb.Status_LEADER || s.CommitIndex != s.LastIndex {
		t.Errorf("the machine's state has an effect on other requests: %v", s)
	}
	clear(f.Held)
	f.Settle()
	for _, in := range taken {
		actortest.Only[*raftpb.Proposed](f, in)
	}
	f.Apply(leader, "there is room again")
	f.Pass(5)
	f.Agree(1, 2, 3)
}

// reported counts the reports of machines from now on.
func reported(f *actortest.Fixture) *int {
	reports := new(int)
	f.Scheduler.Trace = func(_ *actor.PID, message any) {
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
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.UnappliedBytesMax = 8 << 10 }
	f.SpawnFounders()
	f.Elect()
	reports := reported(f)
	f.Apply(1, "a", "b")
	if *reports != 0 {
		t.Errorf("got %d reports, want none", *reports)
	}
	for _, bytes := range slices.Repeat([]int{500, 500, 9000, 500}, 10) {
		in := f.Propose(1, strings.Repeat("a", bytes))
		f.Settle()
		actortest.Only[*raftpb.Proposed](f, in)
	}
}
