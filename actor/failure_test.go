package raft

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"reflect"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/process"
	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/node"
)

var errTest = errors.New("it broke")

// comeBack spawns a member again on its store, and wants it to be one of the group.
func (f *fixture) comeBack(id ID) {
	f.Helper()
	f.spawn(id, &journal{})
	f.apply(f.elect(), "after the return")
	f.agree(1, 2, 3)
	if got := len(events[*Failed](f)); got > 1 {
		f.Errorf("%d Failed published, want 1", got)
	}
}

func TestAMachineThatFailsEndsItsMember(t *testing.T) {
	for name, c := range map[string]struct {
		break_ func(*fixture, *journal)
		text   string
	}{
		"panic in Apply": {func(f *fixture, j *journal) {
			j.onApply = func(Command) error { panic("apply panics") }
			f.propose(f.leader(), "poison")
		}, "apply panics"},
		"error from Apply": {func(f *fixture, j *journal) {
			j.onApply = func(Command) error { return errTest }
			f.propose(f.leader(), "poison")
		}, errTest.Error()},
	} {
		for role, leads := range map[string]bool{"leader": true, "follower": false} {
			t.Run(name+" on the "+role, func(t *testing.T) {
				f := newFixture(t, 1, 2, 3)
				f.spawnFounders()
				leader := f.elect()
				if leads != (leader == 1) {
					target := 1
					if !leads {
						target = 2
					}
					done[*LeadershipTransferred](f, leader, &TransferLeadership{Target: uint64(target)})
				}
				f.apply(f.elect(), "a")
				c.break_(f, f.machines[1])
				f.pass(3)
				f.failure(1, c.text)
				if f.machines[1].views != 0 {
					t.Error("a view was not released")
				}
				if f.store(1).writers != 0 {
					t.Error("a snapshot's writer was neither committed nor aborted")
				}
				f.until("a leader", func() bool { return f.leader() != 0 })
				f.comeBack(1)
			})
		}
	}
}

func TestFailureAnswersAllThatIsPending(t *testing.T) {
	f, leader := newGroup(t)
	p := askAll(f, leader)
	f.system.Root.Send(f.pids[leader], &process.Failed{Err: errTest})
	f.settle()
	clear(f.held)
	f.settle()
	f.failure(leader, errTest.Error())
	p.expectStopped(f)
}

func TestAPanicEndsSubscriptions(t *testing.T) {
	for name, onApply := range map[string]func(Command) error{
		"panic": func(Command) error { panic("apply panics") },
		"error": func(Command) error { return errTest },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			in := f.ask(leader, &Subscribe{FromIndex: 1})
			last := f.apply(leader, "a")
			f.machines[leader].onApply = onApply
			f.propose(leader, "poison")
			f.pass(3)
			f.failure(leader, "")
			got := in.all()
			ended, ok := got[len(got)-1].(*SubscriptionEnded)
			if !ok || ended.Reason != SubscriptionEnded_STOPPED || ended.ResumeIndex != last.Index+1 {
				t.Errorf("got %T{%v} last, want STOPPED", got[len(got)-1], got[len(got)-1])
			}
		})
	}
}

func TestNothingIsAskedOfAMachineThatHasFailed(t *testing.T) {
	for name, onApply := range map[string]func(Command) error{
		"panic": func(Command) error { panic("apply panics") },
		"error": func(Command) error { return errTest },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 1)
			f.spawnFounders()
			f.elect()
			j := f.machines[1]
			j.onApply = onApply
			j.onQuery = func([]byte) error { t.Error("queried after it failed"); return nil }
			f.held[Name("g", 1)+"/applier"] = true
			f.propose(1, "poison")
			f.run()
			f.ask(1, &Query{Consistency: Consistency_LOCAL})
			f.run()
			f.held = map[string]bool{Name("g", 1): true} // it does not get to know at once
			f.run()
			clear(f.held)
			f.settle()
			f.failure(1, "")
		})
	}
}

// misbehave returns the ways in which a method of the machine can fail.
func misbehave() map[string]func() error {
	var none *RejectedError // its Error method panics
	var path *fs.PathError  // its Unwrap method panics, too
	return map[string]func() error{
		"panic":         func() error { panic(errTest) },
		"runtime error": func() error { return (*new(func() error))() },
		"error":         func() error { return errTest },
		"broken error":  func() error { return none },
		"nil pointer":   func() error { return path },
		"invalid UTF-8": func() error { return errors.New("no such key \xff") },
	}
}

