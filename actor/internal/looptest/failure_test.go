package looptest_test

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

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/logread"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// comeBack spawns a member again on its store, and wants it to be one of the group.
func comeBack(f *actortest.Fixture, id node.ID) {
	f.Helper()
	f.Spawn(id, &actortest.Journal{})
	f.Apply(f.Elect(), "after the return")
	f.Agree(1, 2, 3)
	if got := len(actortest.Events[*event.Failed](f)); got > 1 {
		f.Errorf("%d Failed published, want 1", got)
	}
}

func TestAMachineThatFailsEndsItsMember(t *testing.T) {
	for name, c := range map[string]struct {
		break_ func(*actortest.Fixture, *actortest.Journal)
		text   string
	}{
		"panic in Apply": {func(f *actortest.Fixture, j *actortest.Journal) {
			j.OnApply = func(machine.Command) error { panic("apply panics") }
			f.Propose(f.Leader(), "poison")
		}, "apply panics"},
		"error from Apply": {func(f *actortest.Fixture, j *actortest.Journal) {
			j.OnApply = func(machine.Command) error { return actortest.ErrTest }
			f.Propose(f.Leader(), "poison")
		}, actortest.ErrTest.Error()},
	} {
		for role, leads := range map[string]bool{"leader": true, "follower": false} {
			t.Run(name+" on the "+role, func(t *testing.T) {
				f := actortest.NewFixture(t, 1, 2, 3)
				f.SpawnFounders()
				leader := f.Elect()
				if leads != (leader == 1) {
					target := 1
					if !leads {
						target = 2
					}
					actortest.Done[*raftpb.LeadershipTransferred](f, leader,
						&raftpb.TransferLeadership{Target: uint64(target)})
				}
				f.Apply(f.Elect(), "a")
				c.break_(f, f.Machines[1])
				f.Pass(3)
				f.Failure(1, c.text)
				if f.Machines[1].Views != 0 {
					t.Error("a view was not released")
				}
				if f.Store(1).Writers != 0 {
					t.Error("a snapshot's writer was neither committed nor aborted")
				}
				f.Until("a leader", func() bool { return f.Leader() != 0 })
				comeBack(f, 1)
			})
		}
	}
}

func TestFailureAnswersAllThatIsPending(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	p := askAll(f, leader)
	f.System.Root.Send(f.PIDs[leader], &childactor.Failed{Err: actortest.ErrTest})
	f.Settle()
	clear(f.Held)
	f.Settle()
	f.Failure(leader, actortest.ErrTest.Error())
	p.expectStopped(f)
}

func TestAPanicEndsSubscriptions(t *testing.T) {
	for name, onApply := range map[string]func(machine.Command) error{
		"panic": func(machine.Command) error { panic("apply panics") },
		"error": func(machine.Command) error { return actortest.ErrTest },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			in := f.Ask(leader, &raftpb.Subscribe{FromIndex: 1})
			last := f.Apply(leader, "a")
			f.Machines[leader].OnApply = onApply
			f.Propose(leader, "poison")
			f.Pass(3)
			f.Failure(leader, "")
			got := in.All()
			ended, ok := got[len(got)-1].(*raftpb.SubscriptionEnded)
			if !ok || ended.Reason != raftpb.SubscriptionEnded_STOPPED ||
				ended.ResumeIndex != last.Index+1 {
				t.Errorf("got %T{%v} last, want STOPPED", got[len(got)-1], got[len(got)-1])
			}
		})
	}
}

