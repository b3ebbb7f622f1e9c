package changetest_test

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/raftactortest"
)

const (
	// oneSeat is a command that each version knows.
	oneSeat = `{"Seats":1}`
	// comparedCommands is enough for members of different versions to compare their results.
	comparedCommands = 9000
	// comparisonTime is enough for idle members to compare their states.
	comparisonTime = 20 * time.Second
)

type process = raftactortest.Process[service]

// A deployment takes the steps of the manual in three processes.
type deployment struct {
	*testing.T
	fleet *raftactortest.Fleet[service]
	// sold counts the seats of the acknowledged commands.
	sold int
	// mayDiverge stands for compare=no.
	mayDiverge bool
}

// deploy starts a program, and calls test when each process has sold a seat.
func deploy(t *testing.T, old program, test func(*deployment)) {
	t.Parallel()
	raftactortest.Run(t, 3, old, func(t *testing.T, f *raftactortest.Fleet[service]) {
		d := &deployment{T: t, fleet: f}
		d.sellEverywhere()
		test(d)
	})
}

func (d *deployment) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

// rollOut runs a canary, rolls it back, and upgrades all processes. The canary takes a snapshot,
// as for a nightly backup, which the old program then has to read.
func (d *deployment) rollOut(old, next program, canaryCommands int) {
	d.Helper()
	canary := d.startCanary(next)
	d.sell(canary, oneSeat, canaryCommands)
	d.sellEverywhere()
	d.must(canary.App().Snapshot(d.Context()))
	d.install(canary, old)
	d.sellEverywhere()
	for k, p := range d.fleet.Processes() {
		if k != 1 { // one process replays its whole log, as after a crash
			d.must(p.App().Snapshot(d.Context()))
		}
		d.install(p, next)
		d.sellEverywhere()
	}
}

// startCanary upgrades the first process, and makes it the leader.
func (d *deployment) startCanary(next program) *process {
	d.Helper()
	canary := d.fleet.Process(1)
	d.must(canary.App().Snapshot(d.Context()))
	d.install(canary, next)
	d.must(canary.App().TransferLeadership(d.Context(), 1))
	return canary
}

func (d *deployment) install(p *process, next program) {
	d.Helper()
	p.Stop()
	p.Install(next)
	p.Start()
	d.fleet.AwaitReady()
}

// sell proposes a command for one seat several times, and returns the last result.
func (d *deployment) sell(p *process, command string, count int) string {
	d.Helper()
	ctx, cancel := context.WithTimeout(d.Context(), time.Minute)
	defer cancel()
	result, err := p.App().propose(ctx, command, count)
	if err != nil {
		d.Fatalf("%v: proposing %.100s: %v", p, command, err)
	}
	d.sold += count
	return result
}

// sellEverywhere wants each process to write, and then to have all seats and no divergence.
func (d *deployment) sellEverywhere() {
	d.Helper()
	for _, p := range d.fleet.Processes() {
		d.sell(p, oneSeat, 1)
	}
	if d.hasDiverged() && !d.mayDiverge {
		d.Fatal("got the problem DIVERGED, want none")
	}
	for _, p := range d.fleet.Processes() {
		var got hall
		d.must(json.Unmarshal([]byte(d.state(p)), &got))
		if got.Sold != d.sold {
			d.Fatalf("%v: got %d seats, want %d", p, got.Sold, d.sold)
		}
	}
}

// hasDiverged reports whether a member has the problem DIVERGED after the next comparison.
func (d *deployment) hasDiverged() bool {
	d.Helper()
	time.Sleep(comparisonTime)
	isDiverged := func(p *raft.Problem) bool { return p.Kind == raft.Problem_DIVERGED }
	return slices.ContainsFunc(d.fleet.Processes(), func(p *process) bool {
		status, err := p.App().Status(d.Context())
		d.must(err)
		return slices.ContainsFunc(status.Problems, isDiverged)
	})
}

func (d *deployment) state(p *process) string {
	d.Helper()
	state, err := p.App().state(d.Context())
	d.must(err)
	return state
}

// expectState wants a state in all processes, also after they have replayed their logs.
func (d *deployment) expectState(want any) {
	d.Helper()
	text, err := json.Marshal(want)
	d.must(err)
	for _, p := range d.fleet.Processes() {
		before := d.state(p)
		p.Stop()
		p.Start()
		d.fleet.AwaitReady()
		if after := d.state(p); before != string(text) || after != before {
			d.Errorf("%v: got %s, and %s after a restart, want %s", p, before, after, text)
		}
	}
}
