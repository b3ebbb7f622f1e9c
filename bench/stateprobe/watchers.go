package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	idleWatchers = 1000
	writers      = 64
)

// measureWatchers measures the memory of one more watcher. All run until the end, because the
// memory of one that has stopped would be freed during the next measurement.
func (p *probe[S]) measureWatchers(ctx context.Context) error {
	for _, kind := range []struct {
		figure   string
		count    int
		watch    watch[S]
		argument func(int) string
	}{
		{"first watcher", 1, p.watchKey, keyOf},
		{"key watcher", 200, p.watchKey, keyOf},
		{"prefix watcher", 20, p.watchPrefix, prefixOf},
	} {
		before := liveBytes()
		stop, err := p.startWatchers(ctx, kind.count, kind.watch, kind.argument)
		defer stop()
		if err != nil {
			return err
		}
		p.Figures[kind.figure] = (liveBytes() - before) / float64(kind.count)
	}
	return nil
}

// startWatchers returns when each watcher has its first answer.
func (p *probe[S]) startWatchers(
	ctx context.Context, count int, w watch[S], argument func(int) string,
) (stop func(), err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var ready, running sync.WaitGroup
	for i := range count {
		ready.Add(1)
		seen := sync.OnceFunc(ready.Done)
		running.Go(func() {
			defer seen()
			cancel(fmt.Errorf("a watcher has ended: %w", w(ctx, p.member, argument(i%(p.keys/2)), seen)))
		})
	}
	ready.Wait()
	return func() {
		cancel(nil)
		running.Wait()
	}, context.Cause(ctx)
}

// measureIdleWatchers compares the rates of writes with and without watchers of other keys. They
// take turns, because the speed of a machine varies.
func (p *probe[S]) measureIdleWatchers(ctx context.Context) error {
	const turns = 4
	var with, without float64
	for range turns {
		rate, err := p.writeRate(ctx, p.duration/turns)
		if err != nil {
			return err
		}
		without += rate
		stop, err := p.startWatchers(ctx, idleWatchers, p.watchKey, keyOf)
		if err == nil {
			rate, err = p.writeRate(ctx, p.duration/turns)
		}
		if stop(); err != nil {
			return err
		}
		with += rate
	}
	p.Figures["idle watchers"] = with / without
	return nil
}

// writeRate returns the writes per second.
func (p *probe[S]) writeRate(ctx context.Context, duration time.Duration) (float64, error) {
	var count atomic.Int64
	var all sync.WaitGroup
	failures := make([]error, writers)
	begin := time.Now()
	for i := range failures {
		all.Go(func() {
			for more := true; more; more = failures[i] == nil && time.Since(begin) < duration {
				failures[i] = p.write(ctx)
				count.Add(1)
			}
		})
	}
	all.Wait()
	return float64(count.Load()) / time.Since(begin).Seconds(), errors.Join(failures...)
}
