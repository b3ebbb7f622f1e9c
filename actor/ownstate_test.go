package raft

import (
	"fmt"
	"slices"
	"testing"

	"example.com/raftactor/node"
)

// A database is a journal that outlives its member. It applies a batch atomically.
type database struct {
	*journal
	batches []int
}

func (d *database) AppliedIndex() Index {
	if all := d.all(); len(all) > 0 {
		return all[len(all)-1].Index
	}
	return 0
}

func (d *database) ApplyBatch(commands []Command) (results [][]byte, err error) {
	before := d.all()
	d.batches = append(d.batches, len(commands))
	for _, c := range commands {
		result, err := d.Apply(c)
		if err != nil {
			d.entries = before
			return nil, err
		}
		results = append(results, result)
	}
	return results, nil
}

func (f *fixture) spawnDatabase(id ID, d *database) *database {
	if d == nil {
		d = &database{journal: &journal{}}
	}
	f.machines[id] = d.journal
	f.spawnWith(id, func() Machine { return d })
	return d
}

func newDatabaseMember(t *testing.T) (*fixture, *database) {
	f := newFixture(t, 1)
	d := f.spawnDatabase(1, nil)
	f.elect()
	return f, d
}

func TestADurableMachineGetsNothingTwice(t *testing.T) {
	f, d := newDatabaseMember(t)
	session := f.openSession(1)
	early, late := inSession(session, 1, 1, "early"), inSession(session, 2, 1, "late")
	done[*Proposed](f, 1, early)
	done[*Proposed](f, 1, early) // so the snapshot ends with an entry that the machine has not got
	done[*SnapshotTaken](f, 1, &TakeSnapshot{})
	f.stop(1)
	f.spawnDatabase(1, d)
	done[*Proposed](f, 1, late)
	f.stop(1)
	f.spawnDatabase(1, d)

	if got := number(done[*Proposed](f, 1, early).Result); got != 1 {
		t.Errorf("got the result %d for a command in the snapshot, want 1", got)
	}
	got := done[*Rejected](f, 1, late)
	if got.Code != Code_SESSION_EXPIRED || got.Outcome != Outcome_UNKNOWN {
		t.Errorf("got %v for a command after the snapshot", got)
	}
	if len(d.all()) != 2 || d.restored > 0 {
		t.Errorf("got %v and %d restores, want two commands and none", texts(d.all()), d.restored)
	}
	f.subscribe(1, 1).expect("early", "late")
}

func TestADurableMachineBehindTheSnapshotIsRestored(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.apply(1, "a", "b")
	done[*SnapshotTaken](f, 1, &TakeSnapshot{})
	f.apply(1, "c")
	f.stop(1)
	d.entries = d.entries[:1]
	f.spawnDatabase(1, d)
	if f.elect(); len(d.all()) != 3 || d.restored != 1 {
		t.Errorf("got %v and %d restores, want three commands and 1", texts(d.all()), d.restored)
	}
}

func TestADurableMachineAheadOfTheLogIsRefused(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.apply(1, "a")
	f.stop(1)
	delete(f.stores, 1)
	f.spawnDatabase(1, d)
	f.failure(1, "delete the machine's data")
}

// A snapshot must not have commands after its index.
func TestASnapshotWaitsUntilADurableMachineIsNotAhead(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.applyMany(1, 30)
	f.stop(1)
	f.configure = func(c *Config) { c.SnapshotEntries, c.UnappliedBytesMax = 20, 100 }
	f.spawnDatabase(1, d)
	f.elect()
	if got := f.status(1).SnapshotIndex; got < uint64(d.AppliedIndex()) {
		t.Errorf("got a snapshot at %d, want one from %d on", got, d.AppliedIndex())
	}
	f.expectNoProblem(Problem_SNAPSHOT_FAILED)
}

// After a crash, the machine would be ahead of the log.
func TestAReceivedSnapshotIsRestoredAfterItsSync(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	f.spawnFounders()
	leader := f.elect()
	late := f.others(leader)[0]
	f.stop(late)
	f.applyMany(leader, 10)
	done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	f.store(late).set(func(s *testStore) { s.slow = true })
	d := f.spawnDatabase(late, nil)
	f.until("a snapshot", func() bool { return f.status(late).SnapshotIndex > 0 })
	if d.restored > 0 {
		t.Fatal("the machine has restored a snapshot that the log may lose")
	}
	f.store(late).complete(node.Unlimited)
	f.until("a restore", func() bool { return d.restored > 0 })
}

