package roster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/raftactor"
)

func (s *State) do(c Command) Epoch {
	result, _ := Apply(s, c)
	return result
}

func (s *State) clone() *State { return s.CopyAfter(&State{}) }

func joining(member uint64, kinds ...string) Command {
	return Command{Op: OpJoin, Applicant: &Applicant{
		System: fmt.Sprint("system", member), Attempt: 1, Member: member, Kinds: kinds,
	}}
}

// finishMoves releases the moving shards, and returns their number.
func (s *State) finishMoves() (moves int) {
	released := map[Epoch][]Ownership{}
	for kind, shards := range s.Shards {
		for i, placed := range shards {
			if placed.IsMoving {
				moves++
				released[placed.Owner] = append(released[placed.Owner],
					Ownership{ShardID{kind, i}, placed.Since})
			}
		}
	}
	for _, lease := range slices.Sorted(maps.Keys(released)) {
		s.do(Command{Op: OpRelease, Lease: lease, Released: released[lease]})
	}
	return moves
}

func TestAJoinMovesOnlyTheShareOfTheNewProcess(t *testing.T) {
	s := &State{}
	s.do(joining(1, "k"))
	for count := 2; count <= 20; count++ {
		s.do(joining(uint64(count), "k"))
		if got, want := s.finishMoves(), ShardCount/count; got != want {
			t.Errorf("process %d: got %d moves, want %d", count, got, want)
		}
		if got := s.finishMoves(); got != 0 {
			t.Errorf("process %d: got %d further moves, want none", count, got)
		}
	}
}

func TestGrainsAreSpreadWithinTenPercent(t *testing.T) {
	const grains = 100_000
	s := &State{}
	for count := 1; count <= 20; count++ {
		s.do(joining(uint64(count), "k"))
		s.finishMoves()
		owned := map[Epoch]int{}
		for i := range grains {
			owned[s.Shards["k"][ShardOf(fmt.Sprint("user-", i))].Owner]++
		}
		for _, got := range owned {
			if share := grains / count; got < share*9/10 || got > share*11/10 {
				t.Errorf("one of %d processes has %d grains, want about %d", count, got, share)
			}
		}
	}
}

func TestAClearedSuspicionEndsNoLease(t *testing.T) {
	s := &State{}
	lease := s.do(joining(1, "k"))
	first := s.do(Command{Op: OpSuspect, Lease: lease})
	s.do(Command{Op: OpResume, Lease: lease})
	s.do(Command{Op: OpExpire, Lease: lease, Suspicion: first})
	s.do(Command{Op: OpExpire, Lease: lease})
	second := s.do(Command{Op: OpSuspect, Lease: lease})
	s.do(Command{Op: OpExpire, Lease: lease, Suspicion: first})
	if s.Process(lease).HasEnded {
		t.Fatal("the lease has ended by an old suspicion")
	}
	s.do(Command{Op: OpExpire, Lease: lease, Suspicion: second})
	s.do(Command{Op: OpResume, Lease: lease})
	if !s.Process(lease).HasEnded {
		t.Error("the lease has not ended")
	}
}

func TestALateApplicationEndsNoNewerLease(t *testing.T) {
	s, second := &State{}, joining(1, "k")
	second.Applicant.Attempt = 2
	lease := s.do(second)
	s.do(joining(1, "k"))
	if got := s.Shards["k"][0].Owner; got != lease {
		t.Errorf("got the owner %v, want %v", got, lease)
	}
}

func TestARepeatedReleaseEndsNoNewerOwnership(t *testing.T) {
	s := &State{}
	lease := s.do(joining(1, "k"))
	release := Command{Op: OpRelease, Lease: lease, Released: []Ownership{{ShardID{"k", 0}, lease}}}
	want := Shard{Owner: lease, Since: s.do(release)}
	if s.do(release); s.Shards["k"][0] != want {
		t.Errorf("got %+v, want %+v", s.Shards["k"][0], want)
	}
}

func TestAForgottenProcessReturnsWithANameThatIsNotBlocked(t *testing.T) {
	s, join := &State{}, joining(1, "k")
	s.do(join)
	first := s.Processes[0].Name
	join.Applicant.Attempt, join.Applicant.IsReturning = 2, true
	lease := s.do(join)
	if got := s.Processes[0].Name; got != first {
		t.Errorf("got the name %q with a new lease, want %q", got, first)
	}
	s.do(Command{Op: OpExpire, Lease: lease, Suspicion: s.do(Command{Op: OpSuspect, Lease: lease})})
	s.do(Command{Op: OpForget, Lease: lease})
	if s.do(join); s.Processes[0].Name == first {
		t.Errorf("got the blocked name %q again", first)
	}
}

func TestTokensGrowAfterTheGroupHasLostCommands(t *testing.T) {
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	join := joining(1, "k")
	join.Meta = raftactor.Meta{Time: start}
	highest := (&State{}).do(join).Token(ActivationsMax)
	for name, c := range map[string]struct {
		clock    time.Duration
		minToken uint64
	}{
		"by the clock": {clock: time.Millisecond},
		"by MinToken":  {clock: -time.Hour, minToken: highest},
	} {
		join.Time, join.Applicant.MinToken = start.Add(c.clock), c.minToken
		if got := (&State{}).do(join).Token(1); got <= highest || got > TokenMax {
			t.Errorf("%s: got the token %d after %d", name, got, highest)
		}
	}
}

func TestAShardLeavesALeaseOnlyByItsEndOrARelease(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	operations := []Operation{OpSuspect, OpResume, OpExpire, OpRelease, OpDrain, OpLeave, OpForget}
	s := &State{}
	for step := range uint64(1500) {
		c := joining(1+random.Uint64N(6), []string{"a", "b"}[:1+random.IntN(2)]...)
		c.Applicant.Attempt = step
		if len(s.Processes) > 0 && random.IntN(5) > 0 {
			p, i := s.Processes[random.IntN(len(s.Processes))], random.IntN(ShardCount)
			c = Command{
				Op: operations[random.IntN(len(operations))], Lease: p.Lease,
				Suspicion: p.Suspicion,
				Released:  []Ownership{{ShardID{"a", i}, s.Shards["a"][i].Since}},
			}
		}
		before := s.clone()
		s.do(c)
		// Stored commands must keep their effect, which was to place all kinds after each command.
		again := s.clone()
		if again.place(); !maps.EqualFunc(again.Shards, s.Shards, slices.Equal) {
			t.Fatalf("step %d: %+v has left shards to place", step, c)
		}
		for kind, shards := range s.Shards {
			for i, former := range before.Shards[kind] {
				placed, owner := shards[i], s.Process(former.Owner)
				if placed.Owner == former.Owner && placed.Since == former.Since {
					continue
				}
				isReleased := c.Op == OpRelease && c.Lease == former.Owner &&
					c.Released[0].Shard == ShardID{kind, i}
				if owner != nil && !owner.HasEnded && !isReleased {
					t.Fatalf("step %d: %+v has taken shard %d from a running lease", step, c, i)
				}
				taker := s.Process(placed.Owner)
				if taker != nil && (placed.Since <= before.Epoch || !taker.HasKind(kind)) {
					t.Fatalf("step %d: shard %d of %q is %+v", step, i, kind, placed)
				}
			}
		}
	}
}
