package looptest_test

import (
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// withASlowDisk returns a group in which the syncs of one member wait, and are lost when it stops.
func withASlowDisk(t *testing.T, isLeader bool) (f *actortest.Fixture, leader, slow node.ID) {
	f, leader = actortest.NewGroup(t)
	slow = leader
	if !isLeader {
		slow = f.Others(leader)[0]
	}
	f.Store(slow).Set(func(s *actortest.Store) { s.Loses = true })
	f.Apply(leader, "a")
	f.Store(slow).Set(func(s *actortest.Store) { s.Slow = true })
	return f, leader, slow
}

func TestAMemberThatCrashesAheadOfItsDiskGetsItsCommandsBack(t *testing.T) {
	for name, isLeader := range map[string]bool{"the leader": true, "a follower": false} {
		t.Run(name, func(t *testing.T) {
			f, leader, slow := withASlowDisk(t, isLeader)
			last := f.Apply(leader, "b", "c")
			answer := actortest.Done[*raftpb.Answer](f, slow, &raftpb.Query{})
			if stored := f.Store(slow).Durable.LastIndex(); answer.Index < last.Index ||
				uint64(stored) >= last.Index {
				t.Fatalf("got a read at %d and a log up to %d, want only the read at %d",
					answer.Index, stored, last.Index)
			}
			f.Stop(slow)
			f.Store(slow).Set(func(s *actortest.Store) { s.Slow = false })
			f.Spawn(slow, &actortest.Journal{})
			f.Apply(f.Elect(), "d")
			f.Pass(10)
			f.Agree(1, 2, 3)
			if got := actortest.Texts(f.Machines[slow].All()); len(got) != 4 {
				t.Errorf("got %q, want all four commands", got)
			}
		})
	}
}

func TestASnapshotWaitsForItsEntries(t *testing.T) {
	f, leader, _ := withASlowDisk(t, true)
	last := f.Apply(leader, "b")
	reply := f.Ask(leader, &raftpb.TakeSnapshot{})
	f.Settle()
	f.NoReply(reply)
	if got := f.Status(leader).SnapshotIndex; got != 0 {
		t.Errorf("got a snapshot at %d before the sync", got)
	}
	f.Store(leader).Complete(1) // the entry
	f.Settle()
	f.NoReply(reply)
	f.Store(leader).Complete(1) // the record that names the snapshot
	f.Settle()
	if got := actortest.Only[*raftpb.SnapshotTaken](f, reply).Index; got != last.Index {
		t.Errorf("got a snapshot at %d, want %d", got, last.Index)
	}
}

func TestADurableMachineWaitsForTheLog(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	for id := node.ID(1); id <= 3; id++ {
		f.Machines[id] = &actortest.Journal{}
		journal := &database{Journal: f.Machines[id]}
		pid, err := spawn.RaftActor(f.System.Root, f.Config(id), func() machine.Machine { return journal })
		if err != nil {
			t.Fatal(err)
		}
		f.PIDs[id] = pid
	}
	leader := f.Elect()
	f.Store(leader).Set(func(s *actortest.Store) { s.Slow = true })
	reply := f.Propose(leader, "a")
	f.Settle()
	f.NoReply(reply)
	if got := f.Status(leader); got.CommitIndex != got.LastIndex ||
		len(f.Machines[leader].All()) > 0 {
		t.Errorf("got %v, want a committed command that is not applied", got)
	}
	f.Store(leader).Complete(1)
	f.Settle()
	actortest.Only[*raftpb.Proposed](f, reply)
}