func TestAQueryThatFailsFailsAlone(t *testing.T) {
	for name, fault := range misbehave() {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			follower := f.others(leader)[0]
			asked := 0
			for _, j := range f.machines {
				j.onQuery = func(payload []byte) error {
					if string(payload) != "poison" {
						return nil
					}
					asked++
					return fault()
				}
			}
			for _, id := range []ID{leader, follower} {
				in := f.ask(id, &Query{Payload: []byte("poison")})
				next := f.ask(id, &Query{Payload: []byte("harmless")})
				f.pass(3)
				r := f.rejected(in, Code_QUERY_FAILED, Outcome_NOT_APPLIED)
				if _, err := proto.Marshal(r); err != nil {
					t.Errorf("the reply cannot be sent to another system: %v", err)
				}
				only[*Answer](f, next)
			}
			// A client does not try the question on one member after the other.
			asked = 0
			c := f.client(ClientConfig{}, 1, 2, 3)
			defer c.Close()
			ended := make(chan error, 1)
			go func() {
				_, err := c.Query(context.Background(), []byte("poison"))
				ended <- err
			}()
			var err error
			await(t, "the end of the query", func() bool {
				f.settle()
				select {
				case err = <-ended:
					return true
				default:
					return false
				}
			})
			if !errors.Is(err, ErrQueryFailed) || asked != 1 {
				t.Errorf("got %v after %d attempts, want ErrQueryFailed after 1", err, asked)
			}
			f.apply(leader, "all go on")
			f.pass(3)
			f.agree(1, 2, 3)
			if failed := events[*Failed](f); len(failed) > 0 {
				t.Errorf("got %v", failed[0])
			}
		})
	}
}

// faultySnapshots maps the ways in which a machine can fail to give a snapshot to what makes it do so.
func faultySnapshots() map[string]func(*journal) {
	faults := map[string]func(*journal){
		"nil view":       func(j *journal) { j.otherView = func() View { return nil } },
		"typed nil view": func(j *journal) { j.otherView = func() View { return (*journalView)(nil) } },
	}
	for how, fault := range misbehave() {
		faults["Snapshot: "+how] = func(j *journal) { j.onSnapshot = fault }
		faults["WriteTo: "+how] = func(j *journal) { j.onWrite = fault }
	}
	faults["Release: panic"] = func(j *journal) { j.onRelease = func() { panic(errTest) } }
	return faults
}

func TestASnapshotThatTheMachineFailsToGiveIsNotTaken(t *testing.T) {
	for name, fault := range faultySnapshots() {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			f.apply(leader, "a")
			j := f.machines[leader]
			fault(j)
			in := f.ask(leader, &TakeSnapshot{})
			f.settle()
			r := f.rejected(in, Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED)
			if _, err := proto.Marshal(r); err != nil {
				t.Errorf("the reply cannot be sent to another system: %v", err)
			}
			failed := events[*SnapshotFailed](f)
			if len(failed) != 1 || failed[0].Member != leader || failed[0].Index == 0 || failed[0].Err == nil {
				t.Errorf("published %v, want one SnapshotFailed", failed)
			}
			f.unwell(leader, Problem_SNAPSHOT_FAILED)
			f.bad(leader, true, true)
			status := f.status(leader)
			if _, err := proto.Marshal(status); err != nil {
				t.Errorf("the status cannot be sent to another system: %v", err)
			}
			if f.store(leader).writers != 0 || status.SnapshotIndex != 0 {
				t.Errorf("%d writers are left, and the snapshot is at %d", f.store(leader).writers, status.SnapshotIndex)
			}
			j.otherView, j.onSnapshot, j.onWrite, j.onRelease = nil, nil, nil, nil
			if j.views != 0 {
				t.Errorf("%d views are left", j.views)
			}
			done[*SnapshotTaken](f, leader, &TakeSnapshot{})
			f.unwell(leader)
			if failed := events[*Failed](f); len(failed) > 0 {
				t.Errorf("got %v", failed[0])
			}
		})
	}
}

// A machine whose Snapshot is not written yet costs room in the log, and no member.
func TestASnapshotThatIsNeverTakenIsTriedOnceInAWhile(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.SnapshotEntries = 10 }
	attempts := 0
	spawn := func() {
		j := &journal{}
		j.onSnapshot = func() error { attempts++; return nil }
		j.otherView = func() View { return nil }
		f.spawn(1, j)
		f.elect()
	}
	spawn()
	for range 55 {
		f.apply(1, "a")
	}
	if attempts < 5 || attempts > 6 {
		t.Errorf("%d attempts with 55 commands, want one for each 10 entries", attempts)
	}
	f.stop(1)
	attempts = 0
	spawn()
	f.apply(1, "a")
	if attempts > 6 || len(f.machines[1].all()) != 56 {
		t.Errorf("%d attempts after a restart, and %d commands are applied, want 56", attempts, len(f.machines[1].all()))
	}
}

