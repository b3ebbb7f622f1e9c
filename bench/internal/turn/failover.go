package turn

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/fsync"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
	"example.com/raftactor/internal/platform/retry"
)

// fitsScenario reports whether a contender can be measured in a scenario.
func fitsScenario(c contender.Contender, s workload.Scenario) bool {
	return s == workload.LeaderKilled || s == workload.LeaderKilledAway && c.Connect != nil ||
		s == workload.LeaderStopped && c.HandsOver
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
func failOver(
	ctx context.Context, c contender.Contender, j workload.Job, p contender.Plan,
) (m workload.Measurement, err error) {
	if !fitsScenario(c, j.Cell.Scenario) {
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
	for number := uint64(1); number <= contender.ReplicaCount; number++ {
		if err := start(number); err != nil {
			return m, err
		}
	}
	leader, survivors := processes[0], processes[1:contender.ReplicaCount]
	client := newFailoverClient(survivors, leader)
	if j.Cell.Scenario == workload.LeaderKilledAway {
		if err := start(0); err != nil {
			return m, err
		}
		client = newFailoverClient(processes[contender.ReplicaCount:], leader)
	}
	term, err := warmUp(ctx, leader, client, j.FirstWarmUp+j.WarmUp+rand.N(phaseTime))
	if err != nil {
		return m, fmt.Errorf("before the leader ends: %w", err)
	}

	client.leave(leader)
	stopped, err := endLeader(ctx, j.Cell.Scenario, leader, client, term)
	if err != nil {
		return m, err
	}
	m.FailoverMillis = float64(stopped.Microseconds()) / 1e3
	checking, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	look := func() ([]tally.Tally, error) { return talliesOf(survivors) }
	if err := check(checking, look, client.workers); err != nil {
		return m, fmt.Errorf("the two replicas that are left: %w", err)
	}
	m.SyncMicros, err = measureSyncs(p.Members[0].Dir) // the disk of the ended leader
	return m, err
}

// endLeader ends the leader of a term, and returns how long writes stopped.
func endLeader(
	ctx context.Context, s workload.Scenario, leader *child, client *failoverClient, term uint64,
) (stopped time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, resumeTime)
	defer cancel()
	ended := make(chan error, 1)
	signal := time.Now()
	if s == workload.LeaderStopped {
		go func() { ended <- leader.order(ctx, "stop") }()
	} else {
		leader.pipe.Kill()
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
	ctx, cancel := context.WithTimeout(ctx, contender.StartTime+duration)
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
	workers []*load.Worker
}

func newFailoverClient(processes []*child, leader *child) *failoverClient {
	via := slices.Clone(processes)
	rand.Shuffle(len(via), func(i, k int) { via[i], via[k] = via[k], via[i] })
	return &failoverClient{via: append(via, leader), workers: []*load.Worker{{}}}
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
			What: "write", Proposer: w.Proposer, Place: w.Acknowledged + 1,
		})
		switch {
		case err != nil:
			return 0, errors.Join(err, c.refusal())
		case a.Refused == "":
			w.Acknowledged++
			return a.Term, nil
		}
		w.Err = errors.New(a.Refused)
		c.workers = append(c.workers, &load.Worker{Proposer: w.Proposer + 1})
		c.via = append(c.via[1:], c.via[0])
		retry.Sleep(ctx, retryPause)
	}
}

// refusal is the newest one, or nil.
func (c *failoverClient) refusal() error {
	if len(c.workers) == 1 {
		return nil
	}
	return fmt.Errorf("the newest refusal: %w", c.workers[len(c.workers)-2].Err)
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
		if err := fsync.Data(f); err != nil {
			return nil, err
		}
		micros = append(micros, float64(time.Since(before).Nanoseconds())/1e3)
	}
	return micros, nil
}
