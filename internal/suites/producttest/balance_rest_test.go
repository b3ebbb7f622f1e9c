package producttest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// countElections counts the new leaders in all processes from now on.
func countElections(processes ...*simtest.Process) *atomic.Int64 {
	count := new(atomic.Int64)
	for _, p := range processes {
		p.System.EventStream.Subscribe(func(event any) {
			if e, ok := event.(*raft.LeaderChanged); ok && e.Leader == e.Member {
				count.Add(1)
			}
		})
	}
	return count
}

// found opens a group whose founders are the given processes, with the IDs from 1.
func found(
	t *testing.T, name string, founders []*simtest.Process, priority func() int,
) (members []*sumValue) {
	var list []string
	for k, p := range founders {
		list = append(list, fmt.Sprintf("%d=%s", k+1, p.Address))
	}
	for k, p := range founders {
		o := p.Options
		o.ID, o.Founders, o.Join, o.Priority = uint64(k+1), strings.Join(list, ","), "", priority()
		members = append(members, closing(t)(raftactor.Open(p.System, name, o, addUp)))
	}
	return members
}

func TestNoLeaderChangesInACalmMinute(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for seed := range sampletest.Rounds(t, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				random, processes := rand.New(rand.NewPCG(uint64(seed), 0)), w.Processes(5)
				elections := countElections(processes...)
				for k := range 5 {
					foundAlike(t, random, fmt.Sprint("kind", k), processes)
				}
				time.Sleep(40 * time.Second)
				before := elections.Load()
				if time.Sleep(time.Minute); elections.Load() > before {
					t.Errorf("got %d new leaders, want none", elections.Load()-before)
				}
			})
		})
	}
}

// foundAlike opens a few groups with the same random voters. Their leaders are free, or placed in
// one process, or have random priorities.
func foundAlike(t *testing.T, random *rand.Rand, kind string, processes []*simtest.Process) {
	var founders []*simtest.Process
	for _, k := range random.Perm(len(processes))[:2+random.IntN(3)] {
		founders = append(founders, processes[k])
	}
	mode, priority := random.IntN(4), func() int { return 0 }
	if mode == 0 {
		priority = func() int { return random.IntN(2) }
	}
	for k := range 2 + random.IntN(5) {
		members := found(t, fmt.Sprint(kind, "-", k), founders, priority)
		add(t, members[0], 1)
		for mode == 1 && members[0].TransferLeadership(patient(t), 1) != nil {
			time.Sleep(10 * time.Millisecond) // the balancer may have begun a transfer
		}
	}
}

// joinBehindASlowGroup adds a process to twelve groups, and to one whose apply function waits until
// resume is closed. It returns the new process's members of the twelve.
func joinBehindASlowGroup(
	t *testing.T, w *simtest.World, resume <-chan struct{},
) (joined []*sumValue, elections *atomic.Int64) {
	founders, p := w.Processes(3), w.Process()
	for k := range 13 {
		add(t, found(t, fmt.Sprint("g", k), founders, func() int { return 0 })[0], 1)
	}
	time.Sleep(10 * time.Second)
	elections = countElections(append(founders, p)...)
	o := p.Options
	o.ID, o.Founders, o.Join = 4, "", founders[0].Address
	closing(t)(raftactor.Open(p.System, "g12", o, func(total *int, n int) (int, error) {
		<-resume
		return addUp(total, n)
	}))
	for k := range 12 {
		joined = append(joined, closing(t)(raftactor.Open(p.System, fmt.Sprint("g", k), o, addUp)))
	}
	return joined, elections
}

func leadersAmong(t *testing.T, members []*sumValue) (count int) {
	for _, v := range members {
		if statusOf(t, v).Role == raft.Status_LEADER {
			count++
		}
	}
	return count
}

func TestAProcessAsksForLeadershipsWhenItHasCaughtUp(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		resume := make(chan struct{})
		joined, elections := joinBehindASlowGroup(t, w, resume)
		time.Sleep(20 * time.Second)
		early := elections.Load()
		close(resume)
		time.Sleep(20 * time.Second)
		if got := leadersAmong(t, joined); early > 0 || got < 2 || elections.Load() > 4 {
			t.Errorf("got %d changes during the join, %d in all, and %d leaders there, want none, "+
				"and a quarter of 13", early, elections.Load(), got)
		}
	})
}

func TestAMemberThatNeverCatchesUpOnlyDelaysTheBalancing(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		resume := make(chan struct{})
		defer close(resume)
		joined, _ := joinBehindASlowGroup(t, w, resume)
		time.Sleep(6 * time.Minute)
		if got := leadersAmong(t, joined); got < 2 {
			t.Errorf("the new process leads %d of 12 groups", got)
		}
	})
}