func TestNothingIsAskedOfAMachineThatHasFailed(t *testing.T) {
	for name, onApply := range map[string]func(machine.Command) error{
		"panic": func(machine.Command) error { panic("apply panics") },
		"error": func(machine.Command) error { return actortest.ErrTest },
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t, 1)
			f.SpawnFounders()
			f.Elect()
			j := f.Machines[1]
			j.OnApply = onApply
			j.OnQuery = func([]byte) error { t.Error("queried after it failed"); return nil }
			f.Held[actorname.MemberName("g", 1)+"/applier"] = true
			f.Propose(1, "poison")
			f.Run()
			f.Ask(1, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
			f.Run()
			// it does not get to know at once
			f.Held = map[string]bool{actorname.MemberName("g", 1): true}
			f.Run()
			clear(f.Held)
			f.Settle()
			f.Failure(1, "")
		})
	}
}

// misbehave returns the ways in which a method of the machine can fail.
func misbehave() map[string]func() error {
	var none *raftpb.RejectedError // its Error method panics
	var path *fs.PathError         // its Unwrap method panics, too
	return map[string]func() error{
		"panic":         func() error { panic(actortest.ErrTest) },
		"runtime error": func() error { return (*new(func() error))() },
		"error":         func() error { return actortest.ErrTest },
		"broken error":  func() error { return none },
		"nil pointer":   func() error { return path },
		"invalid UTF-8": func() error { return errors.New("no such key \xff") },
	}
}

func TestAQueryThatFailsFailsAlone(t *testing.T) {
	for name, fault := range misbehave() {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			follower := f.Others(leader)[0]
			asked := 0
			for _, j := range f.Machines {
				j.OnQuery = func(payload []byte) error {
					if string(payload) != "poison" {
						return nil
					}
					asked++
					return fault()
				}
			}
			for _, id := range []node.ID{leader, follower} {
				in := f.Ask(id, &raftpb.Query{Payload: []byte("poison")})
				next := f.Ask(id, &raftpb.Query{Payload: []byte("harmless")})
				f.Pass(3)
				r := f.Rejected(in, raftpb.Code_QUERY_FAILED, raftpb.Outcome_NOT_APPLIED)
				if _, err := proto.Marshal(r); err != nil {
					t.Errorf("the reply cannot be sent to another system: %v", err)
				}
				actortest.Only[*raftpb.Answer](f, next)
			}
			// A client does not try the question on one member after the other.
			asked = 0
			c := clientOf(f, client.Config{}, 1, 2, 3)
			defer c.Close()
			ended := make(chan error, 1)
			go func() {
				_, err := c.Query(context.Background(), []byte("poison"))
				ended <- err
			}()
			var err error
			actortest.Await(t, "the end of the query", func() bool {
				f.Settle()
				select {
				case err = <-ended:
					return true
				default:
					return false
				}
			})
			if !errors.Is(err, raftpb.ErrQueryFailed) || asked != 1 {
				t.Errorf("got %v after %d attempts, want ErrQueryFailed after 1", err, asked)
			}
			f.Apply(leader, "all go on")
			f.Pass(3)
			f.Agree(1, 2, 3)
			if failed := actortest.Events[*event.Failed](f); len(failed) > 0 {
				t.Errorf("got %v", failed[0])
			}
		})
	}
}

// faultySnapshots maps the ways in which a machine can fail to give a snapshot to what makes it do so.
func faultySnapshots() map[string]func(*actortest.Journal) {
	faults := map[string]func(*actortest.Journal){
		"nil view": func(j *actortest.Journal) {
			j.OtherView = func() machine.View { return nil }
		},
		"typed nil view": func(j *actortest.Journal) {
			j.OtherView = func() machine.View { return (*actortest.JournalView)(nil) }
		},
	}
	for how, fault := range misbehave() {
		faults["Snapshot: "+how] = func(j *actortest.Journal) { j.OnSnapshot = fault }
		faults["WriteTo: "+how] = func(j *actortest.Journal) { j.OnWrite = fault }
	}
	faults["Release: panic"] = func(j *actortest.Journal) {
		j.OnRelease = func() { panic(actortest.ErrTest) }
	}
	return faults
}

