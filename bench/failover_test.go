package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func failoverJob(t *testing.T, contender string, s scenario) job {
	j := shortJob(t, contender, "failover")
	j.Cell.Scenario = s
	return j
}

func TestWritesResumeWhenTheLeadersProcessHasEnded(t *testing.T) {
	for _, test := range []struct {
		contender string
		scenario  scenario
	}{
		{ownName, leaderKilled},
		{ownName, leaderKilledAway},
		{ownName, leaderStopped},
		{oursOverRemoting.name, leaderKilled},
		{oursOverRemoting.name, leaderStopped},
		{"etcd-io/raft", leaderKilled},
		{"hashicorp-wal-64", leaderKilled},
		{"dragonboat-pebble", leaderKilled},
	} {
		t.Run(test.contender+", "+string(test.scenario), func(t *testing.T) {
			j := failoverJob(t, test.contender, test.scenario)
			m, err := takeTurn(t.Context(), j, t.Output())
			if err != nil {
				t.Fatal(err)
			}
			if m.FailoverMillis <= 0 || len(m.SyncMicros) == 0 || m.SyncMicros[0] <= 0 {
				t.Errorf("measured %+v", m)
			}
		})
	}
}

func TestOnlySomeContendersAreMeasuredInEachScenario(t *testing.T) {
	for _, test := range []struct {
		contender string
		scenario  scenario
	}{
		{"floor-wal", leaderKilled},
		{"hashicorp-bolt-64", leaderKilled},
		{"etcd-io/raft", leaderKilledAway},
		{"etcd-io/raft", leaderStopped},
	} {
		j := failoverJob(t, test.contender, test.scenario)
		if _, err := takeTurn(t.Context(), j, t.Output()); !errors.Is(err, errCannot) {
			t.Errorf("%s, %s: got %v, want %v", test.contender, test.scenario, err, errCannot)
		}
	}
}

func TestTheFailoverTableHasMediansMaximaAndSyncs(t *testing.T) {
	away := &series{Contender: ownName, Cell: cell{Workload: "failover", Scenario: leaderKilledAway}}
	peer := &series{Contender: "etcd-io/raft", Cell: cell{Workload: "failover", Scenario: leaderKilled}}
	syncs := []float64{400}
	for _, ms := range []float64{5.25, 700, 1204} {
		away.Rounds = append(away.Rounds, measurement{FailoverMillis: ms, SyncMicros: syncs})
		peer.Rounds = append(peer.Rounds, measurement{FailoverMillis: 2 * ms})
	}
	wantTables(t, []*series{peer, away}, "Medians of 3 rounds.",
		"| **raftactor**: kill -9, client in another process | 700 ms | 1.20 s | 400 µs | "+
			"| etcd-io/raft: kill -9 | 1.40 s | 2.41 s |")
}

func TestFailoverHasMoreRoundsUnlessAskedOtherwise(t *testing.T) {
	tests := map[string]int{"": 30, "-quick": 5, "-rounds 2": 2, "-quick -rounds 7": 7}
	for args, want := range tests {
		o, err := parse(strings.Fields("-workloads W1,failover "+args), &strings.Builder{})
		if err != nil {
			t.Fatal(err)
		}
		if got := o.roundsOf(cell{Workload: "failover"}); got != want {
			t.Errorf("%q: got %d rounds, want %d", args, got, want)
		}
	}
}

// An interrupted turn leaves no process behind that could still write to the directory, which the
// driver then removes.
func TestAnInterruptEndsAllProcessesOfATurn(t *testing.T) {
	if _, err := os.Stat("/proc/self/environ"); err != nil {
		t.Skip("the processes are found by /proc")
	}
	t.Setenv("RAFTACTOR_BENCH_TEST", t.TempDir()) // inherited by all processes of the turn
	j := failoverJob(t, ownName, leaderKilled)
	j.WarmUp = time.Hour
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := runTurn(ctx, j)
		ended <- err
	}()
	for want := 1 + replicaCount; len(heirs(t)) < want; {
		select {
		case err := <-ended:
			t.Fatalf("the turn ended before there were %d processes: %v", want, err)
		case <-time.After(10 * time.Millisecond):
		}
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	if left := heirs(t); len(left) > 0 {
		t.Errorf("processes %v are left", left)
	}
}

// heirs are the processes that were started with this test's environment.
func heirs(t *testing.T) (pids []string) {
	files, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		t.Fatal(err)
	}
	want := "RAFTACTOR_BENCH_TEST=" + os.Getenv("RAFTACTOR_BENCH_TEST")
	for _, file := range files {
		environment, err := os.ReadFile(file)
		if err == nil && strings.Contains(string(environment), want) {
			pids = append(pids, filepath.Base(filepath.Dir(file)))
		}
	}
	return pids
}