func TestABatchHasAllThatWasCommittedMeanwhile(t *testing.T) {
	f, d := newDatabaseMember(t)
	session := f.openSession(1)
	f.held[Name("g", 1)+"/applier"] = true
	var replies []*inbox
	for _, sequence := range []uint64{1, 2, 1, 3, 2} {
		replies = append(replies, f.ask(1, inSession(session, sequence, 1, "a")))
		f.settle()
	}
	clear(f.held)
	f.settle()
	var results []uint64
	for _, in := range replies {
		results = append(results, number(only[*Proposed](f, in).Result))
	}
	results = append(results, number(done[*Proposed](f, 1, inSession(session, 3, 1, "a")).Result))
	if !slices.Equal(d.batches, []int{3}) || !slices.Equal(results, []uint64{1, 2, 1, 3, 2, 3}) {
		t.Errorf("got batches of %v with the results %v", d.batches, results)
	}
}

func TestAFailedBatchNamesItsCommand(t *testing.T) {
	f, d := newDatabaseMember(t)
	index := Index(f.status(1).LastIndex + 2)
	d.onApply = func(c Command) error {
		if c.Index == index {
			return errTest
		}
		return nil
	}
	for range 3 {
		f.propose(1, "a")
	}
	f.settle()
	f.failure(1, fmt.Sprint("apply index ", index))
}

func TestAStartUsesTheLogIfTheSnapshotDoesNotRestore(t *testing.T) {
	for name, test := range map[string]struct {
		retain  int
		failure string
	}{
		"with all entries": {},
		"without":          {-1, "the log cannot replace it: it starts at index"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 1)
			f.configure = func(c *Config) { c.RetainEntries, c.Version = test.retain, 1 }
			f.spawnFounders()
			request := inSession(f.openSession(1), 1, 1, "once")
			done[*Proposed](f, 1, request)
			done[*Proposed](f, 1, request)
			snapshot := done[*SnapshotTaken](f, 1, &TakeSnapshot{}).Index
			f.apply(1, "later")
			want := texts(f.machines[1].all())
			f.stop(1)
			f.spawnWith(1, func() Machine {
				f.machines[1] = &journal{onRestore: func() error { return errTest }}
				return f.machines[1]
			})
			if test.failure != "" {
				f.failure(1, test.failure)
				return
			}
			f.elect()
			if got := texts(f.machines[1].all()); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			if got := f.status(1).SnapshotIndex; got <= snapshot {
				t.Errorf("got the snapshot at %d, want a newer one", got)
			}
		})
	}
}

func TestResultsOfADurableMachineEvictNoSessionAfterASnapshot(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.SessionBytesMax = 150 } // a session and a result without data
	d := f.spawnDatabase(1, nil)
	request := inSession(f.openSession(1), 1, 1, "a")
	done[*SnapshotTaken](f, 1, &TakeSnapshot{})
	f.stop(1)
	f.spawnDatabase(1, d)
	done[*Proposed](f, 1, request)
	done[*Proposed](f, 1, request)
}

func TestAnAnswerOfADurableMachineHasTheIndexOfItsState(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.applyMany(1, 30)
	f.stop(1)
	f.configure = func(c *Config) { c.UnappliedBytesMax = 100 }
	f.held[Name("g", 1)+"/applier"] = true
	f.spawnDatabase(1, d)
	in := f.ask(1, &Query{Consistency: Consistency_LOCAL})
	f.settle()
	clear(f.held)
	f.elect()
	if got := only[*Answer](f, in).Index; got < uint64(d.AppliedIndex()) {
		t.Errorf("got an answer at %d, want one from %d on", got, d.AppliedIndex())
	}
}

// A hashingDatabase is a database with a hash.
type hashingDatabase struct{ *database }

func (d hashingDatabase) HashState() func() (uint64, error) {
	return (&hashingJournal{journal: d.journal}).HashState()
}

// At first, it has neither the results nor the states of the indices that it passes.
func TestARestartedDurableMachineDoesNotDiverge(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.checksumEntries = 16 }
	databases := map[ID]Machine{}
	for id := ID(1); id <= 3; id++ {
		d := hashingDatabase{&database{journal: &journal{}}}
		databases[id] = d
		f.spawnWith(id, func() Machine { return d })
	}
	leader := f.elect()
	for range 100 {
		f.apply(leader, "a")
	}
	id := f.others(leader)[0]
	f.stop(id)
	f.spawnWith(id, func() Machine { return databases[id] })
	f.pass(40)
	if got := events[*Diverged](f); len(got) > 0 {
		t.Errorf("got %+v", got[0])
	}
}
