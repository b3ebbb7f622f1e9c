package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/report"
)

// The program of the tests runs itself again for turns and replicas, too.
func TestMain(m *testing.M) {
	if code, is := beProcess(); is {
		os.Exit(code)
	}
	os.Exit(m.Run())
}

func TestAReportThatWasWrittenIsShownAgain(t *testing.T) {
	file := filepath.Join(t.TempDir(), "report.json")
	r := report.Report{Series: measured(t,
		"-workloads W1 -payload 16 -concurrency 1,8 -contenders raftactor,null")}
	if err := report.WriteJSON(file, r, nil); err != nil {
		t.Fatal(err)
	}
	var want, got, errors strings.Builder
	report.Render(&want, r)
	if code := run([]string{"-show", file}, &got, &errors); code != exitOK ||
		got.String() != want.String() {
		t.Errorf("exit code %d, %s\n%s\nwant\n%s", code, &errors, &got, &want)
	}
	if code := run([]string{"-show", "main_test.go"}, &got, &errors); code != exitFailed ||
		!strings.Contains(errors.String(), "no report") {
		t.Errorf("exit code %d, %s", code, &errors)
	}
}

// measured runs bench with short turns, and returns its series.
func measured(t *testing.T, flags string) []*report.Series {
	t.Helper()
	file := filepath.Join(t.TempDir(), "report.json")
	args := append(strings.Fields("-rounds 1 -duration 20ms -warmup 0s "+flags), "-json", file)
	if code := run(append(args, "-dir", t.TempDir()), io.Discard, t.Output()); code != exitOK {
		t.Fatalf("got the exit code %d, want %d", code, exitOK)
	}
	r, err := report.ReadJSON(file)
	if err != nil || len(r.Series) == 0 {
		t.Fatalf("got %d series and the error %v", len(r.Series), err)
	}
	return r.Series
}
