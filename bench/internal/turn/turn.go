package turn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/workload"
)

// Limits of the phases that are not measured.
const (
	checkTime     = 5 * time.Minute
	checkPatience = 15 * time.Second // with replicas that apply nothing
	settleTime    = 3 * time.Second  // until idle groups are idle
)

// errCannot is what a turn says that a contender is not made for.
var errCannot = errors.New("the contender cannot do that")

// take starts a contender, measures it, checks what it has done, and stops
// it. Other replicas run in processes of their own if the workload says so.
func take(ctx context.Context, j workload.Job, log io.Writer) (m workload.Measurement, err error) {
	c, err := lineup.Named(j.Contender)
	if err != nil {
		return m, err
	}
	w := workload.Named(j.Cell.Workload)
	if !c.Can(w) {
		return m, errCannot
	}
	if c.Measure != nil {
		return c.Measure(ctx, j)
	}
	p, err := newPlan(w.Kind, j, log)
	if err != nil {
		return m, err
	}
	if w.Kind == workload.InGroups {
		return measureGroups(ctx, j, p)
	}
	if w.Kind == workload.InFailover {
		return failOver(ctx, c, j, p)
	}
	before, err := meter.SettledUsage()
	if err != nil {
		return m, err
	}
	d, err := deploy(ctx, c, p)
	if err != nil {
		return m, err
	}
	defer func() {
		if stopped := d.stop(); err == nil && stopped != nil {
			err = fmt.Errorf("stopping: %w", stopped)
		}
	}()
	if err := d.placeLeader(ctx, c.Entry); err != nil {
		return m, err
	}
	if w.Idle {
		return d.idle(ctx, j, before)
	}
	if w.Kind == workload.InSnapshots {
		return d.busyWithSnapshots(ctx, j)
	}
	return d.busy(ctx, j, w.Reads)
}

// newPlan finds places for the replicas.
func newPlan(k workload.Kind, j workload.Job, log io.Writer) (contender.Plan, error) {
	if k == workload.InSnapshots {
		k = workload.InProcesses
	}
	p := contender.Plan{Kind: k, Groups: max(1, j.Cell.Groups), Log: log}
	p.SnapshotEntries = j.SnapshotEntries()
	for number := uint64(1); number <= contender.ReplicaCount; number++ {
		e := contender.Endpoint{Number: number}
		if k != workload.InMemory {
			e.Dir = ReplicaDir(j.Dir, number)
			if err := os.MkdirAll(e.Dir, 0o700); err != nil {
				return p, err
			}
		}
		p.Members = append(p.Members, e)
		if k == workload.InMemory || k == workload.InProcess ||
			k == workload.InProcesses && number == 1 {
			p.Here = append(p.Here, number)
		}
	}
	if k == workload.InMemory {
		return p, nil
	}
	addresses, err := subprocess.FreeAddresses(contender.ReplicaCount)
	for i, address := range addresses {
		p.Members[i].Address = address
	}
	return p, err
}

// ReplicaDir returns the directory of a replica's store, below the directory of a job.
func ReplicaDir(dir string, number uint64) string {
	return filepath.Join(dir, fmt.Sprint("replica-", number))
}
