package main

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/raftactor/bench/internal/arrival"
	"example.com/raftactor/internal/platform/retry"
)

// commandsPerSecond takes a tenth of the operations of the slow volume.
const commandsPerSecond = 50

// callTime bounds a call.
const callTime = 30 * time.Second

// A load writes random rows at random times, however slow the replies are.
type load struct {
	start   time.Time
	cancel  context.CancelFunc // ends the arrivals, but not their calls
	running sync.WaitGroup

	mu        sync.Mutex
	latencies []time.Duration // from the time at which a command was due; guarded by mu
}

// A loadSummary describes a load that has ended.
type loadSummary struct {
	commands        int
	median, longest time.Duration
}

// startLoad starts the light load. The cluster's witness receives the errors of its calls.
func startLoad(ctx context.Context, c *cluster) *load {
	arriving, cancel := context.WithCancel(ctx)
	l := &load{start: time.Now(), cancel: cancel}
	schedule := arrival.NewSchedule(commandsPerSecond, rand.Uint64())
	l.running.Go(func() {
		for {
			due := l.start.Add(schedule.Next())
			if retry.Sleep(arriving, time.Until(due)) != nil {
				return
			}
			l.running.Go(func() {
				if err := c.write(ctx, rand.N(c.data.rows()), rowBytes); err != nil {
					c.witness.record(observation{failedCall, err.Error()})
				}
				l.record(time.Since(due))
			})
		}
	})
	return l
}

func (l *load) record(latency time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.latencies = append(l.latencies, latency)
}

// stop ends the load, and waits for its calls.
func (l *load) stop() loadSummary {
	l.cancel()
	l.running.Wait()
	s := loadSummary{commands: len(l.latencies)}
	if s.commands > 0 {
		slices.Sort(l.latencies)
		s.median, s.longest = l.latencies[s.commands/2], l.latencies[s.commands-1]
	}
	return s
}

func (s loadSummary) String() string {
	const precision = 100 * time.Microsecond
	return fmt.Sprintf("%d commands, median %v, longest command %v", s.commands,
		s.median.Round(precision), s.longest.Round(precision))
}

// randomText returns a new text of so many bytes, so that each write changes its row.
func randomText(bytes int) string {
	word := cryptorand.Text()
	return strings.Repeat(word, bytes/len(word)+1)[:bytes]
}
