package client

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// collect ranges over applied commands until there are enough.
func collect(
	ctx context.Context, c *Client, from node.Index, count int,
) (got []machine.Command, err error) {
	for command, err := range c.Applied(ctx, from) {
		if err != nil {
			return got, err
		}
		if got = append(got, command); len(got) == count {
			break
		}
	}
	return got, nil
}

func TestAppliedYieldsOldAndNewCommands(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	g := actortest.NewRealGroup(t, 3)
	ctx := actortest.Within(t, actortest.HangTimeout)
	c := clientOfGroup(g, 1, 2, 3)
	const count = 5000
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for i := range count {
			if _, err := c.Propose(ctx, fmt.Append(nil, i)); err != nil {
				t.Error(err)
				return
			}
		}
	}()
	for range 3 {
		for k, command := range collectAll(t, ctx, c, 1, count) {
			if string(command.Data) != fmt.Sprint(k) || command.Index == 0 || command.Term == 0 {
				t.Fatalf("command %d is %v", k, command)
			}
		}
	}
	<-ended
}

func collectAll(
	t *testing.T, ctx context.Context, c *Client, from node.Index, count int,
) []machine.Command {
	t.Helper()
	got, err := collect(ctx, c, from, count)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func TestAppliedFromNowOn(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 1)
	leader := g.Leader()
	ctx := actortest.Within(t, actortest.HangTimeout)
	g.Propose(leader, "before")
	c, first := clientOfGroup(g, 1), make(chan string)
	go func() {
		defer close(first)
		for command, err := range c.Applied(ctx, 0) {
			if err != nil {
				t.Error(err)
				return
			}
			first <- string(command.Data)
			return
		}
	}()
	// The loop has begun when the member knows of it.
	g.WaitFor("a subscriber", func() bool { return g.Status(1).Subscribers == 1 })
	g.Propose(leader, "after")
	if got := <-first; got != "after" {
		t.Errorf("got %q", got)
	}
}

// Each member is stopped in turn, and comes back. The loop does not notice.
func TestAppliedGoesOnAtAnotherMember(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 3)
	g.Leader()
	ctx, cancel := context.WithCancel(actortest.Within(t, actortest.HangTimeout))
	c := clientOfGroup(g, 1, 2, 3)
	proposing := make(chan struct{})
	go func() {
		defer close(proposing)
		for i := 0; ctx.Err() == nil; i++ {
			_, err := c.Propose(ctx, fmt.Append(nil, i))
			if err != nil && !errors.Is(err, raftpb.ErrUnknown) && ctx.Err() == nil {
				t.Error(err)
				return
			}
		}
	}()
	var got []machine.Command
	var seen atomic.Int64
	ranging := make(chan error, 1)
	go func() {
		for command, err := range c.Applied(ctx, 1) {
			if err != nil {
				ranging <- err
				return
			}
			got = append(got, command)
			seen.Add(1)
		}
	}()
	for range 2 {
		for id := node.ID(1); id <= 3; id++ {
			g.Stop(id)
			before := seen.Load()
			g.WaitFor("commands in its absence", func() bool { return seen.Load() > before+20 })
			g.Spawn(id)
			g.Leader()
		}
	}
	cancel()
	if err := <-ranging; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want that the context is cancelled", err)
	}
	<-proposing
	g.WaitFor("all of it at one member", func() bool {
		return len(g.Machines[1].All()) >= len(got)
	})
	for k, want := range g.Machines[1].All()[:len(got)] {
		if got[k].Index != want.Index || got[k].Term != want.Term || string(got[k].Data) != string(want.Data) {
			t.Fatalf("command %d is %d %q, want %d %q", k, got[k].Index, got[k].Data, want.Index, want.Data)
		}
	}
}

func TestAppliedEndsWhereASnapshotCoversTheLog(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 1)
	g.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	g.Stop(1)
	g.Spawn(1)
	leader := g.Leader()
	ctx := actortest.Within(t, actortest.HangTimeout)
	c := clientOfGroup(g, 1)
	g.Propose(leader, "a")
	at, err := c.TakeSnapshot(ctx, g.PIDs[1])
	if err != nil {
		t.Fatal(err)
	}
	g.Propose(leader, "b")
	got, err := collect(ctx, c, 1, 1)
	var gap *raftpb.CompactedError
	if !errors.As(err, &gap) || !errors.Is(err, raftpb.ErrCompacted) || gap.Requested != 1 ||
		gap.FirstAvailable != at+1 || len(got) > 0 {
		t.Fatalf("got %v and %v, want a gap from 1 to %d", got, err, at+1)
	}
	if !strings.Contains(err.Error(), fmt.Sprint(at+1)) {
		t.Errorf("got %v, want the index in it to go on from", err)
	}
	if got := collectAll(t, ctx, c, gap.FirstAvailable, 1); string(got[0].Data) != "b" {
		t.Errorf("got %q", got[0].Data)
	}
}

