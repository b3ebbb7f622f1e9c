package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/report"
)

func TestManyGroupsHaveAllRows(t *testing.T) {
	for _, s := range measured(t, "-workloads groups -groups 3 -settle 0s -turn-limit 5m") {
		wantAllRows(t, s, nil)
		if m := s.Rounds[0]; len(m.Missing) > 0 || m.Figures["start"] <= 0 ||
			m.Figures["resume"] <= 0 {
			t.Errorf("%s has measured %+v", s.Contender, m)
		}
	}
}

func TestATurnThatExceedsItsLimitIsShownAsSuch(t *testing.T) {
	flags := "-workloads groups -groups 1 -settle 1h -turn-limit 200ms -contenders " +
		ours.JSON.Name
	var out strings.Builder
	report.Render(&out, report.Report{Series: measured(t, flags)})
	const want = "| operations per second | turn over 200ms |"
	if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("no %q in\n%s", want, &out)
	}
}

func TestTheLoadOfManyGroupsHasProfiles(t *testing.T) {
	cpu, memory := filepath.Join(t.TempDir(), "cpu"), filepath.Join(t.TempDir(), "memory")
	measured(t, "-workloads groups -groups 3 -settle 0s -turn-limit 5m -contenders "+ours.JSON.Name+
		" -cpuprofile "+cpu+" -memprofile "+memory)
	for _, name := range []string{cpu, memory} {
		if data, err := os.ReadFile(name); len(data) == 0 {
			t.Errorf("got no profile in %s: %v", name, err)
		}
	}
}