func TestARestoreThatFailsEndsTheMember(t *testing.T) {
	for name, onRestore := range map[string]func() error{
		"panic": func() error { panic("it broke") },
		"error": func() error { return errTest },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			f.apply(leader, "a")
			done[*SnapshotTaken](f, leader, &TakeSnapshot{})
			f.stop(leader)
			f.spawn(leader, &journal{onRestore: onRestore})
			f.settle()
			f.failure(leader, "it broke")
			f.until("a leader", func() bool { return f.leader() != 0 })
			f.comeBack(leader)
		})
	}
}

func TestASnapshotThatCannotBeOpenedEndsTheMember(t *testing.T) {
	f, leader := newGroup(t)
	f.apply(leader, "a")
	done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	f.stop(leader)
	f.store(leader).openErr = errTest
	f.spawn(leader, &journal{})
	f.settle()
	if err := f.failure(leader, ""); !errors.Is(err, errTest) {
		t.Errorf("got %v, want it to wrap %v", err, errTest)
	}
	f.store(leader).openErr = nil
	f.until("a leader", func() bool { return f.leader() != 0 })
	f.comeBack(leader)
}

func TestAStorageErrorEndsTheMember(t *testing.T) {
	for name, c := range map[string]struct {
		break_ func(*testStore)
		mend   func(*testStore)
		ask    any
	}{
		"sync": {
			func(s *testStore) { s.slow, s.syncErr = true, errTest },
			func(s *testStore) { s.slow, s.syncErr = false, nil },
			&Propose{},
		},
		"append": {
			func(s *testStore) { s.storage.log.(*brokenLog).err = errTest },
			func(*testStore) {},
			&Propose{},
		},
		"compact": {
			func(s *testStore) { s.storage.log.(*brokenLog).err = errTest },
			func(*testStore) {},
			&TakeSnapshot{},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 1, 2, 3)
			for id := ID(1); id <= 3; id++ {
				f.store(id).wrap = func(l *node.MemoryLog) node.Log { return &brokenLog{MemoryLog: l} }
			}
			f.spawnFounders()
			leader := f.elect()
			f.apply(leader, "a")
			store := f.store(leader)
			store.set(c.break_)
			in := f.ask(leader, c.ask)
			f.settle()
			store.complete(1)
			f.settle()
			if err := f.failure(leader, ""); !errors.Is(err, errTest) {
				t.Errorf("got %v, want it to wrap %v", err, errTest)
			}
			if got := len(in.all()); got != 1 {
				t.Errorf("%d answers, want 1", got)
			}
			store.set(c.mend)
			f.until("a leader", func() bool { return f.leader() != 0 })
			f.comeBack(leader)
		})
	}
}

// A snapshot that cannot be stored, for instance since the disk is full, fails alone.
func TestAMemberGoesOnWithoutASnapshotThatCannotBeStored(t *testing.T) {
	for name, set := range map[string]func(*testStore, error){
		"create": func(s *testStore, err error) { s.createErr = err },
		"write":  func(s *testStore, err error) { s.writeErr = err },
		"commit": func(s *testStore, err error) { s.commitErr = err },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			f.apply(leader, "a")
			set(f.store(leader), errTest)
			in := f.ask(leader, &TakeSnapshot{})
			f.pass(2)
			if r := only[*Rejected](f, in); r.Code != Code_FAILED_PRECONDITION || !strings.Contains(r.Detail, errTest.Error()) {
				t.Errorf("got %v", r)
			}
			if f.store(leader).writers != 0 || f.machines[leader].views != 0 {
				t.Error("a writer or a view is left")
			}
			f.apply(leader, "b")
			set(f.store(leader), nil)
			in = f.ask(leader, &TakeSnapshot{})
			f.pass(2)
			only[*SnapshotTaken](f, in)
		})
	}
}

// A command that a failing step has left in the log may be applied when the member comes back.
func TestACommandOfAFailedStepIsNotCalledNotApplied(t *testing.T) {
	f := newFixture(t, 1)
	f.store(1).wrap = func(l *node.MemoryLog) node.Log { return &brokenLog{MemoryLog: l} }
	f.spawnFounders()
	f.elect()
	f.store(1).storage.log.(*brokenLog).err = errTest
	propose := f.propose(1, "in the log")
	f.settle()
	f.failure(1, errTest.Error())
	r := f.rejected(propose, Code_STOPPED, Outcome_UNKNOWN)
	f.spawn(1, &journal{})
	f.elect()
	if got := f.machines[1].all(); len(got) == 1 && r.Outcome == Outcome_NOT_APPLIED {
		t.Errorf("%v is applied, and was answered with %v", texts(got), r)
	}
}

