package turn

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/workload"
)

func shortJob(t *testing.T, contender, workloadName string) workload.Job {
	return workload.Job{
		Cell:      workload.Cell{Workload: workloadName, PayloadBytes: 64, Outstanding: 4},
		Contender: contender, WarmUp: 10 * time.Millisecond, Duration: 50 * time.Millisecond,
		Dir: t.TempDir(),
	}
}

// The processes of replicas are those of this test program.
func TestATurnMeasuresAndChecks(t *testing.T) {
	for contender, workloads := range map[string]string{
		"null": "W1", "floor-mem": "W1", "floor-wal": "W2 W3",
		ours.Name: "W1 W2 W3 R1", ours.Remoting.Name: "W2",
		ours.JSON.Name: "W1 R3", ours.Protobuf.Name: "W3", "raftactor-nested": "W1",
		"etcd-io/raft": "W1 W2 W3 R1", "etcd-io/raft-async": "W2 R2", "etcd-io/raft-json": "W1",
		ours.Follower.Name: "W3", ours.Connected.Name: "W3", ours.Echo.Name: "W3",
		"etcd-io/raft-follower": "W3", "etcd-io/raft-async-follower": "W3",
		"dragonboat-tan-follower": "W3",
		"hashicorp-inmem-64":      "W1 R1", "hashicorp-wal-64": "W2 R2", "hashicorp-bolt-64": "W2",
		"hashicorp-inmem-1024": "W1", "hashicorp-wal-1024": "W2", "hashicorp-bolt-1024": "W2",
		"dragonboat-mem": "W1 R1", "dragonboat-pebble": "W2", "dragonboat-tan": "W2 R2",
	} {
		for workloadName := range strings.FieldsSeq(workloads) {
			t.Run(contender+" "+workloadName, func(t *testing.T) {
				if strings.HasPrefix(contender, "dragonboat") {
					t.Parallel() // waits for an election
				}
				var m workload.Measurement
				// A busy disk may need longer than a short turn for one request.
				for d := 50 * time.Millisecond; m.Requests == 0 && d < time.Minute; d *= 4 {
					j := shortJob(t, contender, workloadName)
					j.Duration = d
					var err error
					if m, err = take(t.Context(), j, t.Output()); err != nil {
						t.Fatal(err)
					}
				}
				if m.Requests == 0 || m.PerSecond <= 0 || m.P50Micros <= 0 ||
					m.P99Micros < m.P50Micros || m.PeakBytes == 0 {
					t.Errorf("measured %+v", m)
				}
			})
		}
	}
}

func TestAContenderIsNotAskedForWhatItCannotDo(t *testing.T) {
	for contender, workloads := range map[string]string{
		"floor-wal": "W1 R2", "hashicorp-inmem-64": "W5", ours.Ask.Name: "R1 W5 latency",
	} {
		for workload := range strings.FieldsSeq(workloads) {
			_, err := take(t.Context(), shortJob(t, contender, workload), io.Discard)
			if !errors.Is(err, errCannot) {
				t.Errorf("%s, %s: got %v, want %v", contender, workload, err, errCannot)
			}
		}
	}
}

func TestATurnRunsInAProcessOfItsOwn(t *testing.T) {
	o, err := Run(t.Context(), shortJob(t, "floor-mem", "W1"))
	if err != nil || o.Error != "" || o.Measurement.Requests == 0 {
		t.Errorf("got %+v, %v", o, err)
	}
}

func TestAnInterruptEndsTheProcessOfATurn(t *testing.T) {
	j := shortJob(t, "floor-mem", "W1")
	j.Duration = time.Hour
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := Run(ctx, j); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

// failing has acknowledged nothing when it fails.
type failing struct{ planted }

func (*failing) Propose(context.Context, []byte) error { return errors.New("no disk") }

func TestAFailedProposalFailsTheTurn(t *testing.T) {
	d := &deployment{leader: &failing{}}
	_, err := d.busy(t.Context(), shortJob(t, "failing", "W1"), false)
	if err == nil || !strings.Contains(err.Error(), "no disk") {
		t.Errorf("got %v", err)
	}
}
