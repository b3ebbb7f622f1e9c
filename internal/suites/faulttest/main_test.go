//go:build unix

package faulttest

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
)

var (
	seedFlag   = flag.Uint64("seed", 0, "the seed of all rounds; 0: first 1, then random ones")
	faultsFlag = flag.String("faults", "",
		"the faults to cause, with commas; empty: a sample, or see -all")
	skipFlag   = flag.String("skipfaults", "", "the faults to leave out, with commas")
	groupsFlag = flag.Int("groups", 2, "the number of groups in each process")
)

// groups are the names of the groups. They share the store and the connections of a process.
// TestMain sets them, but not in a child.
var groups []string

func TestMain(m *testing.M) {
	if cfg, isChild := proctest.Settings[childConfig](); isChild {
		exit(runChild(cfg))
	}
	flag.Parse()
	if *groupsFlag < 1 {
		exit(fmt.Errorf("-groups is %d, want at least 1", *groupsFlag))
	}
	for k := range *groupsFlag {
		groups = append(groups, fmt.Sprint("g", k+1))
	}
	os.Exit(m.Run())
}

func TestRandomFaultsBreakNoPromise(t *testing.T) {
	sampletest.SkipIfQuick(t)
	names := selectFaults(t)
	for round := range sampletest.Rounds(t, 1) {
		withSeed(t, round, " -faults "+strings.Join(names, ","), func(t *testing.T, seed uint64) {
			runRound(t, seed, names)
		})
	}
}

// withSeed runs a round as a subtest. To repeat it takes its seed and these flags.
func withSeed(t *testing.T, round int, flags string, run func(t *testing.T, seed uint64)) {
	seed := max(*seedFlag, 1)
	if *seedFlag == 0 && round > 0 {
		seed = rand.Uint64()
	}
	if !t.Run(fmt.Sprint(seed), func(t *testing.T) { run(t, seed) }) {
		t.Logf("repeat: go test ./internal/suites/faulttest -run %s -artifacts -groups %d -seed %d%s",
			t.Name(), len(groups), seed, flags)
	}
}

func clusterSize(seed uint64) int {
	if seed%4 == 0 {
		return 5
	}
	return 3
}

func runRound(t *testing.T, seed uint64, names []string) {
	c := foundCluster(t, seed)
	c.heal()
	for _, k := range c.random.Perm(len(names)) {
		c.journal.record("fault %s", names[k])
		faults[names[k]](c)
		c.heal()
	}
	c.checkHistories()
	for _, m := range c.members {
		c.terminate(m)
	}
}

func selectFaults(t *testing.T) []string {
	all := slices.Sorted(maps.Keys(faults))
	parse := func(list string) []string {
		names := strings.Fields(strings.ReplaceAll(list, ",", " "))
		for _, name := range names {
			if faults[name] == nil {
				t.Fatalf("unknown fault %q, want one of %v", name, all)
			}
		}
		return names
	}
	switch skipped := parse(*skipFlag); {
	case *faultsFlag != "":
		return without(parse(*faultsFlag), skipped...)
	case sampletest.Stride(2) > 1:
		return without(processFaults, skipped...)
	default:
		return without(all, skipped...)
	}
}

func without[T comparable](all []T, some ...T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return slices.Contains(some, x) })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
