package raft

import "testing"

// withASlowDisk returns a group in which the syncs of one member wait, and are lost when it stops.
func withASlowDisk(t *testing.T, isLeader bool) (f *fixture, leader, slow ID) {
	f, leader = newGroup(t)
	slow = leader
	if !isLeader {
		slow = f.others(leader)[0]
	}
	f.store(slow).set(func(s *testStore) { s.loses = true })
	f.apply(leader, "a")
	f.store(slow).set(func(s *testStore) { s.slow = true })
	return f, leader, slow
}

func TestAMemberThatCrashesAheadOfItsDiskGetsItsCommandsBack(t *testing.T) {
	for name, isLeader := range map[string]bool{"the leader": true, "a follower": false} {
		t.Run(name, func(t *testing.T) {
			f, leader, slow := withASlowDisk(t, isLeader)
			last := f.apply(leader, "b", "c")
			answer := done[*Answer](f, slow, &Query{})
			if stored := f.store(slow).durable.LastIndex(); answer.Index < last.Index ||
				uint64(stored) >= last.Index {
				t.Fatalf("got a read at %d and a log up to %d, want only the read at %d",
					answer.Index, stored, last.Index)
			}
			f.stop(slow)
			f.store(slow).set(func(s *testStore) { s.slow = false })
			f.spawn(slow, &journal{})
			f.apply(f.elect(), "d")
			f.pass(10)
			f.agree(1, 2, 3)
			if got := texts(f.machines[slow].all()); len(got) != 4 {
				t.Errorf("got %q, want all four commands", got)
			}
		})
	}
}

func TestASnapshotWaitsForItsEntries(t *testing.T) {
	f, leader, _ := withASlowDisk(t, true)
	last := f.apply(leader, "b")
	reply := f.ask(leader, &TakeSnapshot{})
	f.settle()
	f.noReply(reply)
	if got := f.status(leader).SnapshotIndex; got != 0 {
		t.Errorf("got a snapshot at %d before the sync", got)
	}
	f.store(leader).complete(1)
	f.settle()
	if got := only[*SnapshotTaken](f, reply).Index; got != last.Index {
		t.Errorf("got a snapshot at %d, want %d", got, last.Index)
	}
}

func TestADurableMachineWaitsForTheLog(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	for id := ID(1); id <= 3; id++ {
		f.machines[id] = &journal{}
		machine := &database{journal: f.machines[id]}
		pid, err := Spawn(f.system.Root, f.config(id), func() Machine { return machine })
		if err != nil {
			t.Fatal(err)
		}
		f.pids[id] = pid
	}
	leader := f.elect()
	f.store(leader).set(func(s *testStore) { s.slow = true })
	reply := f.propose(leader, "a")
	f.settle()
	f.noReply(reply)
	if got := f.status(leader); got.CommitIndex != got.LastIndex || len(f.machines[leader].all()) > 0 {
		t.Errorf("got %v, want a committed command that is not applied", got)
	}
	f.store(leader).complete(1)
	f.settle()
	only[*Proposed](f, reply)
}
