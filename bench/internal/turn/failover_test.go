package turn

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/workload"
)

func failoverJob(t *testing.T, contender string, s workload.Scenario) workload.Job {
	j := shortJob(t, contender, "failover")
	j.Cell.Scenario = s
	return j
}

func TestWritesResumeWhenTheLeadersProcessHasEnded(t *testing.T) {
	for _, test := range []struct {
		contender string
		scenario  workload.Scenario
	}{
		{ours.Name, workload.LeaderKilled},
		{ours.Name, workload.LeaderKilledAway},
		{ours.Name, workload.LeaderStopped},
		{ours.OverRemoting.Name, workload.LeaderKilled},
		{ours.OverRemoting.Name, workload.LeaderStopped},
		{"etcd-io/raft", workload.LeaderKilled},
		{"hashicorp-wal-64", workload.LeaderKilled},
		{"dragonboat-pebble", workload.LeaderKilled},
	} {
		t.Run(test.contender+", "+string(test.scenario), func(t *testing.T) {
			j := failoverJob(t, test.contender, test.scenario)
			m, err := take(t.Context(), j, t.Output())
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
		scenario  workload.Scenario
	}{
		{"floor-wal", workload.LeaderKilled},
		{"hashicorp-bolt-64", workload.LeaderKilled},
		{"etcd-io/raft", workload.LeaderKilledAway},
		{"etcd-io/raft", workload.LeaderStopped},
	} {
		j := failoverJob(t, test.contender, test.scenario)
		if _, err := take(t.Context(), j, t.Output()); !errors.Is(err, errCannot) {
			t.Errorf("%s, %s: got %v, want %v", test.contender, test.scenario, err, errCannot)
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
	j := failoverJob(t, ours.Name, workload.LeaderKilled)
	j.WarmUp = time.Hour
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := Run(ctx, j)
		ended <- err
	}()
	for want := 1 + contender.ReplicaCount; len(heirs(t)) < want; {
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
