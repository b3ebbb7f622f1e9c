package turn

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
	"example.com/raftactor/internal/platform/retry"
)

// groupsInFlight is the number of commands in flight, in all processes together.
const groupsInFlight = 1024

var errTurnLimit = errors.New("reached the time limit")

// A groupsTurn is a turn of the workload groups. Three processes have a member of each group.
type groupsTurn struct {
	workload.Job
	workload.Measurement
	plan      contender.Plan
	processes []*subprocess.Pipe
	empty     meter.Usage // before the first group
}

// measureGroups leaves out the figures that it has not reached within the limit of a turn.
func measureGroups(
	ctx context.Context, j workload.Job, p contender.Plan,
) (workload.Measurement, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, j.TurnLimit, errTurnLimit)
	defer cancel()
	t := &groupsTurn{Job: j, Measurement: workload.NewFigures(), plan: p}
	defer func() {
		for _, process := range t.processes {
			process.Kill()
			_ = process.Close() // reports the kill
		}
	}()
	var err error
	for _, step := range []func(context.Context) error{t.start, t.idle, t.load, t.kill} {
		if err = step(ctx); err != nil {
			break
		}
	}
	if err == nil || !errors.Is(context.Cause(ctx), errTurnLimit) {
		return t.Measurement, err
	}
	for _, r := range workload.Named(j.Cell.Workload).Rows {
		if _, ok := t.Figures[r.Key]; !ok {
			t.Missing[r.Key] = fmt.Sprint("turn over ", j.TurnLimit)
		}
	}
	return t.Measurement, nil
}

// ask sends a request to each process at once. The replies are in the order of the processes.
func (t *groupsTurn) ask(ctx context.Context, request func(int) hostRequest) ([]hostReply, error) {
	replies := make([]hostReply, len(t.processes))
	all, ctx := errgroup.WithContext(ctx)
	for i, process := range t.processes {
		all.Go(func() error {
			if err := process.Ask(ctx, request(i), &replies[i]); err != nil {
				return fmt.Errorf("%s in process %d: %w", request(i).What, i+1, err)
			}
			return nil
		})
	}
	return replies, all.Wait()
}

func (t *groupsTurn) askAll(ctx context.Context, what hostVerb) ([]hostReply, error) {
	return t.ask(ctx, func(int) hostRequest { return hostRequest{What: what} })
}

func (t *groupsTurn) usage(ctx context.Context, what hostVerb) (sum meter.Usage, err error) {
	replies, err := t.askAll(ctx, what)
	for _, r := range replies {
		sum = sum.Add(r.Usage)
	}
	return sum, err
}

func (t *groupsTurn) start(ctx context.Context) (err error) {
	for range contender.ReplicaCount {
		process, err := subprocess.Start(hostProcess, os.Stderr)
		if err != nil {
			return err
		}
		t.processes = append(t.processes, process)
	}
	if t.empty, err = t.usage(ctx, hostSettledUsage); err != nil {
		return err
	}
	begin := time.Now()
	if _, err := t.ask(ctx, func(i int) hostRequest {
		return hostRequest{What: hostOpen, Start: newReplicaStart(t.Contender, t.plan, uint64(i)+1)}
	}); err != nil {
		return err
	}
	if _, err := t.askAll(ctx, hostWriteAll); err != nil {
		return err
	}
	t.Figures["start"] = time.Since(begin).Seconds()
	return nil
}

// idle is most of the time of a turn, and its figures vary little. So later rounds skip it.
func (t *groupsTurn) idle(ctx context.Context) error {
	if t.SkipsIdle {
		return nil
	}
	retry.Sleep(ctx, t.Settle)
	before, err := t.usage(ctx, hostSettledUsage)
	if err != nil {
		return err
	}
	members := float64(contender.ReplicaCount * t.Cell.Groups)
	t.Figures["memory"] = (float64(before.LiveBytes) - float64(t.empty.LiveBytes)) / members
	begin := time.Now()
	retry.Sleep(ctx, t.Duration)
	after, err := t.usage(ctx, hostUsage)
	if err != nil {
		return err
	}
	t.Figures["idle"] = 100 * (after.CPUSeconds - before.CPUSeconds) / time.Since(begin).Seconds()
	return nil
}

// load has each process write to the groups that it leads, with their share of the commands in
// flight. The first process writes the profiles.
func (t *groupsTurn) load(ctx context.Context) error {
	before, err := t.settledLeaders(ctx)
	if err != nil {
		return err
	}
	replies, err := t.ask(ctx, func(i int) hostRequest {
		q := hostRequest{
			What: hostLoad, Groups: before[i].Groups, WarmUp: t.WarmUp, Duration: t.Duration,
		}
		if i == 0 {
			q.Profiles = t.Profiles
		}
		return q
	})
	if err != nil {
		return err
	}
	after, err := t.askAll(ctx, hostLeaders)
	if err != nil {
		return err
	}
	var acknowledged, measured uint64
	var used meter.Usage
	for _, r := range replies {
		t.Figures["rate"] += r.PerSecond
		t.Figures["refused"] += float64(r.Refused)
		acknowledged, measured, used = acknowledged+r.Count, measured+r.Measured, used.Add(r.Usage)
	}
	t.Figures["cpu"] = used.CPUSeconds / float64(max(1, measured))
	t.Figures["allocations"] = float64(used.Allocations) / float64(max(1, measured))
	t.Figures["elections"] = float64(after[0].Terms - before[0].Terms)
	counts, err := t.askAll(ctx, hostCount)
	if err != nil {
		return err
	}
	for i, r := range counts {
		if want := acknowledged + uint64(contender.ReplicaCount*t.Cell.Groups); r.Count < want {
			return fmt.Errorf("%w: process %d has %d of %d", tally.ErrLost, i+1, r.Count, want)
		}
	}
	return nil
}

// leadersCalm is longer than the time for which raftactor's balancer waits after a change.
const leadersCalm = 2 * time.Second

// settledLeaders waits until no leader has changed for a while. After a start, raftactor spreads
// the leaders over the processes, and each of these transfers would count as an election.
func (t *groupsTurn) settledLeaders(ctx context.Context) ([]hostReply, error) {
	for terms := uint64(0); ; retry.Sleep(ctx, min(t.Settle, leadersCalm)) {
		replies, err := t.leaders(ctx)
		if err != nil || replies[0].Terms == terms {
			return replies, err
		}
		terms = replies[0].Terms
	}
}

// leaders waits until each group has a leader.
func (t *groupsTurn) leaders(ctx context.Context) ([]hostReply, error) {
	for {
		replies, err := t.askAll(ctx, hostLeaders)
		led := 0
		for _, r := range replies {
			led += len(r.Groups)
		}
		if err != nil || led == t.Cell.Groups {
			return replies, err
		}
		retry.Sleep(ctx, 50*time.Millisecond)
	}
}

// kill ends the process with the most leaders. Another one then writes to all groups.
func (t *groupsTurn) kill(ctx context.Context) error {
	replies, err := t.leaders(ctx)
	if err != nil {
		return err
	}
	var counts []int
	for _, r := range replies {
		counts = append(counts, len(r.Groups))
	}
	victim, begin := slices.Index(counts, slices.Max(counts)), time.Now()
	t.processes[victim].Kill()
	writer := t.processes[(victim+1)%contender.ReplicaCount]
	if err := writer.Ask(ctx, hostRequest{What: hostResume}, &hostReply{}); err != nil {
		return fmt.Errorf("after the kill: %w", err)
	}
	t.Figures["resume"] = time.Since(begin).Seconds()
	return nil
}
