package copies

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// newView returns sites with these zones. The first three have all partitions.
func newView(partitions int, zones ...string) View {
	v := View{Running: map[string]bool{}}
	for k, zone := range zones {
		name := fmt.Sprintf("p%02d", k)
		v.Sites = append(v.Sites, Site{Address: name, System: name, Zone: zone, Partitions: partitions})
		v.Running[name] = true
	}
	for range partitions {
		report := Report{System: "p00", Voters: []string{"p00", "p01", "p02"}}
		v.Partitions = append(v.Partitions, Partition{Report: report})
	}
	return v
}

// settle follows plans until there is none, finishes each move, and counts the copies.
func settle(t *testing.T, v *View, isLost func(string) bool) (load map[string]int, moves int) {
	t.Helper()
	for next := plan(*v, isLost); next != nil; next = plan(*v, isLost) {
		v.Catalog = *v.Catalog.Apply(Change{Plan: next})
		moving := 0
		for k := range v.Partitions {
			if p := &v.Partitions[k]; p.IsMoving() {
				if finished := votersAfterMove(*p); !slices.Equal(finished, p.Voters) {
					p.Voters, moving = finished, moving+1
				}
			}
		}
		if moves += moving; moving > movesMax || moves > 1000 {
			t.Fatalf("%d partitions move at once, after %d moves", moving, moves)
		}
	}
	load = map[string]int{}
	for _, p := range v.Partitions {
		for _, holder := range p.Holders {
			load[holder]++
		}
	}
	return load, moves
}

// votersAfterMove does what the processes do: holders join, and others leave while three remain.
func votersAfterMove(p Partition) []string {
	voters := slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Voters, p.Holders))))
	for _, voter := range p.Voters {
		if len(voters) > wanted && !slices.Contains(p.Holders, voter) {
			voters = without(voters, voter)
		}
	}
	return voters
}

func never(string) bool { return false }

func TestCopiesSpreadEvenlyWithFewMoves(t *testing.T) {
	for sites := 3; sites <= 20; sites++ {
		v := newView(16, make([]string, sites)...)
		load, moves := settle(t, &v, never)
		counts := slices.Collect(maps.Values(load))
		needed := 48 - load["p00"] - load["p01"] - load["p02"]
		if len(counts) != sites || slices.Max(counts)-slices.Min(counts) > 1 || moves > needed+sites {
			t.Errorf("%d sites: got %v after %d moves", sites, load, moves)
		}
	}
}

func TestCopiesAreApartAndAvoidLostSites(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		zones := make([]string, 4+random.IntN(8))
		for k := range zones {
			zones[k] = fmt.Sprint(random.IntN(4))
		}
		v := newView(1+random.IntN(20), zones...)
		lost := v.Sites[1].Address
		v.Running[lost] = false
		if load, _ := settle(t, &v, never); load[lost] != len(v.Partitions) {
			t.Fatalf("seed %d: copies have moved before ReplaceAfter: %v", seed, load)
		}
		settle(t, &v, func(address string) bool { return address == lost })
		available := slices.Compact(slices.Sorted(slices.Values(slices.Delete(zones, 1, 2))))
		for _, p := range v.Partitions {
			used := map[string]bool{}
			for _, holder := range p.Holders {
				used[v.site(holder).Zone] = true
			}
			if len(p.Holders) != wanted || slices.Contains(p.Holders, lost) ||
				len(used) != min(wanted, len(available)) {
				t.Fatalf("seed %d: got %v among %v", seed, p.Holders, v.Sites)
			}
		}
	}
}

// After a restore, a move may be called off when its copies have joined already.
func TestMovesThatCannotFinishHoldUpNoOthers(t *testing.T) {
	for _, holders := range [][]string{{"p00"}, {"p00", "p02"}} {
		v := newView(4, "", "", "")
		for k := range v.Partitions {
			v.Partitions[k].Holders = holders
		}
		settle(t, &v, never)
		for k, p := range v.Partitions {
			if len(p.Holders) != wanted || p.IsMoving() {
				t.Errorf("partition %d has the holders %v and the voters %v", k, p.Holders, p.Voters)
			}
		}
	}
}

func TestAPlanForAnOlderCatalogHasNoEffect(t *testing.T) {
	founding := Change{Plan: &Plan{Founded: 2, Founders: []string{"a"}}}
	if got := (*Catalog)(nil).Apply(founding).Apply(founding); len(got.Partitions) != 2 {
		t.Errorf("got %v, want two partitions", got)
	}
}
