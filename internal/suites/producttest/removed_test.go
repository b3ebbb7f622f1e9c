package producttest

import (
	"context"
	"errors"
	"iter"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

var latestSum = raftactor.NewQuery("latest", func(total *int, _ bool) (int, error) {
	return *total, nil
})

// A follower has the latest total of a stream, and its end.
type follower struct {
	total atomic.Int64
	end   atomic.Pointer[error]
}

func (f *follower) err() error {
	if end := f.end.Load(); end != nil {
		return *end
	}
	return nil
}

// follow runs a loop until the end of the test.
func follow[T any](t *testing.T, all iter.Seq2[T, error], totalOf func(T) int) *follower {
	f := new(follower)
	var loop sync.WaitGroup
	t.Cleanup(loop.Wait)
	loop.Go(func() {
		for element, err := range all {
			if err != nil {
				f.end.Store(&err)
				return
			}
			f.total.Store(int64(totalOf(element)))
		}
	})
	time.Sleep(100 * time.Millisecond)
	return f
}

func followValue(t *testing.T, v *sumValue) *follower {
	return follow(t, v.Watch(t.Context()), func(c raftactor.Change[int, int, int]) int {
		return *c.State
	})
}

func followQuery(t *testing.T, v *sumValue) *follower {
	return follow(t, latestSum.Watch(t.Context(), v, false), func(total int) int { return total })
}

func followAsActor(system *actor.ActorSystem, v *sumValue) *follower {
	f := new(follower)
	system.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *actor.Started:
			v.Subscribe(c)
		case *raftactor.Applied[int, int]:
			f.total.Store(int64(m.Result))
		case *raftactor.SubscriptionEnded:
			f.end.Store(&m.Err)
			c.Stop(c.Self())
		}
	}))
	time.Sleep(100 * time.Millisecond)
	return f
}

// expectToKeepUp adds a number, and requires that each follower shows it soon.
func expectToKeepUp(t *testing.T, v *sumValue, followers map[string]*follower) {
	t.Helper()
	want := add(t, v, 1)
	time.Sleep(3 * time.Second)
	for name, f := range followers {
		if got := int(f.total.Load()); got != want || f.err() != nil {
			t.Errorf("%s: got %d, %v, want %d", name, got, f.err(), want)
		}
	}
}

func isRemoval(err error) bool {
	unhealthy, ok := errors.AsType[*raft.UnhealthyError](err)
	return ok && reports(raft.Problem_REMOVED)(&raft.Status{Problems: unhealthy.Problems})
}

func TestARemovedMemberOfAQuietGroupKnowsItAtOnce(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		w.Secure(p...)
		members := openSum(t, p...)
		time.Sleep(3 * time.Second)
		must(t, members[0].Remove(patient(t), 3))
		time.Sleep(200 * time.Millisecond)
		if err := members[2].Health(patient(t)); !isRemoval(err) {
			t.Errorf("got %v, want the problem REMOVED", err)
		}
	})
}

func TestStreamsOfARemovedMemberGoOnOrEndWithTheCause(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members, client := openSum(t, p...), connectSum(t, w, p[2], p[0])
		going := map[string]*follower{
			"Watch":                  followValue(t, members[2]),
			"a client's Watch":       followValue(t, client),
			"a client's Query.Watch": followQuery(t, client),
		}
		ending := map[string]*follower{
			"Query.Watch": followQuery(t, members[2]),
			"Subscribe":   followAsActor(p[2].System, members[2]),
		}
		must(t, members[0].Remove(patient(t), 3))
		time.Sleep(time.Second) // until then, the leader may still send commands to the member
		expectToKeepUp(t, members[0], going)
		ending["a later Query.Watch"] = followQuery(t, members[2])
		ending["a later Subscribe"] = followAsActor(p[2].System, members[2])
		for name, f := range ending {
			if !isRemoval(f.err()) {
				t.Errorf("%s: got the end %v, want the problem REMOVED", name, f.err())
			}
		}

		operator := raft.NewClient(p[0].System, members[0].PID())
		defer operator.Close()
		must(t, operator.AddMember(patient(t), 3, p[2].Address))
		time.Sleep(time.Second)
		going["Query.Watch after the return"] = followQuery(t, members[2])
		expectToKeepUp(t, members[0], going)
	})
}

