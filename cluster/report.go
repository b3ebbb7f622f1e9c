package raftcluster

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/hosting"
	"example.com/raftactor/internal/platform/persystem"
)

// raftctl and the status page know only the statuses of Raft members. So each process adds the
// cluster's problems to the status of its member in the cluster's group.
//
// A fault keeps the process from serving grains. It becomes the problem GRAINS_UNAVAILABLE, which
// stops the scripts before they go on to the next host. All other problems of [Status] become
// notes, because they must not stop a deployment: it causes some of them itself, such as different
// durable kinds, and it is the cure for others, such as a grain that fails to start.

const (
	// notesPause is the time between two updates of the notes.
	notesPause = time.Second
	// checkupPause is longer, because a checkup visits every grain.
	checkupPause = 5 * time.Second
)

// A reporter supplies the [persystem.GrainReport] of a member.
type reporter struct {
	*Provider
	// notes is the report without its faults, or nil. Notes cost too much for each status.
	notes atomic.Pointer[persystem.GrainReport]
}

func (r *reporter) report() (report persystem.GrainReport) {
	if notes := r.notes.Load(); notes != nil {
		report = *notes
	}
	report.Faults = r.faults()
	return report
}

// faults returns the reasons why this process cannot run or call grains now. A process that shuts
// down has none, because it is meant to stop serving.
func (r *reporter) faults() []string {
	if !r.isOpen() {
		return []string{noLease}
	}
	if r.renewer.IsLeaving.Load() || r.running.Err() != nil {
		return nil
	}
	var faults []string
	if !r.isReady() && !r.reach.IsCutOff() {
		faults = []string{noLease}
	}
	return slices.Concat(faults, r.reach.Problems(),
		r.router.Current().Copies.Faults(r.cluster.ActorSystem.ID))
}

// run updates the notes until ctx is done.
func (r *reporter) run(ctx context.Context) {
	var grains hosting.Checkup
	var checkedAt clock.Instant
	for clock.Wait(ctx, notesPause, nil) {
		if clock.Now()-checkedAt >= checkupPause {
			grains, checkedAt = r.activator.Check(), clock.Now()
		}
		r.updateNotes(ctx, grains)
	}
}

func (r *reporter) updateNotes(ctx context.Context, grains hosting.Checkup) {
	ctx, cancel := context.WithTimeout(ctx, notesPause)
	defer cancel()
	v, faults := r.router.Current(), r.faults()
	shared := slices.Concat(r.sharedProblems(v, r.layout(v)), r.clusterNotes(ctx, v))
	r.notes.Store(&persystem.GrainReport{
		Notes: r.localProblems(ctx, grains),
		SharedNotes: slices.DeleteFunc(shared, func(note string) bool {
			return slices.Contains(faults, note)
		}),
	})
}
