package main

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// measured runs bench with short turns, and returns its series.
func measured(t *testing.T, flags string) []*series {
	t.Helper()
	file := filepath.Join(t.TempDir(), "report.json")
	args := append(strings.Fields("-rounds 1 -duration 20ms -warmup 0s "+flags), "-json", file)
	if code := run(append(args, "-dir", t.TempDir()), io.Discard, t.Output()); code != exitOK {
		t.Fatalf("got the exit code %d, want %d", code, exitOK)
	}
	r, err := readJSON(file)
	if err != nil || len(r.Series) == 0 {
		t.Fatalf("got %d series and the error %v", len(r.Series), err)
	}
	return r.Series
}

// wantAllRows accepts a row without a figure only if it is optional, or has a reason.
func wantAllRows(t *testing.T, s *series, optional func(row) bool) {
	t.Helper()
	for _, r := range workloadNamed(s.Cell.Workload).rows {
		if r.show(s) == "" && (optional == nil || !optional(r)) {
			t.Errorf("%s has no %q in %+v", s.Contender, r.title, s.Rounds)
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
		if _, err := exec.LookPath("etcd"); err != nil && s.Contender == etcdServer.name {
			continue
		}
		// A busy machine may finish no request in a short turn, and only Linux shows the usage.
		wantAllRows(t, s, func(r row) bool {
			_, _, err := usageOf(os.Getpid())
			return strings.HasSuffix(r.key, "CPU") || err != nil && strings.HasPrefix(r.title, "memory")
		})
	}
}

func TestAContenderThatIsNotInstalledIsLeftOutWithTheRemedy(t *testing.T) {
	all := measured(t, "-workloads kv -contenders etcd -etcd ./absent")
	var page strings.Builder
	renderMarkdown(&page, report{Series: all})
	const want = "Install Debian's etcd-server"
	if got := strings.Count(strings.ReplaceAll(page.String(), "\n", " "), want); got != 1 {
		t.Errorf("got %q %d times, want once, in\n%s", want, got, &page)
	}
}
