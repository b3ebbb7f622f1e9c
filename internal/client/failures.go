package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/internal/platform/async"
)

// reportPause is the minimum time between two log records of a client's failures.
const reportPause = time.Second

// Failures logs and counts the failed commands of a client whose errors reach no callback. It is
// safe for concurrent use.
type Failures struct {
	group  string
	logger *async.Logger
	// meters may be nil.
	meters metric.MeterProvider

	mu sync.Mutex
	// Guarded by mu.

	// count is the number of failures since loggedAt, and first is the error of the first of them.
	count    int64
	first    error
	loggedAt time.Time
	// total counts all failures, and earliest is the error of the first.
	total    int64
	earliest error
	// abandoned counts the failures that [Failures.Abandoned] describes.
	abandoned int
}

// Failures returns the collector of the failures that reach no callback.
func (c *Client) Failures() *Failures { return &c.failures }

// Report records a failure, and does not block.
func (f *Failures) Report(err error) {
	f.mu.Lock()
	if f.total++; f.total == 1 {
		f.earliest = err
	}
	if errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, ErrClosed) && !errors.Is(err, errDraining) {
		f.abandoned++
	}
	f.mu.Unlock()
	f.Log(err)
}

// Abandoned returns the number of reported commands that have timed out, or that the end of the
// client has cut off. Commands that a member or Drain has rejected do not count.
func (f *Failures) Abandoned() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.abandoned
}

// Log logs and counts a failure like Report, but Err does not include it.
func (f *Failures) Log(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.count++; f.count == 1 {
		f.first = err
		time.AfterFunc(reportPause-min(reportPause, time.Since(f.loggedAt)), f.publish)
	}
}

// Err returns an error about all reported failures, or nil. Their outcomes may differ, so it wraps
// none of them.
func (f *Failures) Err() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.total == 0 {
		return nil
	}
	return fmt.Errorf("%d commands have failed without a callback, the first with: %v", f.total,
		f.earliest)
}

func (f *Failures) publish() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.count == 0 {
		return
	}
	f.logger.Warn("commands have failed, and no callback gets their errors",
		"group", f.group, "count", f.count, "error", f.first)
	if f.meters != nil {
		go f.measure(f.count) // it may block: a provider holds its locks while it collects
	}
	f.count, f.first, f.loggedAt = 0, nil, time.Now()
}

func (f *Failures) measure(count int64) {
	counter, err := f.meters.Meter("example.com/raftactor").Int64Counter(
		"raftactor.client.unhandled_failures", metric.WithUnit("{command}"),
		metric.WithDescription("Failed commands whose errors have reached no callback."))
	if err == nil {
		counter.Add(context.Background(), count,
			metric.WithAttributes(attribute.String("group", f.group)))
	}
}

// flush logs the failures so far, and the number of commands that a closing client leaves
// unfinished. It flushes the logger, because the process may exit next.
func (f *Failures) flush(left int) {
	f.publish()
	if left > 0 {
		f.logger.Warn("closing with unfinished commands, which may not be applied",
			"group", f.group, "count", left)
	}
	f.logger.Flush()
}