func TestAppliedEndsWithItsContext(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 1)
	leader := g.Leader()
	for range 10 {
		g.Propose(leader, "x")
	}
	c := clientOfGroup(g, 1)
	for name, run := range map[string]struct {
		after int // as many commands
		late  bool
	}{
		"before it begins": {after: 0},
		"among commands":   {after: 3},
		"waiting for more": {after: 10, late: true},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		if run.after == 0 {
			cancel()
		}
		var commands, errs int
		for _, err := range c.Applied(ctx, 1) {
			if err != nil {
				if errs++; !errors.Is(err, context.Canceled) {
					t.Errorf("%s: got %v, want that the context is cancelled", name, err)
				}
				continue
			}
			if commands++; commands < run.after {
				continue
			}
			if run.late {
				time.AfterFunc(20*time.Millisecond, cancel)
			} else {
				cancel()
			}
		}
		cancel()
		if errs != 1 || commands != run.after {
			t.Errorf("%s: %d commands and %d errors, want %d and one", name, commands, errs, run.after)
		}
	}
}

func TestAppliedEndsWithItsClient(t *testing.T) {
	t.Parallel()
	g := actortest.NewRealGroup(t, 1)
	leader := g.Leader()
	g.Propose(leader, "x")
	g.Propose(leader, "y")
	ctx := actortest.Within(t, actortest.HangTimeout)
	for name, closes := range map[string]int{"before it begins": 0, "among commands": 1, "waiting for more": 2} {
		c := New(g.System, g.PIDs[1])
		if closes == 0 {
			c.Close()
		}
		commands := 0
		for _, err := range c.Applied(ctx, 1) {
			if err == nil {
				if commands++; commands == closes {
					c.Close()
				}
			} else if !errors.Is(err, ErrClosed) {
				t.Errorf("%s: got %v, want that the client is closed", name, err)
			}
		}
		if commands != closes {
			t.Errorf("%s: %d commands, want %d", name, commands, closes)
		}
	}
}

func TestAppliedWithoutMembers(t *testing.T) {
	c := New(actortest.QuietSystem())
	defer c.Close()
	if _, err := collect(t.Context(), c, 1, 1); err == nil {
		t.Error("commands without members")
	}
}

// No process, goroutine or subscription is left, however a loop ends.
func TestALoopOverAppliedCommandsLeaksNothing(t *testing.T) {
	g := actortest.NewRealGroup(t, 2)
	leader := g.Leader()
	for range 3 {
		g.Propose(leader, "x")
	}
	c := clientOfGroup(g, 1, 2)
	processes := func() (n int) {
		for _, shard := range g.System.ProcessRegistry.LocalPIDs.LocalPIDs {
			n += shard.Count()
		}
		return n
	}
	before := processes()
	ctx := actortest.Within(t, actortest.HangTimeout)
	for range 50 {
		collectAll(t, ctx, c, 1, 2)
		func() {
			defer func() { _ = recover() }()
			for range c.Applied(ctx, 1) {
				panic("in the loop")
			}
		}()
		short, cancel := context.WithTimeout(ctx, time.Millisecond)
		if _, err := collect(short, c, 1, 4); err == nil {
			t.Error("more commands than there are")
		}
		cancel()
	}
	if n := processes(); n != before {
		t.Errorf("%d processes, %d before", n, before)
	}
	g.WaitFor("no subscribers", func() bool { return g.Status(1).Subscribers == 0 })
	for deadline := time.Now().Add(actortest.HangTimeout); ; runtime.Gosched() {
		buffer := make([]byte, 1<<20)
		stacks := string(buffer[:runtime.Stack(buffer, true)])
		if !strings.Contains(stacks, "appliedS") {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal(stacks)
		}
	}
}

// A slow loop holds no more than a window of commands; the others stay in the log.
func TestASlowLoopHoldsAWindowOfCommands(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Scheduler.Trace = nil
	f.SpawnFounders()
	f.Elect()
	const count = 4*creditWindow + 7
	f.ApplyMany(1, count)
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	s := &appliedStream{client: client, next: 1, timeout: time.Hour}
	got, grants, granted := 0, 0, uint64(creditWindow)
	s.yield = func(a hooks.Applied) bool {
		command := a.Command
		if want := fmt.Sprintf("many-%d", got); string(command.Data) != want {
			t.Errorf("got %q, want %q", command.Data, want)
		}
		if s.current.granted != granted {
			granted = s.current.granted
			grants++
		}
		if left := s.current.granted - s.current.number; left < creditWindow/2-1 {
			t.Errorf("a credit of %d is left, want half a window", left)
		}
		if n := len(s.messages); n > creditWindow {
			t.Errorf("%d commands are held, want %d at most", n, creditWindow)
		}
		got++
		return got < count && !t.Failed()
	}
	doing(f, func() {
		if err := s.run(t.Context()); err != nil {
			t.Error(err)
		}
	})
	if most := 2*count/creditWindow + 1; got != count || grants > most {
		t.Errorf("%d grants for %d of %d commands, want %d at most", grants, got, count, most)
	}
}