// A process with a newer version sends its requests only to its own member.
func TestTheWatchOfACanaryOutlastsItsMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSum(t, p...)
		stopAll(t, p[2:], members[2:])
		p[2].Restart()
		p[2].Options.Version = 1
		members[2] = openSumIn(t, p[2], addUp)
		going := map[string]*follower{"Watch": followValue(t, members[2])}
		expectToKeepUp(t, members[0], going) // a Watch without its first state would end
		must(t, members[0].Remove(patient(t), 3))
		time.Sleep(time.Second) // until then, the leader may still send commands to the member
		expectToKeepUp(t, members[0], going)
		if later := followValue(t, members[2]); !isRemoval(later.err()) {
			t.Errorf("a later Watch: got the end %v, want the problem REMOVED", later.err())
		}
	})
}

func TestARemovedMemberSendsItsLogAndEndsTheSubscription(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSum(t, p...)
		must(t, members[0].Remove(patient(t), 3))
		time.Sleep(time.Second)
		var commands atomic.Int64
		ends := make(chan *raft.SubscriptionEnded, 1)
		p[2].System.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
			switch m := c.Message().(type) {
			case *actor.Started:
				c.Request(members[2].PID(), &raft.Subscribe{FromIndex: 1})
			case *raft.Applied:
				commands.Add(1)
			case *raft.SubscriptionEnded:
				ends <- m
				c.Stop(c.Self())
			}
		}))
		select {
		case end := <-ends:
			if end.Reason != raft.SubscriptionEnded_STOPPED || end.Detail == "" || commands.Load() != 2 {
				t.Errorf("got %v after %d commands, want STOPPED and its cause after 2", end,
					commands.Load())
			}
		case <-time.After(time.Second):
			t.Error("the subscription has no end")
		}
	})
}

func TestAClientsStreamsLeaveAMemberThatIsCutOff(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members, client := openSum(t, p...), connectSum(t, w, p[2], p[1], p[0])
		followers := map[string]*follower{
			"Watch": followValue(t, client), "Query.Watch": followQuery(t, client),
		}
		p[2].Cut(p[0], p[1])
		time.Sleep(2 * time.Second)
		expectToKeepUp(t, members[0], followers)
	})
}

func TestAClientLearnsOfADeletion(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members, client := openSum(t, p...), connectSum(t, w, p...)
		add(t, client, 1)
		followers := map[string]*follower{
			"a client's Watch":       followValue(t, client),
			"a client's Query.Watch": followQuery(t, client),
			"Query.Watch":            followQuery(t, members[2]),
			"Subscribe":              followAsActor(p[2].System, members[2]),
		}
		var own []*follower
		for _, member := range members {
			own = append(own, followValue(t, member))
		}
		must(t, members[0].Delete(patient(t)))
		time.Sleep(3 * time.Second)
		for name, f := range followers {
			if !errors.Is(f.err(), raftactor.ErrDeleted) {
				t.Errorf("%s: got the end %v, want ErrDeleted", name, f.err())
			}
		}
		for _, f := range own {
			if err := f.err(); !errors.Is(err, raftactor.ErrDeleted) || !errors.Is(err, raft.ErrClosed) {
				t.Errorf("a member's Watch: got the end %v, want ErrDeleted and ErrClosed", err)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		_, err := client.Propose(ctx, 1)
		if !errors.Is(err, raftactor.ErrDeleted) || !errors.Is(err, raft.ErrNotApplied) {
			t.Errorf("Propose: got %v, want ErrDeleted and ErrNotApplied", err)
		}
		if err := client.Read(ctx, func(*int) {}); !errors.Is(err, raftactor.ErrDeleted) {
			t.Errorf("Read: got %v, want ErrDeleted", err)
		}

		openSum(t, p...)
		if total := add(t, client, 5); total != 5 {
			t.Errorf("in a new group of the name: got %d, want 5", total)
		}
	})
}

func TestALeaveThatHasTimedOutCanBeRepeated(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSum(t, p...)
		p[2].Disk.SetSyncTime(time.Hour)
		err := members[2].Leave(timeout(t, 5*time.Second))
		s, _ := members[0].Status(patient(t))
		if !errors.Is(err, context.DeadlineExceeded) || len(s.GetMembers()) != 2 {
			t.Errorf("got %v and %v, want the deadline and two members", err, s.GetMembers())
		}
		p[2].Disk.Heal()
		must(t, members[2].Leave(patient(t)))
	})
}

