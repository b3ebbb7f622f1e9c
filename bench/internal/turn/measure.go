package turn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"example.com/raftactor/bench/internal/arrival"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/workload"
	"example.com/raftactor/internal/platform/retry"
)

// busy measures the loads of a job.
func (d *deployment) busy(
	ctx context.Context, j workload.Job, reads bool,
) (m workload.Measurement, err error) {
	if reads {
		if err := d.leader.Read(ctx); errors.Is(err, load.ErrNoReads) {
			return m, errCannot
		}
	}
	var results []workload.Measurement
	for i, outstanding := range j.Loads() {
		l := load.New(d.leader, reads, j.Cell.PayloadBytes, outstanding)
		if j.Cell.PerSecond > 0 {
			l.Arrivals = arrival.NewSchedule(j.Cell.PerSecond, j.Seed)
		}
		for k, earlier := range d.proposers[:min(len(d.proposers), outstanding)] {
			l.Workers[k].Acknowledged = earlier.Acknowledged
		}
		d.proposers = slices.Concat(l.Workers, d.proposers[min(len(d.proposers), outstanding):])
		warmUp := j.WarmUp
		if i == 0 {
			warmUp += j.FirstWarmUp
		}
		if m, err = d.measure(ctx, j, l, warmUp); err != nil {
			return m, err
		}
		checking, cancel := context.WithTimeout(ctx, checkTime)
		err := check(checking, d.tallies, d.proposers)
		if cancel(); err != nil {
			return m, err
		}
		results = append(results, m)
	}
	m = results[0]
	m.Then = results[1:]
	return m, nil
}

func (d *deployment) measure(
	ctx context.Context, j workload.Job, l *load.Load, warmUp time.Duration,
) (m workload.Measurement, err error) {
	var before, after meter.Usage
	var profiling *meter.Profiling
	begin := func() (err error) {
		if profiling, err = j.Profiles.Begin(); err != nil {
			return err
		}
		before, err = d.usage()
		return err
	}
	end := func() (err error) {
		after, err = d.usage()
		return errors.Join(err, profiling.End())
	}
	took, err := l.Run(ctx, warmUp, j.Duration, begin, end)
	if err != nil {
		return m, err
	}
	m = summarize(l.Latencies(), took, before, after)
	m.HasRandomArrivals = l.Arrivals != nil
	return m, nil
}

func summarize(
	latencies *hdrhistogram.Histogram, took time.Duration, before, after meter.Usage,
) workload.Measurement {
	each := 1 / float64(max(1, latencies.TotalCount()))
	return workload.Measurement{
		Requests: uint64(latencies.TotalCount()), Seconds: took.Seconds(),
		PerSecond:     float64(latencies.TotalCount()) / took.Seconds(),
		P50Micros:     load.PercentileMicros(latencies, 50),
		P99Micros:     load.PercentileMicros(latencies, 99),
		LongestMicros: load.PercentileMicros(latencies, 100),
		CPUMicros:     (after.CPUSeconds - before.CPUSeconds) * 1e6 * each,
		Allocations:   float64(after.Allocations-before.Allocations) * each,
		AllocBytes:    float64(after.AllocBytes-before.AllocBytes) * each,
		PeakBytes:     float64(after.PeakBytes),
	}
}

// idle measures groups that do nothing.
func (d *deployment) idle(
	ctx context.Context, j workload.Job, empty meter.Usage,
) (m workload.Measurement, err error) {
	retry.Sleep(ctx, settleTime)
	before, err := meter.SettledUsage()
	if err != nil {
		return m, err
	}
	start := time.Now()
	retry.Sleep(ctx, j.Duration)
	if err := ctx.Err(); err != nil {
		return m, err
	}
	after, err := meter.OwnUsage()
	if err != nil {
		return m, err
	}
	took := time.Since(start).Seconds()
	groups := float64(j.Cell.Groups)
	return workload.Measurement{
		Seconds:            took,
		IdleCPUPercent:     100 * (after.CPUSeconds - before.CPUSeconds) / took,
		BytesPerGroup:      (float64(before.LiveBytes) - float64(empty.LiveBytes)) / groups,
		GoroutinesPerGroup: float64(before.Goroutines-empty.Goroutines) / groups,
		PeakBytes:          float64(after.PeakBytes),
	}, nil
}

// busyWithSnapshots fills the state, measures the load, and counts the leader's snapshots.
func (d *deployment) busyWithSnapshots(
	ctx context.Context, j workload.Job,
) (m workload.Measurement, err error) {
	r := d.leader.(contender.Snapshotter)
	if err := r.Fill(ctx, j.Cell.Keys); err != nil {
		return m, fmt.Errorf("fill the state: %w", err)
	}
	// A tally is a linearizable read, so each follower has the state afterwards.
	if _, err := d.tallies(); err != nil {
		return m, err
	}
	if err := d.leader.Lead(ctx); err != nil {
		return m, err
	}
	record := r.CountSnapshots()
	if m, err = d.busy(ctx, j, false); err != nil {
		return m, err
	}
	err = record(ctx, &m)
	return m, err
}