func TestASnapshotThatTheMachineFailsToGiveIsNotTaken(t *testing.T) {
	for name, fault := range faultySnapshots() {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			f.Apply(leader, "a")
			j := f.Machines[leader]
			fault(j)
			in := f.Ask(leader, &raftpb.TakeSnapshot{})
			f.Settle()
			r := f.Rejected(in, raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED)
			if _, err := proto.Marshal(r); err != nil {
				t.Errorf("the reply cannot be sent to another system: %v", err)
			}
			failed := actortest.Events[*event.SnapshotFailed](f)
			if len(failed) != 1 || failed[0].Member != leader || failed[0].Index == 0 || failed[0].Err == nil {
				t.Errorf("published %v, want one SnapshotFailed", failed)
			}
			f.Unwell(leader, raftpb.Problem_SNAPSHOT_FAILED)
			f.Bad(leader, true, true)
			status := f.Status(leader)
			if _, err := proto.Marshal(status); err != nil {
				t.Errorf("the status cannot be sent to another system: %v", err)
			}
			if f.Store(leader).Writers != 0 || status.SnapshotIndex != 0 {
				t.Errorf("%d writers are left, and the snapshot is at %d", f.Store(leader).Writers,
					status.SnapshotIndex)
			}
			j.OtherView, j.OnSnapshot, j.OnWrite, j.OnRelease = nil, nil, nil, nil
			if j.Views != 0 {
				t.Errorf("%d views are left", j.Views)
			}
			actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
			f.Unwell(leader)
			if failed := actortest.Events[*event.Failed](f); len(failed) > 0 {
				t.Errorf("got %v", failed[0])
			}
		})
	}
}

// A machine whose Snapshot is not written yet costs room in the log, and no member.
func TestASnapshotThatIsNeverTakenIsTriedOnceInAWhile(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.SnapshotEntries = 10 }
	attempts := 0
	spawn := func() {
		j := &actortest.Journal{}
		j.OnSnapshot = func() error { attempts++; return nil }
		j.OtherView = func() machine.View { return nil }
		f.Spawn(1, j)
		f.Elect()
	}
	spawn()
	for range 55 {
		f.Apply(1, "a")
	}
	if attempts < 5 || attempts > 6 {
		t.Errorf("%d attempts with 55 commands, want one for each 10 entries", attempts)
	}
	f.Stop(1)
	attempts = 0
	spawn()
	f.Apply(1, "a")
	if attempts > 6 || len(f.Machines[1].All()) != 56 {
		t.Errorf("%d attempts after a restart, and %d commands are applied, want 56", attempts,
			len(f.Machines[1].All()))
	}
}

func TestARestoreThatFailsEndsTheMember(t *testing.T) {
	for name, onRestore := range map[string]func() error{
		"panic": func() error { panic("it broke") },
		"error": func() error { return actortest.ErrTest },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			f.Apply(leader, "a")
			actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
			f.Stop(leader)
			f.Spawn(leader, &actortest.Journal{OnRestore: onRestore})
			f.Settle()
			f.Failure(leader, "it broke")
			f.Until("a leader", func() bool { return f.Leader() != 0 })
			comeBack(f, leader)
		})
	}
}

func TestASnapshotThatCannotBeOpenedEndsTheMember(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Stop(leader)
	f.Store(leader).OpenErr = actortest.ErrTest
	f.Spawn(leader, &actortest.Journal{})
	f.Settle()
	if err := f.Failure(leader, ""); !errors.Is(err, actortest.ErrTest) {
		t.Errorf("got %v, want it to wrap %v", err, actortest.ErrTest)
	}
	f.Store(leader).OpenErr = nil
	f.Until("a leader", func() bool { return f.Leader() != 0 })
	comeBack(f, leader)
}

