package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// A scenario is how the leader's process ends in the workload failover, and where the client is.
type scenario string

const (
	leaderKilled     scenario = "kill -9"
	leaderKilledAway scenario = "kill -9, client in another process"
	leaderStopped    scenario = "orderly stop"
)

var scenarios = []scenario{leaderKilled, leaderKilledAway, leaderStopped}

// can reports whether a contender can be measured in a scenario.
func (s scenario) can(c contender) bool {
	return s == leaderKilled || s == leaderKilledAway && c.connect != nil ||
		s == leaderStopped && c.handsOver
}

// Bounds of a round.
const (
	resumeTime = 30 * time.Second       // for writes to resume
	phaseTime  = 100 * time.Millisecond // the leader ends at any phase of a tick
	retryPause = time.Millisecond       // after a refused write
)

// failOver is one round of the workload failover. A new group of three processes takes writes for
// the warm-up. Then the leader's process ends, and the round measures the time from the signal to
// the first acknowledged write in a later term.
func failOver(ctx context.Context, c contender, j job, p plan) (m measurement, err error) {
	if !j.Cell.Scenario.can(c) {
		return m, errCannot
	}
	var processes []*child
	defer func() {
		for _, process := range processes {
			process.kill()
		}
	}()
	start := func(number uint64) error {
		process, err := startChild(ctx, c, p, number)
		if err == nil {
			processes = append(processes, process)
		}
		return err
	}
	for number := uint64(1); number <= replicaCount; number++ {
		if err := start(number); err != nil {
			return m, err
		}
	}
	leader, survivors := processes[0], processes[1:replicaCount]
	client := newFailoverClient(survivors, leader)
	if j.Cell.Scenario == leaderKilledAway {
		if err := start(0); err != nil {
			return m, err
		}
		client = newFailoverClient(processes[replicaCount:], leader)
	}
	term, err := warmUp(ctx, leader, client, j.FirstWarmUp+j.WarmUp+rand.N(phaseTime))
	if err != nil {
		return m, fmt.Errorf("before the leader ends: %w", err)
	}

	client.leave(leader)
	stopped, err := j.Cell.Scenario.run(ctx, leader, client, term)
	if err != nil {
		return m, err
	}
	m.FailoverMillis = float64(stopped.Microseconds()) / 1e3
	checking, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	look := func() ([]tally, error) { return talliesOf(survivors) }
	if err := check(checking, look, client.workers); err != nil {
		return m, fmt.Errorf("the two replicas that are left: %w", err)
	}
	m.SyncMicros, err = measureSyncs(p.members[0].dir) // the disk of the ended leader
	return m, err
}

// run ends the leader of a term, and returns how long writes stopped.
func (s scenario) run(
	ctx context.Context, leader *child, client *failoverClient, term uint64,
) (stopped time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, resumeTime)
	defer cancel()
	ended := make(chan error, 1)
	signal := time.Now()
	if s == leaderStopped {
		go func() { ended <- leader.order(ctx, "stop") }()
	} else {
		leader.pipe.kill()
		ended <- nil
	}
	for now := term; now <= term; {
		if now, err = client.write(ctx); err != nil {
			return 0, fmt.Errorf("no write in a later term within %v: %w", resumeTime, err)
		}
	}
	stopped = time.Since(signal)
	if err := <-ended; err != nil {
		return 0, fmt.Errorf("stopping the leader: %w", err)
	}
	return stopped, nil
}

// warmUp has the client write until the time is over, and returns the term in which the leader
// then leads.
func warmUp(
	ctx context.Context, leader *child, client *failoverClient, duration time.Duration,
) (term uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, startTime+duration)
	defer cancel()
	if err := leader.order(ctx, "lead"); err != nil {
		return 0, err
	}
	for end := time.Now().Add(duration); time.Now().Before(end); {
		if _, err := client.write(ctx); err != nil {
			return 0, err
		}
	}
	if err := leader.order(ctx, "lead"); err != nil { // in case that it lost leadership meanwhile
		return 0, err
	}
	return client.write(ctx)
}

// A failoverClient writes one command after the other.
type failoverClient struct {
	via []*child // the processes to ask, the next one first; the leader only if the others refuse
	// workers account for the commands. Each of them ends with a command of unknown outcome, but
	// for the last.
	workers []*worker
}

func newFailoverClient(processes []*child, leader *child) *failoverClient {
	via := slices.Clone(processes)
	rand.Shuffle(len(via), func(i, k int) { via[i], via[k] = via[k], via[i] })
	return &failoverClient{via: append(via, leader), workers: []*worker{{}}}
}

// leave has the client ask a process no more.
func (c *failoverClient) leave(process *child) {
	c.via = slices.DeleteFunc(c.via, func(other *child) bool { return other == process })
}

// write proposes commands until one is acknowledged, and returns its term. After a refusal it asks
// the next process: some libraries take commands only at the leader.
func (c *failoverClient) write(ctx context.Context) (term uint64, err error) {
	for {
		w := c.workers[len(c.workers)-1]
		a, err := c.via[0].ask(ctx, replicaRequest{
			What: "write", Proposer: w.proposer, Place: w.acknowledged + 1,
		})
		switch {
		case err != nil:
			return 0, errors.Join(err, c.refusal())
		case a.Refused == "":
			w.acknowledged++
			return a.Term, nil
		}
		w.err = errors.New(a.Refused)
		c.workers = append(c.workers, &worker{proposer: w.proposer + 1})
		c.via = append(c.via[1:], c.via[0])
		pause(ctx, retryPause)
	}
}

// refusal is the newest one, or nil.
func (c *failoverClient) refusal() error {
	if len(c.workers) == 1 {
		return nil
	}
	return fmt.Errorf("the newest refusal: %w", c.workers[len(c.workers)-2].err)
}

// Syncs of the disk that a round measures.
const (
	syncCount = 20
	syncBytes = 4 << 10
	syncTime  = time.Second // no further sync after that
)

// measureSyncs writes to a file that was filled before, as logs do, and returns how long each sync
// takes, in microseconds.
func measureSyncs(dir string) (micros []float64, err error) {
	f, err := os.Create(filepath.Join(dir, "syncs"))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := f.Write(make([]byte, syncCount*syncBytes)); err != nil {
		return nil, err
	}
	if err := f.Sync(); err != nil {
		return nil, err
	}
	record := make([]byte, syncBytes)
	for start := time.Now(); len(micros) < syncCount && time.Since(start) < syncTime; {
		if _, err := f.WriteAt(record, int64(len(micros)*syncBytes)); err != nil {
			return nil, err
		}
		before := time.Now()
		if err := syncData(f); err != nil {
			return nil, err
		}
		micros = append(micros, float64(time.Since(before).Nanoseconds())/1e3)
	}
	return micros, nil
}
