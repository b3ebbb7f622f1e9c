package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
)

// A witness records all that a cluster without faults must not do. It is safe for concurrent use.
type witness struct {
	// logger is for all parts of the cluster. Each of its records is a finding.
	logger hclog.Logger

	mu sync.Mutex
	// Guarded by mu.
	failedCalls, warnings, leaderChanges findings
	// isSettled is false while leaders may still change, after the start.
	isSettled        bool
	lastLeaderChange time.Time
	hasSnapshot      map[memberName]bool
}

type memberName struct {
	group string
	id    raft.ID
}

// findings counts the events of one kind, and keeps the first ones.
type findings struct {
	count    int
	examples []string
}

const examplesMax = 3

// settleTime is longer than the time for which the balancer waits after a change of leaders.
const settleTime = 3 * time.Second

func newWitness() *witness {
	w := &witness{hasSnapshot: map[memberName]bool{}}
	w.logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Warn, Output: w})
	return w
}

// Write takes one record of the logger.
func (w *witness) Write(record []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.warnings.add(string(bytes.TrimSpace(record)))
	return len(record), nil
}

// onEvent subscribes to the event stream of an actor system.
func (w *witness) onEvent(event any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch e := event.(type) {
	case *raft.SnapshotSaved:
		w.hasSnapshot[memberName{e.Group, e.Member}] = true
	case *raft.LeaderChanged:
		w.lastLeaderChange = time.Now()
		if w.isSettled {
			w.leaderChanges.add(fmt.Sprintf("%+v", *e))
		}
	}
}

func (w *witness) onFailedCall(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failedCalls.add(err.Error())
}

// awaitSettledLeaders waits until the balancer has spread the leaders. Each later change is a
// finding.
func (w *witness) awaitSettledLeaders(ctx context.Context) error {
	for {
		w.mu.Lock()
		left := settleTime - time.Since(w.lastLeaderChange)
		w.isSettled = left <= 0
		w.mu.Unlock()
		if left <= 0 {
			return nil
		}
		if err := pause(ctx, left); err != nil {
			return fmt.Errorf("waiting for %v without a change of leaders: %w", settleTime, err)
		}
	}
}

func (w *witness) membersWithSnapshot() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.hasSnapshot)
}

// verdict returns an error that describes the findings, or nil if there are none.
func (w *witness) verdict() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return errors.Join(w.failedCalls.err("failed calls"), w.warnings.err("warnings"),
		w.leaderChanges.err("LeaderChanged events"))
}

func (f *findings) add(example string) {
	f.count++
	if len(f.examples) < examplesMax {
		f.examples = append(f.examples, example)
	}
}

func (f *findings) err(kind string) error {
	if f.count == 0 {
		return nil
	}
	examples := strings.Join(f.examples, "\n  ")
	return fmt.Errorf("%s: %d, beginning with\n  %s", kind, f.count, examples)
}
