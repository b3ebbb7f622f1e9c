package looptest_test

import (
	"fmt"
	"slices"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A database is a journal that outlives its member. It applies a batch atomically.
type database struct {
	*actortest.Journal
	batches []int
}

func (d *database) AppliedIndex() node.Index {
	if all := d.All(); len(all) > 0 {
		return all[len(all)-1].Index
	}
	return 0
}

func (d *database) ApplyBatch(commands []machine.Command) (results [][]byte, err error) {
	before := d.All()
	d.batches = append(d.batches, len(commands))
	for _, c := range commands {
		result, err := d.Apply(c)
		if err != nil {
			d.Entries = before
			return nil, err
		}
		results = append(results, result)
	}
	return results, nil
}

func spawnDatabase(f *actortest.Fixture, id node.ID, d *database) *database {
	if d == nil {
		d = &database{Journal: &actortest.Journal{}}
	}
	f.Machines[id] = d.Journal
	spawnWith(f, id, func() machine.Machine { return d })
	return d
}

func newDatabaseMember(t *testing.T) (*actortest.Fixture, *database) {
	f := actortest.NewFixture(t, 1)
	d := spawnDatabase(f, 1, nil)
	f.Elect()
	return f, d
}

func TestADurableMachineGetsNothingTwice(t *testing.T) {
	f, d := newDatabaseMember(t)
	session := f.OpenSession(1)
	early, late := actortest.InSession(session, 1, 1, "early"),
		actortest.InSession(session, 2, 1, "late")
	actortest.Done[*raftpb.Proposed](f, 1, early)
	// so the snapshot ends with an entry that the machine has not got
	actortest.Done[*raftpb.Proposed](f, 1, early)
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	f.Stop(1)
	spawnDatabase(f, 1, d)
	actortest.Done[*raftpb.Proposed](f, 1, late)
	f.Stop(1)
	spawnDatabase(f, 1, d)

	if got := actortest.Number(actortest.Done[*raftpb.Proposed](f, 1, early).Result); got != 1 {
		t.Errorf("got the result %d for a command in the snapshot, want 1", got)
	}
	got := actortest.Done[*raftpb.Rejected](f, 1, late)
	if got.Code != raftpb.Code_SESSION_EXPIRED || got.Outcome != raftpb.Outcome_UNKNOWN {
		t.Errorf("got %v for a command after the snapshot", got)
	}
	if len(d.All()) != 2 || d.Restored > 0 {
		t.Errorf("got %v and %d restores, want two commands and none", actortest.Texts(d.All()),
			d.Restored)
	}
	f.Subscribe(1, 1).Expect("early", "late")
}

func TestADurableMachineBehindTheSnapshotIsRestored(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.Apply(1, "a", "b")
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	f.Apply(1, "c")
	f.Stop(1)
	d.Entries = d.Entries[:1]
	spawnDatabase(f, 1, d)
	if f.Elect(); len(d.All()) != 3 || d.Restored != 1 {
		t.Errorf("got %v and %d restores, want three commands and 1", actortest.Texts(d.All()),
			d.Restored)
	}
}

func TestADurableMachineAheadOfTheLogIsRefused(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.Apply(1, "a")
	f.Stop(1)
	delete(f.Stores, 1)
	spawnDatabase(f, 1, d)
	f.Failure(1, "from the data with Options.Import")
}

// A snapshot must not have commands after its index.
func TestASnapshotWaitsUntilADurableMachineIsNotAhead(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.ApplyMany(1, 30)
	f.Stop(1)
	f.Configure = func(c *config.Config) { c.SnapshotEntries, c.UnappliedBytesMax = 20, 100 }
	spawnDatabase(f, 1, d)
	f.Elect()
	if got := f.Status(1).SnapshotIndex; got < uint64(d.AppliedIndex()) {
		t.Errorf("got a snapshot at %d, want one from %d on", got, d.AppliedIndex())
	}
	expectNoProblem(f, raftpb.Problem_SNAPSHOT_FAILED)
}

// After a crash, the machine would be ahead of the log.
func TestAReceivedSnapshotIsRestoredAfterItsSync(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	leader := f.Elect()
	late := f.Others(leader)[0]
	f.Stop(late)
	f.ApplyMany(leader, 10)
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Store(late).Set(func(s *actortest.Store) { s.Slow = true })
	d := spawnDatabase(f, late, nil)
	f.Until("a snapshot", func() bool { return f.Status(late).SnapshotIndex > 0 })
	if d.Restored > 0 {
		t.Fatal("the machine has restored a snapshot that the log may lose")
	}
	f.Store(late).Complete(node.Unlimited)
	f.Until("a restore", func() bool { return d.Restored > 0 })
}

func TestABatchHasAllThatWasCommittedMeanwhile(t *testing.T) {
	f, d := newDatabaseMember(t)
	session := f.OpenSession(1)
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	var replies []*actortest.Inbox
	for _, sequence := range []uint64{1, 2, 1, 3, 2} {
		replies = append(replies, f.Ask(1, actortest.InSession(session, sequence, 1, "a")))
		f.Settle()
	}
	clear(f.Held)
	f.Settle()
	var results []uint64
	for _, in := range replies {
		results = append(results, actortest.Number(actortest.Only[*raftpb.Proposed](f, in).Result))
	}
	results = append(results,
		actortest.Number(actortest.Done[*raftpb.Proposed](f, 1,
			actortest.InSession(session, 3, 1, "a")).Result))
	if !slices.Equal(d.batches, []int{3}) || !slices.Equal(results, []uint64{1, 2, 1, 3, 2, 3}) {
		t.Errorf("got batches of %v with the results %v", d.batches, results)
	}
}

func TestAFailedBatchNamesItsCommand(t *testing.T) {
	f, d := newDatabaseMember(t)
	index := node.Index(f.Status(1).LastIndex + 2)
	d.OnApply = func(c machine.Command) error {
		if c.Index == index {
			return actortest.ErrTest
		}
		return nil
	}
	for range 3 {
		f.Propose(1, "a")
	}
	f.Settle()
	f.Failure(1, fmt.Sprint("apply index ", index))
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
			f := actortest.NewFixture(t, 1)
			f.Configure = func(c *config.Config) { c.RetainEntries, c.Version = test.retain, 1 }
			f.SpawnFounders()
			request := actortest.InSession(f.OpenSession(1), 1, 1, "once")
			actortest.Done[*raftpb.Proposed](f, 1, request)
			actortest.Done[*raftpb.Proposed](f, 1, request)
			snapshot := actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{}).Index
			f.Apply(1, "later")
			want := actortest.Texts(f.Machines[1].All())
			f.Stop(1)
			spawnWith(f, 1, func() machine.Machine {
				f.Machines[1] = &actortest.Journal{OnRestore: func() error {
					return actortest.ErrTest
				}}
				return f.Machines[1]
			})
			if test.failure != "" {
				f.Failure(1, test.failure)
				return
			}
			f.Elect()
			if got := actortest.Texts(f.Machines[1].All()); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			if got := f.Status(1).SnapshotIndex; got <= snapshot {
				t.Errorf("got the snapshot at %d, want a newer one", got)
			}
		})
	}
}

