package producttest

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/observe/raftstatus"
)

// The groups of these tests have no commands that could reveal a stall.

var sleepingSum = raftactor.NewQuery("sleeping", func(total *int, d time.Duration) (int, error) {
	time.Sleep(d)
	return *total, nil
})

func TestAQueryThatHangsIsAProblemUntilItReturns(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		member, client := openSum(t, p)[0], connectSum(t, w, p)
		add(t, member, 1)
		time.Sleep(time.Minute)
		_, _ = sleepingSum.Get(timeout(t, time.Second), client, time.Minute)
		must(t, member.Health(patient(t)))
		time.Sleep(10 * time.Second)
		expectProblemWith(t, member, raft.Problem_MACHINE_STALLED, "query")
		if err := member.Health(patient(t)); !errors.Is(err, raft.ErrNotReady) {
			t.Errorf("got %v, want ErrNotReady", err)
		}
		time.Sleep(50 * time.Second)
		must(t, member.Health(patient(t)))
	})
}

func TestMoreQueriesThanAMachineCanAnswerAreAProblem(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		member, client := openSum(t, p)[0], connectSum(t, w, p)
		add(t, member, 1)
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() {
				_, _ = sleepingSum.Get(timeout(t, 5*time.Second), client, 300*time.Millisecond)
			})
			time.Sleep(100 * time.Millisecond)
		}
		expectProblemWith(t, member, raft.Problem_MACHINE_BEHIND, "behind")
		callers.Wait()
		time.Sleep(time.Second)
		must(t, member.Health(patient(t)))
	})
}

func TestAQueryOfTwoSecondsCausesNoElection(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, nil)
		client, term := connectSum(t, w, all.p[0]), statusOf(t, all.members[0]).Term
		for range 3 {
			_, err := sleepingSum.Get(patient(t), client, 1900*time.Millisecond)
			must(t, err)
		}
		if s := statusOf(t, all.members[0]); s.Term != term || len(s.Problems) > 0 {
			t.Errorf("got the term %d and %v, want %d and no problem", s.Term, s.Problems, term)
		}
	})
}

func TestABurstOfShortQueriesCausesNoElection(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, nil)
		client, term := connectSum(t, w, all.p...), statusOf(t, all.members[0]).Term
		var callers sync.WaitGroup
		for range 70 {
			callers.Go(func() {
				if _, err := sleepingSum.Get(patient(t), client, 50*time.Millisecond); err != nil {
					t.Error(err)
				}
			})
		}
		callers.Wait()
		if s := statusOf(t, all.members[0]); s.Term != term {
			t.Errorf("got the term %d, want %d", s.Term, term)
		}
	})
}

// A drowsyKitchen can hang in Alarm, once.
type drowsyKitchen kitchen

var alarmHangs atomic.Bool

func (k *drowsyKitchen) Alarm() (time.Time, kitchenCommand, bool) {
	if alarmHangs.Swap(false) {
		time.Sleep(10 * time.Minute)
	}
	return (*kitchen)(k).Alarm()
}

func TestAnotherMemberRaisesTheAlarmsOfALeaderWhoseStateIsHeld(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type value = raftactor.Value[drowsyKitchen, kitchenCommand, bool]
	apply := func(k *drowsyKitchen, c kitchenCommand) (bool, error) { return cook((*kitchen)(k), c) }
	for name, hold := range map[string]func(*testing.T, *value){
		"by Read": func(t *testing.T, v *value) {
			go v.Read(t.Context(), func(*drowsyKitchen) { time.Sleep(10 * time.Minute) })
		},
		"by Alarm": func(*testing.T, *value) { alarmHangs.Store(true) },
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				var all []*value
				for _, p := range w.Processes(3) {
					v, err := raftactor.Open(p.System, "kitchen", p.Options, apply)
					must(t, err)
					defer v.Close(t.Context())
					all = append(all, v)
				}
				propose(t, all[0], kitchenCommand{After: 2 * time.Minute})
				time.Sleep(90 * time.Second)
				k := statusOf(t, all[0]).Leader - 1
				hold(t, all[k])
				time.Sleep(time.Minute)
				must(t, all[(k+1)%3].Read(patient(t), func(k *drowsyKitchen) {
					if len(k.Late) != 1 || k.Late[0] > 3500*time.Millisecond {
						t.Errorf("got alarms that were %v late, want one within 3.5 s", k.Late)
					}
				}))
				if s := statusOf(t, all[k]); !raftstatus.Has(s, raft.Problem_MACHINE_STALLED) {
					t.Errorf("got %v, want MACHINE_STALLED", s.Problems)
				}
				time.Sleep(10 * time.Minute)
				must(t, all[k].Health(patient(t)))
			})
		})
	}
}
