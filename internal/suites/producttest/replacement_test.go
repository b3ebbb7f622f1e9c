package producttest

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// An outlivedGroup has acknowledged a total of 100 to a client, which keeps running.
type outlivedGroup struct {
	*testing.T
	processes []*simtest.Process
	members   []*sumValue
	client    *sumValue
}

func withOutlivedGroup(t *testing.T, count int, isInMemory bool, test func(*outlivedGroup)) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g, far := &outlivedGroup{T: t, processes: w.Processes(count)}, w.Process()
		for _, p := range g.processes {
			if p.Options.InMemory = isInMemory; isInMemory {
				p.Options.Dir = ""
			}
		}
		far.SetLink(simtest.Link{Delay: 200 * time.Millisecond})
		g.members = openSum(t, g.processes...)
		g.client = closing(t)(raftactor.Connect(far.System, "sum", g.processes[0].Address,
			raftactor.Options{Insecure: true}, addUp))
		addAll(t, g.client, 100)
		time.Sleep(time.Second)
		test(g)
	})
}

// restart starts the first processes with the given directories.
func (g *outlivedGroup) restart(dirs ...string) {
	for _, v := range g.members {
		must(g.T, v.Close(patient(g.T)))
	}
	for k, dir := range dirs {
		g.processes[k].Restart()
		g.processes[k].Options.Dir = dir
	}
	g.members = openSum(g.T, g.processes[:len(dirs)]...)
}

func (g *outlivedGroup) expectTotal(want int) {
	g.Helper()
	if got := propose(g.T, g.client, 0); got != want {
		g.Errorf("got the total %d, want %d", got, want)
	}
	must(g.T, g.client.Backup(patient(g.T), io.Discard))
}

func (g *outlivedGroup) expectRefusals() {
	g.Helper()
	for name, call := range map[string]func(context.Context) error{
		"Propose": func(ctx context.Context) error {
			_, err := g.client.Propose(ctx, 1)
			if !errors.Is(err, raft.ErrNotApplied) {
				g.Errorf("got %v, want ErrNotApplied", err)
			}
			return err
		},
		"Read":   func(ctx context.Context) error { return g.client.Read(ctx, func(*int) {}) },
		"Backup": func(ctx context.Context) error { return g.client.Backup(ctx, io.Discard) },
		"Health": g.client.Health,
		"Watch": func(ctx context.Context) error {
			for _, err := range g.client.Watch(ctx) {
				return err
			}
			return nil
		},
	} {
		ctx := timeout(g.T, time.Minute)
		if expectError(g.T, call(ctx), "restart this client"); ctx.Err() != nil {
			g.Errorf("%s has waited for its deadline", name)
		}
	}
}

func TestAClientRefusesAnEmptyGroupUntilItsDataIsBack(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, count := range []int{1, 3} {
		withOutlivedGroup(t, count, false, func(g *outlivedGroup) {
			var former, empty []string
			for _, p := range g.processes {
				former, empty = append(former, p.Options.Dir), append(empty, g.TempDir())
			}
			g.restart(empty...)
			addAll(g.T, g.members[0], 1)
			g.expectRefusals()
			g.restart(former...)
			g.expectTotal(100)
		})
	}
}

func TestAClientFollowsARestoreAfterAnEmptyGroup(t *testing.T) {
	withOutlivedGroup(t, 1, false, func(g *outlivedGroup) {
		restored := restore(g.T, g.members[0], 1)
		g.restart(g.TempDir())
		g.expectRefusals()
		g.restart(restored)
		g.expectTotal(100)
	})
}

func TestAClientFollowsANewGroupInMemory(t *testing.T) {
	withOutlivedGroup(t, 1, true, func(g *outlivedGroup) {
		g.restart("")
		g.expectTotal(0)
	})
}

func TestAClientFollowsTheReplacementOfADeletedGroup(t *testing.T) {
	for _, backsUpFirst := range []bool{false, true} {
		withOutlivedGroup(t, 1, false, func(g *outlivedGroup) {
			must(g.T, g.members[0].Delete(patient(g.T)))
			g.restart(g.processes[0].Options.Dir)
			addAll(g.T, g.members[0], 1)
			if backsUpFirst {
				must(g.T, g.client.Backup(patient(g.T), io.Discard))
			}
			g.expectTotal(1)
		})
	}
}