func TestResultsOfADurableMachineEvictNoSessionAfterASnapshot(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	// a session and a result without data
	f.Configure = func(c *config.Config) { c.SessionBytesMax = 150 }
	d := spawnDatabase(f, 1, nil)
	request := actortest.InSession(f.OpenSession(1), 1, 1, "a")
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	f.Stop(1)
	spawnDatabase(f, 1, d)
	actortest.Done[*raftpb.Proposed](f, 1, request)
	actortest.Done[*raftpb.Proposed](f, 1, request)
}

func TestAnAnswerOfADurableMachineHasTheIndexOfItsState(t *testing.T) {
	f, d := newDatabaseMember(t)
	f.ApplyMany(1, 30)
	f.Stop(1)
	f.Configure = func(c *config.Config) { c.UnappliedBytesMax = 100 }
	f.Held[actorname.MemberName("g", 1)+"/applier"] = true
	spawnDatabase(f, 1, d)
	in := f.Ask(1, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
	f.Settle()
	clear(f.Held)
	f.Elect()
	if got := actortest.Only[*raftpb.Answer](f, in).Index; got < uint64(d.AppliedIndex()) {
		t.Errorf("got an answer at %d, want one from %d on", got, d.AppliedIndex())
	}
}

// A hashingDatabase is a database with a hash.
type hashingDatabase struct{ *database }

func (d hashingDatabase) HashState() func() (uint64, error) {
	return (&hashingJournal{Journal: d.Journal}).HashState()
}

// At first, it has neither the results nor the states of the indices that it passes.
func TestARestartedDurableMachineDoesNotDiverge(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.ChecksumEntries = 16 }
	databases := map[node.ID]machine.Machine{}
	for id := node.ID(1); id <= 3; id++ {
		d := hashingDatabase{&database{Journal: &actortest.Journal{}}}
		databases[id] = d
		spawnWith(f, id, func() machine.Machine { return d })
	}
	leader := f.Elect()
	for range 100 {
		f.Apply(leader, "a")
	}
	id := f.Others(leader)[0]
	f.Stop(id)
	spawnWith(f, id, func() machine.Machine { return databases[id] })
	f.Pass(40)
	if got := actortest.Events[*event.Diverged](f); len(got) > 0 {
		t.Errorf("got %+v", got[0])
	}
}
