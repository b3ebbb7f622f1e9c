package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
)

func TestMain(m *testing.M) {
	runIfChild()
	os.Exit(m.Run())
}

func expectRun(t *testing.T, s settings, value int, lines ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var out bytes.Buffer
	if err := run(ctx, s, &out); err != nil {
		t.Fatalf("%+v: got %q, %v", s, out.String(), err)
	}
	last := fmt.Sprintf("ok: %d increments, value %d on 2 of 2 members\n", s.increments, value)
	for _, want := range append(lines, last) {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%+v: got %q, want %q", s, out.String(), want)
		}
	}
}

func TestRunsOnOneDirectoryContinueEachOther(t *testing.T) {
	dir := t.TempDir()
	expectRun(t, settings{dir: dir, increments: 50}, 50, "the leader stops")
	expectRun(t, settings{dir: dir, increments: 3000, processes: true}, 3050, "the leader is killed")
	expectRun(t, settings{dir: dir, increments: 50, processes: true}, 3100)
	expectRun(t, settings{dir: dir, increments: 1}, 3101)
	expectRun(t, settings{dir: dir}, 3101)
}

// The example of the releases 0.2 and 0.3 has stored a Value.
func TestTheDataOfAValueOpens(t *testing.T) {
	dir := t.TempDir()
	values, err := raftactor.OpenLocal(newSystem(os.Stderr), group, 3, raftactor.Options{Dir: dir},
		func(total *int, increment int) (int, error) {
			*total += increment
			return *total, nil
		})
	must(t, err)
	for _, v := range values {
		_, err = v.Propose(t.Context(), 10)
		must(t, err)
		must(t, v.Snapshot(t.Context()))
	}
	for _, v := range values {
		must(t, v.Close(t.Context()))
	}
	expectRun(t, settings{dir: dir, increments: 5}, 35)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