func TestAStorageErrorEndsTheMember(t *testing.T) {
	for name, c := range map[string]struct {
		break_ func(*actortest.Store)
		mend   func(*actortest.Store)
		ask    any
	}{
		"sync": {
			func(s *actortest.Store) { s.Slow, s.SyncErr = true, actortest.ErrTest },
			func(s *actortest.Store) { s.Slow, s.SyncErr = false, nil },
			&raftpb.Propose{},
		},
		"append": {
			func(s *actortest.Store) {
				s.Storage.NodeLog.(*actortest.BrokenLog).Err = actortest.ErrTest
			},
			func(*actortest.Store) {},
			&raftpb.Propose{},
		},
		"compact": {
			func(s *actortest.Store) {
				s.Storage.NodeLog.(*actortest.BrokenLog).Err = actortest.ErrTest
			},
			func(*actortest.Store) {},
			&raftpb.TakeSnapshot{},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t, 1, 2, 3)
			for id := node.ID(1); id <= 3; id++ {
				f.Store(id).Wrap = func(l *node.MemoryLog) node.Log {
					return &actortest.BrokenLog{MemoryLog: l}
				}
			}
			f.SpawnFounders()
			leader := f.Elect()
			f.Apply(leader, "a")
			store := f.Store(leader)
			store.Set(c.break_)
			in := f.Ask(leader, c.ask)
			f.Settle()
			store.Complete(1)
			f.Settle()
			if err := f.Failure(leader, ""); !errors.Is(err, actortest.ErrTest) {
				t.Errorf("got %v, want it to wrap %v", err, actortest.ErrTest)
			}
			if got := len(in.All()); got != 1 {
				t.Errorf("%d answers, want 1", got)
			}
			store.Set(c.mend)
			f.Until("a leader", func() bool { return f.Leader() != 0 })
			comeBack(f, leader)
		})
	}
}

// A snapshot that cannot be stored, for instance since the disk is full, fails alone.
func TestAMemberGoesOnWithoutASnapshotThatCannotBeStored(t *testing.T) {
	for name, set := range map[string]func(*actortest.Store, error){
		"create": func(s *actortest.Store, err error) { s.CreateErr = err },
		"write":  func(s *actortest.Store, err error) { s.WriteErr = err },
		"commit": func(s *actortest.Store, err error) { s.CommitErr = err },
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			f.Apply(leader, "a")
			set(f.Store(leader), actortest.ErrTest)
			in := f.Ask(leader, &raftpb.TakeSnapshot{})
			f.Pass(2)
			if r := actortest.Only[*raftpb.Rejected](f,
				in); r.Code != raftpb.Code_FAILED_PRECONDITION ||
				!strings.Contains(r.Detail, actortest.ErrTest.Error()) {
				t.Errorf("got %v", r)
			}
			if f.Store(leader).Writers != 0 || f.Machines[leader].Views != 0 {
				t.Error("a writer or a view is left")
			}
			f.Apply(leader, "b")
			set(f.Store(leader), nil)
			in = f.Ask(leader, &raftpb.TakeSnapshot{})
			f.Pass(2)
			actortest.Only[*raftpb.SnapshotTaken](f, in)
		})
	}
}

// A command that a failing step has left in the log may be applied when the member comes back.
func TestACommandOfAFailedStepIsNotCalledNotApplied(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Store(1).Wrap = func(l *node.MemoryLog) node.Log { return &actortest.BrokenLog{MemoryLog: l} }
	f.SpawnFounders()
	f.Elect()
	f.Store(1).Storage.NodeLog.(*actortest.BrokenLog).Err = actortest.ErrTest
	propose := f.Propose(1, "in the log")
	f.Settle()
	f.Failure(1, actortest.ErrTest.Error())
	r := f.Rejected(propose, raftpb.Code_STOPPED, raftpb.Outcome_UNKNOWN)
	f.Spawn(1, &actortest.Journal{})
	f.Elect()
	if got := f.Machines[1].All(); len(got) == 1 && r.Outcome == raftpb.Outcome_NOT_APPLIED {
		t.Errorf("%v is applied, and was answered with %v", actortest.Texts(got), r)
	}
}

