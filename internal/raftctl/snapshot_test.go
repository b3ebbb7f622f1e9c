package raftctl

import (
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

func TestAllMembersOfAProcessTakeSnapshots(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)
		a, b, failing := openIn(t, p[0], "a"), openIn(t, p[0], "b"), openIn(t, p[0], "c")
		propose(t, a, "one")
		_, _ = failing.Propose(withDeadline(t), "poison")
		<-failing.Done()
		snapshot := func(flags ...string) []string { return at(p, append(flags, "--all")...) }
		timed(t, exitOK, "current snapshots of 2 groups", snapshot("snapshot")...)
		for _, v := range []*list{a, b} {
			s, err := v.Status(t.Context())
			must(t, err)
			if s.SnapshotIndex != s.AppliedIndex {
				t.Errorf("got a snapshot at %d, want %d", s.SnapshotIndex, s.AppliedIndex)
			}
		}
		out := timed(t, exitOK, `"c": the member has failed`, snapshot("snapshot", "--json")...)
		if strings.Count(out, "\n") != 2 || !strings.HasPrefix(out, `{"group":"a","member":1,`) {
			t.Errorf("got %q, want a line of JSON for each of two groups", out)
		}
		timed(t, exitFailed, "of one process", snapshot("snapshot", "--at", freeAddress(t))...)

		p[0].Disk.SetSnapshotDelay(8 * time.Second) // each group has its own timeout
		propose(t, a, "two")
		propose(t, b, "two")
		timed(t, exitOK, "2 groups", snapshot("snapshot")...)
		propose(t, a, "three")
		timed(t, exitFailed, "failed for 1 of 3 groups", snapshot("snapshot", "--timeout=5s")...)
	})
}
