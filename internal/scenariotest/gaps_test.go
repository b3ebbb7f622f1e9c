package scenariotest

import (
	"flag"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
)

// A gap is a known circumstance in which the product breaks a promise. A check names it when it has
// failed in that circumstance. The correction of a gap deletes its constant, and the lines that use
// it.
type gap string

const (
	// noGap stands for a failure that nothing explains.
	noGap gap = ""

	unwellLeader    gap = "unwell-leader"
	unwellSuccessor gap = "unwell-successor"
	restlessLeaders gap = "restless-leaders"
	slowCommit      gap = "slow-commit"
	floodedLink     gap = "flooded-link"
	shrinkAfterLoss gap = "shrink-after-loss"
	deletedReturns  gap = "deleted-returns"
	deleteKeepsOwn  gap = "delete-keeps-own"
	deleteHangs     gap = "delete-hangs"
	deleteFailed    gap = "delete-failed"
	failedUnlisted  gap = "failed-unlisted"
	failedNoMetric  gap = "failed-no-metric"
	tenantProbes    gap = "tenant-probes"
	slowIsReady     gap = "slow-is-ready"
	stuckIsReady    gap = "stuck-is-ready"
	removedIsReady  gap = "removed-is-ready"
	removedStream   gap = "removed-stream"
	clientStream    gap = "client-stream"
	watchElsewhere  gap = "watch-elsewhere"
	rejoinedRemoved gap = "rejoined-removed"
)

var gaps = map[gap]string{
	unwellLeader:    "a leader whose machine is slow or hangs keeps its leadership",
	unwellSuccessor: "a member whose machine is slow or hangs becomes the leader",
	restlessLeaders: "a member with a slow disk takes leaderships again and again",
	slowCommit:      "a command gets no result if each commit takes seconds",
	floodedLink:     "a group that floods a link holds up its neighbours",
	shrinkAfterLoss: "a removal or deletion right after a loss leaves no majority",
	deletedReturns:  "GroupsAt lists a deleted group, so that programs open it again",
	deleteKeepsOwn:  "Delete succeeds, but the caller's member keeps running",
	deleteHangs:     "Delete outlasts its context at a member that is unwell",
	deleteFailed:    "a group whose members have failed or hang cannot be deleted",
	failedUnlisted:  "GroupsAt and status --all omit a group whose members have failed",
	failedNoMetric:  "a member that has failed has no metrics",
	tenantProbes:    "a command that fails everywhere fails the probes of all processes",
	slowIsReady:     "a member is ready although its machine or disk is many seconds behind",
	stuckIsReady:    "a member is ready although the disks of a majority take no command",
	removedIsReady:  "a removed member reports that it is ready",
	removedStream:   "a stream stalls at a removed member",
	clientStream:    "a client's stream stays with a member that is unwell or has no leader",
	watchElsewhere:  "a fit member's Watch stays with another one that is unwell or has no leader",
	rejoinedRemoved: "a member that has left and joins again reports a removal",
}

var strictGaps = flag.String("gaps", "", `the known gaps that fail the test: names, or "all"`)

// findings count the gaps that all seeds have found. They are safe for concurrent use.
type findings struct {
	mu     sync.Mutex
	counts map[gap]int // guarded by mu
	strict []gap
}

// newFindings returns findings that the test logs at its end.
func newFindings(t *testing.T) *findings {
	f, all := &findings{counts: map[gap]int{}}, slices.Sorted(maps.Keys(gaps))
	for name := range strings.FieldsFuncSeq(*strictGaps, func(r rune) bool { return r == ',' }) {
		switch {
		case name == "all":
			f.strict = all
		case gaps[gap(name)] == "":
			t.Fatalf("-gaps has %q, want all or some of %v", name, all)
		default:
			f.strict = append(f.strict, gap(name))
		}
	}
	t.Cleanup(func() {
		for _, g := range all {
			t.Logf("%5d  %-17s  %s", f.counts[g], g, gaps[g])
		}
	})
	return f
}

// add counts a finding, and reports whether it fails the test. Of a strict gap only the first one
// does, so that a long run goes on to show the others.
func (f *findings) add(g gap) (isFailure bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts[g]++
	return g == noGap || f.counts[g] == 1 && slices.Contains(f.strict, g)
}

// when returns the gap if its circumstance holds, and otherwise noGap.
func (g gap) when(holds bool) gap {
	if holds {
		return g
	}
	return noGap
}
