package kv

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
	"example.com/raftactor/internal/platform/retry"
)

// Keys is the largest number of keys in a store.
const Keys = 5000

const (
	valueBytes  = 100
	inFlightMax = 64
)

// A service is a client of a key-value store. It asks the three members in turn.
type service interface {
	put(ctx context.Context, key string, value []byte) error
	// get is linearizable.
	get(ctx context.Context, key string) ([]byte, error)
	// watch returns when one member, from 0, watches a key. next waits for the next change.
	watch(ctx context.Context, member int, key string) (next func() error, err error)
}

// servers are the processes of a store.
type servers []*exec.Cmd

func (s *servers) start(cmd *exec.Cmd) error {
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, subprocess.EndWithParent()
	if err := cmd.Start(); err != nil {
		return err
	}
	*s = append(*s, cmd)
	return nil
}

func (s *servers) kill() {
	for _, cmd := range *s {
		_ = cmd.Process.Kill() // an error means that it has ended
		_ = cmd.Wait()         // reports the kill
	}
}

// usage returns the sums of the processes, and reports whether this system has them.
func (s servers) usage() (cpuSeconds, residentBytes float64, ok bool) {
	for _, cmd := range s {
		cpu, resident, err := subprocess.UsageOf(cmd.Process.Pid)
		if err != nil {
			return 0, 0, false
		}
		cpuSeconds, residentBytes = cpuSeconds+cpu, residentBytes+resident
	}
	return cpuSeconds, residentBytes, true
}

// recordMemory records the mean of the processes.
func (s servers) recordMemory(m workload.Measurement, key string) {
	if _, resident, ok := s.usage(); ok {
		m.Figures[key] = resident / float64(len(s))
	}
}

// recordLoad records the rate of requests, and the CPU time of the servers for each.
func (s servers) recordLoad(
	ctx context.Context, j workload.Job, l *load.Load, m workload.Measurement, key string,
) error {
	var before, after float64
	var known bool
	sample := func(cpuSeconds *float64) func() error {
		return func() error {
			*cpuSeconds, _, known = s.usage()
			return nil
		}
	}
	took, err := l.Run(ctx, j.WarmUp, j.Duration, sample(&before), sample(&after))
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	count := float64(l.Latencies().TotalCount())
	m.Figures[key] = count / took.Seconds()
	if known && count > 0 {
		m.Figures[key+" CPU"] = (after - before) / count
	}
	return nil
}

// A target is a service as the target of a load. Its requests take the keys in turn.
type target struct {
	service
	keys []string
	next atomic.Uint64
}

func (l *target) key() string { return l.keys[l.next.Add(1)%uint64(len(l.keys))] }

func valueOf(key string) []byte { return fmt.Appendf(nil, "%-*s", valueBytes, key) }

func (l *target) Propose(ctx context.Context, _ []byte) error {
	key := l.key()
	return l.put(ctx, key, valueOf(key))
}

func (l *target) Read(ctx context.Context) error {
	key := l.key()
	value, err := l.get(ctx, key)
	if err == nil && !bytes.Equal(value, valueOf(key)) {
		err = fmt.Errorf("%w: %s is %q", tally.ErrLost, key, value)
	}
	return err
}

// measureService is a turn of the workload kv, with servers that have been started.
func measureService(
	ctx context.Context, j workload.Job, s service, processes servers,
) (workload.Measurement, error) {
	m, l := workload.NewFigures(), &target{service: s}
	for i := range j.Cell.Keys {
		l.keys = append(l.keys, fmt.Sprintf("key/%08d", i))
	}
	if err := l.fill(ctx); err != nil {
		return m, fmt.Errorf("the first puts: %w", err)
	}
	processes.recordMemory(m, "filled")
	for _, request := range []string{"put", "get"} {
		for _, inFlight := range []int{1, inFlightMax} {
			requests := load.New(l, request == "get", 0, inFlight)
			key := fmt.Sprint(request, " ", inFlight)
			if err := processes.recordLoad(ctx, j, requests, m, key); err != nil {
				return m, err
			}
		}
	}
	delays, err := watchDelays(ctx, s, j.Duration)
	if err != nil {
		return m, fmt.Errorf("watch: %w", err)
	}
	m.Figures["watch p50"] = delays[len(delays)/2].Seconds()
	m.Figures["watch p99"] = delays[len(delays)*99/100].Seconds()
	processes.recordMemory(m, "loaded")
	return m, nil
}

// fill waits until each member takes a put, and then puts all keys.
func (l *target) fill(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, contender.StartTime)
	defer cancel()
	for answers := 0; answers < contender.ReplicaCount; {
		switch err := l.Propose(ctx, nil); {
		case err == nil:
			answers++
		case ctx.Err() != nil:
			return err
		default:
			answers = 0
			retry.Sleep(ctx, 20*time.Millisecond)
		}
	}
	var all errgroup.Group
	all.SetLimit(inFlightMax)
	for range l.keys {
		all.Go(func() error { return l.Propose(ctx, nil) })
	}
	return all.Wait()
}

// watchDelays puts a key again and again, with a watcher at each member. It returns the times from
// the call of a put to each event, in order.
func watchDelays(ctx context.Context, s service, duration time.Duration) ([]time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, duration+contender.StartTime)
	defer cancel()
	const key = "watched"
	var watchers [contender.ReplicaCount]func() error
	for member := range watchers {
		var err error
		if watchers[member], err = s.watch(ctx, member, key); err != nil {
			return nil, err
		}
	}
	var all []time.Duration
	for end := time.Now().Add(duration); len(all) == 0 || time.Now().Before(end); {
		var delays [contender.ReplicaCount]time.Duration
		var events errgroup.Group
		begin := time.Now()
		for member, next := range watchers {
			events.Go(func() error {
				err := next()
				delays[member] = time.Since(begin)
				return err
			})
		}
		if err := s.put(ctx, key, valueOf(key)); err != nil {
			return nil, err
		}
		if err := events.Wait(); err != nil {
			return nil, err
		}
		all = append(all, delays[:]...)
	}
	slices.Sort(all)
	return all, nil
}
