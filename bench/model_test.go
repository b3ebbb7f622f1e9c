package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/report"
)

// measuredOnModel runs bench on the slow volume, and returns its report and the report's file.
func measuredOnModel(t *testing.T, flags string) (report.Report, string) {
	t.Helper()
	if err := cloud.Check(); err != nil {
		t.Skip(err)
	}
	file := filepath.Join(t.TempDir(), "report.json")
	args := strings.Fields("-volume slow -rounds 1 -duration 200ms -warmup 0s -payload 16 " + flags)
	if code := run(append(args, "-json", file), io.Discard, t.Output()); code != exitOK {
		t.Fatalf("got the exit code %d, want %d", code, exitOK)
	}
	r, err := report.ReadJSON(file)
	if err != nil || len(r.Series) == 0 || r.Model == nil {
		t.Fatalf("got %+v, %v, want series and a model", r, err)
	}
	return r, file
}

// The round trip alone would be faster than the limit, and so would the volume.
func TestNoContenderBeatsThePhysicalLimit(t *testing.T) {
	const limitMicros = 2000 + 3000*0.8
	for _, flags := range []string{"-workloads W3,latency", "-workloads W2 -slices -rounds 2"} {
		r, _ := measuredOnModel(t,
			"-rtt 2ms -rate 200 -concurrency 1 -contenders raftactor,etcd-io/raft "+flags)
		for _, s := range r.Series {
			if m := s.Rounds[0]; m.Requests > 0 && m.P50Micros < limitMicros {
				t.Errorf("%s in %v: got %v µs, want at least %v",
					s.Contender, s.Cell, m.P50Micros, limitMicros)
			}
		}
	}
}

func TestFailoverAndGroupsRunOnTheModel(t *testing.T) {
	r, _ := measuredOnModel(t, "-workloads failover -contenders raftactor")
	if got := slices.Min(r.Series[0].Rounds[0].SyncMicros); got < 3000*0.8 {
		t.Errorf("got a sync of %v µs, want that of the slow volume", got)
	}
	r, _ = measuredOnModel(t, "-workloads groups -groups 2 -settle 0s -contenders raftactor-json")
	wantAllRows(t, r.Series[0], nil)
}

func TestEachFormOfAReportNamesTheModel(t *testing.T) {
	_, file := measuredOnModel(t, "-workloads W3 -concurrency 1 -contenders raftactor-json")
	for _, flag := range []string{"-markdown", "-chart"} {
		var table strings.Builder
		name := filepath.Join(t.TempDir(), "output")
		run([]string{"-show", file, flag, name}, &table, t.Output())
		written, _ := os.ReadFile(name)
		for _, got := range []string{table.String(), string(written)} {
			if !strings.Contains(got, "a model of cloud hardware") ||
				!strings.Contains(got, "IOPS") {
				t.Errorf("%s: got\n%s\nwant the model and its volume", flag, got)
			}
		}
	}
}

func TestFlagsThatDoNotFitTheModelAreRejected(t *testing.T) {
	for args, want := range map[string]string{
		"-volume fast -workloads W1,W3":            "allowed are W2, W3, R2, R3, latency",
		"-rtt 1ms -dir /mnt":                       "the model has its own volumes",
		"-rtt 1ms -show report.json":               "-show measures nothing",
		"-rtt 1ms -slices -payload 16,17,18,19,20": "name fewer",
		"-rtt -1ms": "from 0s to 1s",
	} {
		_, err := parse(strings.Fields(args), io.Discard)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}

func TestTheModelLeavesOutDefaultWorkloadsThatDoNotFit(t *testing.T) {
	for args, want := range map[string]string{
		"-volume slow":           "W2,W3",
		"-rtt 30ms -quick":       "W2,W3",
		"-rtt 0s -workloads all": "W2,W3,R2,R3,latency,snapshots,failover,groups",
	} {
		o, err := parse(strings.Fields(args), io.Discard)
		if got := strings.Join(o.workloads, ","); err != nil || got != want {
			t.Errorf("%s: got %s, %v, want %s", args, got, err, want)
		}
	}
}