func TestABrokenInvariantEndsTheMember(t *testing.T) {
	f, leader := newGroup(t)
	in := f.propose(leader, "x")
	f.system.Root.Send(f.pids[leader], &syncDone{seq: 1 << 40}) // more than was ever asked for
	f.settle()
	err := f.failure(leader, "invariant")
	var broken *node.InvariantError
	if !errors.As(err, &broken) || broken.ID != leader {
		t.Errorf("got %v, want an InvariantError of member %d", err, leader)
	}
	// The request came in the turn that did not come to its end.
	f.rejected(in, Code_STOPPED, Outcome_NOT_APPLIED)
	f.until("a leader", func() bool { return f.leader() != 0 })
	f.comeBack(leader)
}

// A raft actor that was restarted with an empty memory could vote twice.
func TestARaftActorIsNeverRestartedInPlace(t *testing.T) {
	f, leader := newGroup(t)
	in := f.propose(leader, "x")
	process, _ := f.system.ProcessRegistry.GetLocal(Name("g", leader))
	process.SendSystemMessage(f.pids[leader], &actor.Restart{})
	f.settle()
	f.pass(5)
	f.expectGone(leader)
	if len(in.all()) != 1 {
		t.Errorf("got %v, want one answer", in.all())
	}
	if len(f.network.links) != 2 {
		t.Errorf("%d members are joined to the network, want 2", len(f.network.links))
	}
	f.until("a leader", func() bool { return f.leader() != 0 })
	f.comeBack(leader)
}

func TestCommandsAreNeverLogged(t *testing.T) {
	secret := "a secret that must not be logged"
	var logged bytes.Buffer
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug - 10}))
	}))
	f := newFixture(t, 1)
	f.system = system
	f.configure = func(c *Config) { c.Logger = nil }
	f.spawnFounders()
	f.elect()
	f.apply(1, secret)
	f.stop(1)
	for _, m := range []any{
		&Propose{Command: []byte(secret)}, &Query{Payload: []byte(secret)}, &Proposed{Result: []byte(secret)},
		&Answer{Result: []byte(secret)}, &Applied{Command: []byte(secret)},
		&request.Request{Payload: []byte(secret)}, &apply.Work{Items: []any{&apply.Run{Entries: []node.Entry{{Data: []byte(secret)}}}}},
		&node.PeerEnvelope{Messages: []node.Message{&node.AppendEntries{Entries: []node.Entry{{Data: []byte(secret)}}}}},
		&logread.Result{Event: node.EntriesRead{Entries: []node.Entry{{Data: []byte(secret)}}}},
	} {
		before := logged.Len()
		f.system.Root.Send(f.pids[1], m)
		in := newInbox(system)
		f.system.Root.RequestWithCustomSender(f.pids[1], m, in.pid)
		text := logged.String()[before:]
		if strings.Contains(text, secret) || strings.Contains(text, fmt.Sprint([]byte(secret)[:5])[1:10]) {
			t.Errorf("a dead %v is logged with its contents", reflect.TypeOf(m))
		}
	}
	if logged.Len() == 0 || !strings.Contains(logged.String(), "member started") {
		t.Error("nothing of ours is logged at all")
	}
}

// Handlers of dead letters run on the sender's goroutine, so a reply without a receiver is not
// sent.
func TestADeadLetterHandlerCannotHurtAMember(t *testing.T) {
	f, leader := newGroup(t)
	f.system.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*actor.DeadLetterEvent); ok {
			panic("a handler of the user's")
		}
	})
	gone := actor.NewPID(f.system.Address(), "gone")
	for _, m := range []any{&Propose{}, &Query{}, &ChangeMembers{}, &TransferLeadership{Target: 77}} {
		for _, id := range []ID{leader, f.others(leader)[0]} {
			f.system.Root.RequestWithCustomSender(f.pids[id], m, gone)
			f.pass(3)
		}
	}
	for _, e := range events[*Failed](f) {
		t.Errorf("member %d failed: %v", e.Member, e.Err)
	}
}

// Entries that cannot be read for another member are a storage error.
func TestAReadErrorForAPeerIsFinal(t *testing.T) {
	f, leader := newGroup(t)
	f.system.Root.Send(f.pids[leader], &logread.Result{Err: errTest})
	f.settle()
	f.failure(leader, errTest.Error())
}
