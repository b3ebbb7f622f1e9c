package producttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/rafterr"
)

// shards are groups that each have a member in each of three processes.
type shards struct {
	*fleet
	count   int
	systems [3]*actor.ActorSystem
	members [3][]*sumValue
}

func newShards(t *testing.T, count int) *shards {
	s := &shards{fleet: newFleet(t, 3), count: count}
	for k := range 3 {
		s.options[k].Join = ""
		s.open(k)
	}
	for _, v := range s.members[0] {
		propose(t, v, 1)
	}
	return s
}

func (s *shards) open(k int) {
	s.systems[k], s.members[k] = newSystem(s.T), nil
	for i := range s.count {
		v := closing(s.T)(raftactor.Open(s.systems[k], fmt.Sprint("shard", i), s.options[k], addUp))
		s.members[k] = append(s.members[k], v)
	}
}

func (s *shards) close(k int) {
	for _, v := range s.members[k] {
		s.must(v.Close(s.Context()))
	}
	s.members[k] = nil
}

// leaders returns the number of groups that each process leads.
func (s *shards) leaders() (counts [3]int) {
	for k, members := range s.members {
		for _, v := range members {
			if status, _ := v.Status(s.Context()); status.GetRole() == raft.Status_LEADER {
				counts[k]++
			}
		}
	}
	return counts
}

func (s *shards) awaitLeaders(want ...int) {
	s.Helper()
	for end := time.Now().Add(time.Minute); s.leaders() != [3]int(want); {
		if time.Sleep(50 * time.Millisecond); time.Now().After(end) {
			s.Fatalf("got the leaders %v, want %v", s.leaders(), want)
		}
	}
}

func TestLeadersSpreadAgainAfterARestart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		s := newShards(t, 18)
		s.awaitLeaders(6, 6, 6)
		s.close(2)
		s.awaitLeaders(9, 9, 0)
		ctx, stop := context.WithCancel(t.Context())
		var writers sync.WaitGroup
		for _, v := range s.members[0] {
			writers.Go(func() {
				for total := 2; ctx.Err() == nil; total++ {
					if got, err := v.Propose(t.Context(), 1); got != total || err != nil {
						t.Errorf("got %d and %v while leaders move, want %d", got, err, total)
						return
					}
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
		defer writers.Wait()
		defer stop()
		s.open(2)
		s.awaitLeaders(6, 6, 6)
	})
}

func TestAPlacedLeaderStays(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		s := newShards(t, 12)
		for _, v := range s.members[1][:8] {
			for v.TransferLeadership(t.Context(), 1) != nil { // the balancer may have begun one
				time.Sleep(10 * time.Millisecond)
			}
		}
		c := client.New(s.systems[1], s.members[1][0].PID())
		defer c.Close()
		err := c.TransferLeadershipFor(t.Context(), 2, raft.TransferLeadership_BALANCE)
		if !rafterr.IsPlaced(err) {
			t.Errorf("got %v, want the rejection of a placed leader", err)
		}
		s.awaitLeaders(8, 2, 2)
		time.Sleep(3 * time.Second)
		if got := s.leaders(); got[0] < 8 {
			t.Errorf("got the leaders %v, want the 8 placed ones in the first process", got)
		}
	})
}

func TestADrainedProcessLeadsNoGroupUntilItResumes(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		s := newShards(t, 12)
		for s.members[0][0].TransferLeadership(t.Context(), 1) != nil {
			time.Sleep(10 * time.Millisecond)
		}
		must(t, raftactor.Drain(t.Context(), s.systems[0]))
		s.awaitLeaders(0, 6, 6)
		status, err := s.members[0][0].Status(t.Context())
		if must(t, err); !reports(raft.Problem_DRAINED)(status) {
			t.Errorf("got the problems %v, want DRAINED", status.Problems)
		}

		must(t, raftactor.Drain(t.Context(), s.systems[1]))
		s.awaitLeaders(0, 0, 12)
		must(t, s.members[2][0].TransferLeadership(t.Context(), 1)) // as if it had won an election
		s.awaitLeaders(0, 0, 12)

		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		err = raftactor.Drain(ctx, s.systems[2])
		if expectError(t, err, "still leads 12 of its groups"); !errors.Is(err, ctx.Err()) {
			t.Errorf("got %v, want the context's error", err)
		}
		for _, system := range slices.Backward(s.systems[:]) {
			raftactor.Resume(system)
		}
		s.awaitLeaders(4, 4, 4)
	})
}

func TestDrainingAnOnlyVoterFailsAtOnce(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system := newSystem(t)
		v := closing(t)(raftactor.Open(system, "sum", raftactor.Options{}, addUp))
		propose(t, v, 1)
		expectError(t, raftactor.Drain(t.Context(), system), `group "sum": `)
		propose(t, v, 1)
	})
}

func TestAMemberThatHasSteppedDownAsksForNoLeadership(t *testing.T) {
	simulate(t, func(t *testing.T) {
		s := newShards(t, 6)
		for _, v := range s.members[0] {
			for v.StepDown(t.Context()) != nil {
				time.Sleep(10 * time.Millisecond)
			}
		}
		s.awaitLeaders(0, 3, 3)
		time.Sleep(2 * time.Second)
		if got := s.leaders(); got[0] != 0 {
			t.Errorf("got the leaders %v, want none in the first process", got)
		}
	})
}