func TestAFounderThatJoinsAgainReportsNoRemoval(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSum(t, p...)
		must(t, members[2].Leave(patient(t)))
		var load sync.WaitGroup
		for range 2000 { // more than the first message to the member carries
			load.Go(func() { members[0].Propose(patient(t), 0) })
		}
		load.Wait()
		p[2].Restart()
		var removals atomic.Int64
		p[2].System.EventStream.Subscribe(func(event any) {
			if _, ok := event.(*raft.Removed); ok {
				removals.Add(1)
			}
		})
		again := closing(t)(raftactor.Open(p[2].System, "sum", raftactor.Options{
			ID: 3, Address: p[2].Address, Join: p[0].Address, Dir: t.TempDir(), Insecure: true,
		}, addUp))
		must(t, again.Read(patient(t), func(*int) {}))
		time.Sleep(time.Second)
		if n := removals.Load(); n > 0 {
			t.Errorf("got %d events Removed while the member joined", n)
		}
	})
}

// The commands leave no pause, and are too few for a comparison by their number.
func TestADivergenceIsFoundInATrickleOfCommands(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var member *sumValue
		for k, p := range w.Processes(2) {
			member = closing(t)(raftactor.Open(p.System, "sum", p.Options,
				func(total *int, n int) (int, error) { return addUp(total, n*(k+1)) }))
		}
		for range 200 {
			add(t, member, 1)
			time.Sleep(100 * time.Millisecond)
		}
		if s, err := member.Status(patient(t)); err != nil || !reports(raft.Problem_DIVERGED)(s) {
			t.Errorf("got the problems %v, %v, want DIVERGED", s.GetProblems(), err)
		}
	})
}

func TestAClientsStreamsLeaveASlowMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		closing(t)(raftactor.Open(p[2].System, "sum", p[2].Options, func(total *int, n int) (int, error) {
			time.Sleep(time.Duration(n) * 700 * time.Millisecond)
			return addUp(total, n)
		}))
		members, client := openSum(t, p[:2]...), connectSum(t, w, p[2], p[1], p[0])
		followers := map[string]*follower{
			"Watch": followValue(t, client), "Query.Watch": followQuery(t, client),
		}
		for range 20 {
			add(t, members[0], 1)
			time.Sleep(300 * time.Millisecond)
		}
		expectToKeepUp(t, members[0], followers)
	})
}

// The first member is fit, and lacks the command. The next two would wait for it for ever.
func TestAStreamPassesOverSeveralMembersThatAreCutOff(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(5)
		p[0].Options.Limits = raft.Limits{SnapshotEntries: 10, RetainEntries: -1}
		members := openSum(t, p...)
		p[1].Cut(p[0], p[3], p[4])
		p[2].Cut(p[0], p[3], p[4])
		add(t, members[0], 1)
		s, err := members[0].Status(patient(t))
		must(t, err)
		for range 30 {
			add(t, members[0], 1)
		}
		var pids []*actor.PID
		for _, m := range members {
			pids = append(pids, m.PID())
		}
		client := raft.NewClient(p[0].System, pids...)
		defer client.Close()
		for command, err := range client.Applied(patient(t), raft.Index(s.LastIndex)) {
			if err != nil || uint64(command.Index) != s.LastIndex {
				t.Errorf("got the index %d, %v, want %d", command.Index, err, s.LastIndex)
			}
			break
		}
	})
}

func TestAWatcherEndsWhileItsMachineHangs(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, func(k int) {
			if k == 2 {
				<-t.Context().Done()
			}
		})
		total := func(total int) int { return total }
		limited := follow(t, latestSum.Watch(timeout(t, 10*time.Second), all.members[2], false), total)
		unlimited := followQuery(t, all.members[2])
		all.infect()
		time.Sleep(10 * time.Second)
		must(t, all.members[0].Remove(patient(t), 3))
		time.Sleep(2 * time.Second)
		if !errors.Is(limited.err(), context.DeadlineExceeded) || !isRemoval(unlimited.err()) {
			t.Errorf("got the ends %v and %v, want the deadline and the removal", limited.err(),
				unlimited.err())
		}
	})
}
