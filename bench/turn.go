package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Limits of the phases that are not measured.
const (
	startTime     = 60 * time.Second
	checkTime     = 5 * time.Minute
	checkPatience = 15 * time.Second // with replicas that apply nothing
	settleTime    = 3 * time.Second  // until idle groups are idle
)

// errCannot is what a turn says that a contender is not made for.
var errCannot = errors.New("the contender cannot do that")

// takeTurn starts a contender, measures it, checks what it has done, and stops
// it. Other replicas run in processes of their own if the workload says so.
func takeTurn(ctx context.Context, j job, log io.Writer) (m measurement, err error) {
	c, err := contenderNamed(j.Contender)
	if err != nil {
		return m, err
	}
	w := workloadNamed(j.Cell.Workload)
	if !c.can(w) {
		return m, errCannot
	}
	if c.measure != nil {
		return c.measure(ctx, j)
	}
	p, err := newPlan(w.kind, j, log)
	if err != nil {
		return m, err
	}
	if w.kind == inGroups {
		return measureGroups(ctx, j, p)
	}
	if w.kind == inFailover {
		return failOver(ctx, c, j, p)
	}
	before, err := settledUsage()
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
	if err := d.placeLeader(ctx, c.entry); err != nil {
		return m, err
	}
	if w.idle {
		return d.idle(ctx, j, before)
	}
	if w.kind == inSnapshots {
		return d.busyWithSnapshots(ctx, j)
	}
	return d.busy(ctx, j, w.reads)
}

// newPlan finds places for the replicas.
func newPlan(k kind, j job, log io.Writer) (plan, error) {
	if k == inSnapshots {
		k = inProcesses
	}
	p := plan{kind: k, groups: max(1, j.Cell.Groups), log: log}
	p.snapshotEntries = j.snapshotEntries()
	for number := uint64(1); number <= replicaCount; number++ {
		e := endpoint{number: number}
		if k != inMemory {
			e.dir = replicaDir(j.Dir, number)
			if err := os.MkdirAll(e.dir, 0o700); err != nil {
				return p, err
			}
		}
		p.members = append(p.members, e)
		if k == inMemory || k == inProcess || k == inProcesses && number == 1 {
			p.here = append(p.here, number)
		}
	}
	if k == inMemory {
		return p, nil
	}
	addresses, err := freeAddresses(replicaCount)
	for i, address := range addresses {
		p.members[i].address = address
	}
	return p, err
}

// replicaDir returns the directory of a replica's store, below the directory of a job.
func replicaDir(dir string, number uint64) string {
	return filepath.Join(dir, fmt.Sprint("replica-", number))
}

// freeAddresses returns different addresses on loopback that are free now.
func freeAddresses(count int) (all []string, err error) {
	for range count {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer l.Close() // all are held until the last is found
		all = append(all, l.Addr().String())
	}
	return all, nil
}
