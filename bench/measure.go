package main

import (
	"context"
	"errors"
	"runtime"
	"runtime/debug"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"example.com/raftactor/bench/internal/arrival"
)

// busy measures the loads of a job.
func (d *deployment) busy(ctx context.Context, j job, reads bool) (m measurement, err error) {
	if reads {
		if err := d.leader.read(ctx); errors.Is(err, errNoReads) {
			return m, errCannot
		}
	}
	var results []measurement
	for i, outstanding := range j.loads() {
		l := newLoad(d.leader, reads, j.Cell.PayloadBytes, outstanding)
		if j.Cell.PerSecond > 0 {
			l.arrivals = arrival.NewSchedule(j.Cell.PerSecond, j.Seed)
		}
		for k, earlier := range d.proposers[:min(len(d.proposers), outstanding)] {
			l.workers[k].acknowledged = earlier.acknowledged
		}
		d.proposers = slices.Concat(l.workers, d.proposers[min(len(d.proposers), outstanding):])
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
	ctx context.Context, j job, l *load, warmUp time.Duration,
) (m measurement, err error) {
	var before, after usage
	var profiling *profiling
	begin := func() (err error) {
		if profiling, err = j.Profiles.begin(); err != nil {
			return err
		}
		before, err = d.usage()
		return err
	}
	end := func() (err error) {
		after, err = d.usage()
		return errors.Join(err, profiling.end())
	}
	took, err := l.run(ctx, warmUp, j.Duration, begin, end)
	if err != nil {
		return m, err
	}
	m = summarize(l.latencies(), took, before, after)
	m.HasRandomArrivals = l.arrivals != nil
	return m, nil
}

func summarize(
	latencies *hdrhistogram.Histogram, took time.Duration, before, after usage,
) measurement {
	each := 1 / float64(max(1, latencies.TotalCount()))
	return measurement{
		Requests: uint64(latencies.TotalCount()), Seconds: took.Seconds(),
		PerSecond:     float64(latencies.TotalCount()) / took.Seconds(),
		P50Micros:     percentileMicros(latencies, 50),
		P99Micros:     percentileMicros(latencies, 99),
		LongestMicros: percentileMicros(latencies, 100),
		CPUMicros:     (after.CPUSeconds - before.CPUSeconds) * 1e6 * each,
		Allocations:   float64(after.Allocations-before.Allocations) * each,
		AllocBytes:    float64(after.AllocBytes-before.AllocBytes) * each,
		PeakBytes:     float64(after.PeakBytes),
	}
}

// idle measures groups that do nothing.
func (d *deployment) idle(ctx context.Context, j job, empty usage) (m measurement, err error) {
	pause(ctx, settleTime)
	before, err := settledUsage()
	if err != nil {
		return m, err
	}
	start := time.Now()
	pause(ctx, j.Duration)
	if err := ctx.Err(); err != nil {
		return m, err
	}
	after, err := ownUsage()
	if err != nil {
		return m, err
	}
	took := time.Since(start).Seconds()
	groups := float64(j.Cell.Groups)
	return measurement{
		Seconds:            took,
		IdleCPUPercent:     100 * (after.CPUSeconds - before.CPUSeconds) / took,
		BytesPerGroup:      (float64(before.LiveBytes) - float64(empty.LiveBytes)) / groups,
		GoroutinesPerGroup: float64(before.Goroutines-empty.Goroutines) / groups,
		PeakBytes:          float64(after.PeakBytes),
	}, nil
}

// settledUsage is that of this process, without garbage.
func settledUsage() (usage, error) {
	runtime.GC()
	debug.FreeOSMemory()
	return ownUsage()
}