func TestABrokenInvariantEndsTheMember(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	in := f.Propose(leader, "x")
	f.System.Root.Send(f.PIDs[leader], &peers.SyncDone{Seq: 1 << 40}) // more than was ever asked for
	f.Settle()
	err := f.Failure(leader, "invariant")
	var broken *node.InvariantError
	if !errors.As(err, &broken) || broken.ID != leader {
		t.Errorf("got %v, want an InvariantError of member %d", err, leader)
	}
	// The request came in the turn that did not come to its end.
	f.Rejected(in, raftpb.Code_STOPPED, raftpb.Outcome_NOT_APPLIED)
	f.Until("a leader", func() bool { return f.Leader() != 0 })
	comeBack(f, leader)
}

// A raft actor that was restarted with an empty memory could vote twice.
func TestARaftActorIsNeverRestartedInPlace(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	in := f.Propose(leader, "x")
	process, _ := f.System.ProcessRegistry.GetLocal(actorname.MemberName("g", leader))
	process.SendSystemMessage(f.PIDs[leader], &actor.Restart{})
	f.Settle()
	f.Pass(5)
	f.ExpectGone(leader)
	if len(in.All()) != 1 {
		t.Errorf("got %v, want one answer", in.All())
	}
	if len(f.Network.Links) != 2 {
		t.Errorf("%d members are joined to the network, want 2", len(f.Network.Links))
	}
	f.Until("a leader", func() bool { return f.Leader() != 0 })
	comeBack(f, leader)
}

func TestCommandsAreNeverLogged(t *testing.T) {
	secret := "a secret that must not be logged"
	var logged bytes.Buffer
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelDebug - 10}))
	}))
	f := actortest.NewFixture(t, 1)
	f.System = system
	f.Configure = func(c *config.Config) { c.Logger = nil }
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, secret)
	f.Stop(1)
	for _, m := range []any{
		&raftpb.Propose{Command: []byte(secret)}, &raftpb.Query{Payload: []byte(secret)},
		&raftpb.Proposed{Result: []byte(secret)},
		&raftpb.Answer{Result: []byte(secret)}, &raftpb.Applied{Command: []byte(secret)},
		&request.Request{Payload: []byte(secret)}, &apply.Work{Items: []any{&apply.Run{Entries: []node.Entry{{Data: []byte(secret)}}}}},
		&node.PeerEnvelope{Messages: []node.Message{&node.AppendEntries{Entries: []node.Entry{{Data: []byte(secret)}}}}},
		&logread.Result{Event: node.EntriesRead{Entries: []node.Entry{{Data: []byte(secret)}}}},
	} {
		before := logged.Len()
		f.System.Root.Send(f.PIDs[1], m)
		in := actortest.NewInbox(system)
		f.System.Root.RequestWithCustomSender(f.PIDs[1], m, in.PID)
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
	f, leader := actortest.NewGroup(t)
	f.System.EventStream.Subscribe(func(event any) {
		if _, ok := event.(*actor.DeadLetterEvent); ok {
			panic("a handler of the user's")
		}
	})
	gone := actor.NewPID(f.System.Address(), "gone")
	for _, m := range []any{
		&raftpb.Propose{}, &raftpb.Query{}, &raftpb.ChangeMembers{},
		&raftpb.TransferLeadership{Target: 77},
	} {
		for _, id := range []node.ID{leader, f.Others(leader)[0]} {
			f.System.Root.RequestWithCustomSender(f.PIDs[id], m, gone)
			f.Pass(3)
		}
	}
	for _, e := range actortest.Events[*event.Failed](f) {
		t.Errorf("member %d failed: %v", e.Member, e.Err)
	}
}

// Entries that cannot be read for another member are a storage error.
func TestAReadErrorForAPeerIsFinal(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.System.Root.Send(f.PIDs[leader], &logread.Result{Err: actortest.ErrTest})
	f.Settle()
	f.Failure(leader, actortest.ErrTest.Error())
}
