package looptest_test

import (
	"sync"
	"testing"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/raftpb"
)

// A probe that misses a problem for a moment would report the member as healthy.
func TestAProblemStaysVisibleWhileItIsReplaced(t *testing.T) {
	var problems core.Problems
	problems.Report(raftpb.Problem_DISK_FULL, 0, "first")
	var reporter sync.WaitGroup
	defer reporter.Wait()
	reporter.Go(func() {
		for range 50_000 {
			problems.Report(raftpb.Problem_DISK_FULL, 0, "again")
		}
	})
	for range 200_000 {
		if got := problems.All(); len(got) != 1 {
			t.Fatalf("got %v, want one problem", got)
		}
	}
}
