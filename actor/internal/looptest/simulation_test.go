package looptest_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Three real raft actors with their appliers run on this goroutine through all that a group does, twice, and take
// the same turns with the same messages, and give the same answers.
func TestTheSameRunTwiceIsTheSame(t *testing.T) {
	first, second := simulate(t), simulate(t)
	for i := range max(len(first), len(second)) {
		if i >= len(first) || i >= len(second) || first[i] != second[i] {
			t.Fatalf("line %d of %d and %d differs:\n%s\n%s", i, len(first), len(second), at(first, i), at(second, i))
		}
	}
	for _, seen := range []string{"RequestVote", "AppendEntries", "ReadIndexRequest", "chunk", "TimeoutNow", "Proposed", "Answer"} {
		if !strings.Contains(strings.Join(first, "\n"), seen) {
			t.Errorf("%s does not occur in the run", seen)
		}
	}
}

func at(lines []string, i int) string {
	if i < len(lines) {
		return lines[i]
	}
	return "(nothing)"
}

func simulate(t *testing.T) (trace []string) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.KeepTrace = true
	f.Configure = func(c *config.Config) { c.RetainEntries = 2 }
	var boxes []*actortest.Inbox
	asks := func(id node.ID, request any) *actortest.Inbox {
		boxes = append(boxes, f.Ask(id, request))
		return boxes[len(boxes)-1]
	}
	f.SpawnFounders()
	leader := f.Elect()
	others := f.Others(leader)

	asks(others[0], &raftpb.Subscribe{FromIndex: 1})
	for i := range 20 {
		asks(leader, &raftpb.Propose{Command: fmt.Append(nil, "command ", i)})
		asks(others[i%2], &raftpb.Query{})
	}
	f.Pass(4)
	asks(leader, &raftpb.TakeSnapshot{})
	f.Pass(2)

	f.Stop(leader)
	f.Until("a new leader", func() bool { return f.Leader() != 0 })
	now := f.Leader()
	for i := range 20 {
		asks(now, &raftpb.Propose{Command: fmt.Append(nil, "later ", i)})
	}
	f.Pass(4)
	asks(now, &raftpb.TakeSnapshot{})
	f.Pass(2)
	f.Spawn(leader, &actortest.Journal{}) // too late for the log
	f.Elect()
	asks(now, &raftpb.TransferLeadership{Target: uint64(leader)})
	f.Pass(10)
	asks(f.Leader(), &raftpb.Propose{Command: []byte("the last")})
	f.Pass(10)
	f.Agree(1, 2, 3)
	if got := len(f.Machines[1].All()); got != 41 {
		t.Fatalf("%d commands applied, want 41", got)
	}
	if s := f.Status(leader); s.Role != raftpb.Status_LEADER || s.SnapshotIndex == 0 {
		t.Fatalf("got %v", s)
	}

	trace = f.Trace
	for _, in := range boxes {
		for _, m := range in.All() {
			trace = append(trace, fmt.Sprintf("%T%v", m, m))
		}
	}
	for _, e := range f.Events {
		if e, ok := e.(*event.MembershipChanged); ok {
			trace = append(trace, fmt.Sprintf("%T%+v", e, *e))
			continue
		}
		trace = append(trace, fmt.Sprintf("%T%+v", e, e))
	}
	return trace
}

func TestAnotherSeedIsAnotherRun(t *testing.T) {
	leaders := map[node.ID]bool{}
	for seed := uint64(1); seed < 20; seed++ {
		f := actortest.NewFixture(t, 1, 2, 3)
		f.Seed = seed
		f.SpawnFounders()
		leaders[f.Elect()] = true
	}
	if len(leaders) < 2 {
		t.Errorf("always the same leader %v: the seed has no effect", leaders)
	}
}

// The network may deliver a message during the sender's turn. A receiver that keeps it must not see
// it change.
func TestWhatWasSentDoesNotChange(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	var sent []string
	var envelopes []*node.PeerEnvelope
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		sent, envelopes = append(sent, actortest.Describe(e)), append(envelopes, e)
		return []*node.PeerEnvelope{e}
	}
	for i := range 50 {
		f.Apply(leader, fmt.Sprint(i))
	}
	f.Network.Isolate(leader, f.Others(leader)...)
	f.Propose(leader, "lost")
	f.Pass(40)
	f.Network.Heal()
	f.Elect()
	for i, e := range envelopes {
		if got := actortest.Describe(e); got != sent[i] {
			t.Fatalf("sent %s\n now %s", sent[i], got)
		}
	}
}
