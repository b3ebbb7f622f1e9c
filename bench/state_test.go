package main

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/contender/kv"
	"example.com/raftactor/bench/internal/report"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/workload"
)

// wantAllRows accepts a row without a figure only if it is optional, or has a reason.
func wantAllRows(t *testing.T, s *report.Series, optional func(workload.Row) bool) {
	t.Helper()
	for _, r := range workload.Named(s.Cell.Workload).Rows {
		isKnown := func(m workload.Measurement) bool {
			_, ok := m.Figures[r.Key]
			return ok || m.Missing[r.Key] != ""
		}
		if !slices.ContainsFunc(s.Rounds, isKnown) && (optional == nil || !optional(r)) {
			t.Errorf("%s has no %q in %+v", s.Contender, r.Title, s.Rounds)
		}
	}
}

func TestTheProbeOfALargeStateHasAllRows(t *testing.T) {
	s := measured(t, "-workloads state -keys 2000 -contenders raftactor.Map")[0]
	wantAllRows(t, s, nil)
	if got := s.Rounds[0].Figures["rest"]; got < 2000*118 {
		t.Errorf("got %v bytes at rest, want more than the entries have", got)
	}
}

func TestEachStoreHasAllRows(t *testing.T) {
	for _, s := range measured(t, "-workloads kv -keys 100") {
		if _, err := exec.LookPath("etcd"); err != nil && s.Contender == kv.Etcd.Name {
			continue
		}
		// A busy machine may finish no request in a short turn, and only Linux shows the usage.
		wantAllRows(t, s, func(r workload.Row) bool {
			_, _, err := subprocess.UsageOf(os.Getpid())
			return strings.HasSuffix(r.Key, "CPU") ||
				err != nil && strings.HasPrefix(r.Title, "memory")
		})
	}
}

func TestAContenderThatIsNotInstalledIsLeftOutWithTheRemedy(t *testing.T) {
	all := measured(t, "-workloads kv -contenders etcd -etcd ./absent")
	var page strings.Builder
	if err := report.WriteMarkdown("-", "", report.Report{Series: all}, &page); err != nil {
		t.Fatal(err)
	}
	const want = "Install Debian's etcd-server"
	if got := strings.Count(strings.ReplaceAll(page.String(), "\n", " "), want); got != 1 {
		t.Errorf("got %q %d times, want once, in\n%s", want, got, &page)
	}
}
