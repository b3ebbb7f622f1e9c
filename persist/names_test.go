package persist

import (
	"strings"
	"testing"

	"example.com/raftactor/internal/platform/osfile"
)

func TestGroupsKeepTheirSnapshotsWhateverWindowsMakesOfTheirNames(t *testing.T) {
	groups := []string{"ann", "Ann", "ann.", "con", "NUL", "users.aux"}
	dir := t.TempDir()
	s := mustOpen(t, dir, quiet())
	for _, group := range groups {
		m := mustMember(t, s, group, 1)
		growSegments(t, s, m, len(s.wal.segments)+1)
		must(t, m.Log().Compact(makeSnapshot(t, m, 1, 1, 10), 1))
		commitAll(t, s, m)
	}
	must(t, s.Close())
	s = mustOpen(t, dir, quiet()) // it opens each snapshot
	defer s.Close()
	for _, group := range groups {
		if got := mustMember(t, s, group, 1).Log().Snapshot().Index; got != 1 {
			t.Errorf("%s: got a snapshot at %d, want 1", group, got)
		}
	}
}

func TestAGroupIsRejectedOnlyWhereItsSnapshotsWouldBeADevice(t *testing.T) {
	s := mustOpen(t, t.TempDir(), quiet())
	defer s.Close()
	_, err := s.Open("aux.users", 1)
	if !osfile.IsReserved("aux.txt") {
		must(t, err)
	} else if err == nil || !strings.Contains(err.Error(), "before the first dot") {
		t.Errorf("got %v, want an error with a remedy", err)
	}
}
