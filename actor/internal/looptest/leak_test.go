package looptest_test

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
	"example.com/raftactor/timer"
)

// What a member starts ends with it: goroutines, and what it keeps in its actor system.
func TestNothingIsLeftOfMembersThatHaveStopped(t *testing.T) {
	sampletest.SkipIfQuick(t)
	cycles := 1000
	if testing.Short() {
		cycles = 100
	}
	system, source := actortest.QuietSystem(), timer.NewReal()
	defer source.Stop()
	store, transport := memory.NewStore(), memory.NewTransport()
	journal := &actortest.Journal{}
	cycle := func() {
		pid, err := spawn.RaftActor(system.Root, config.Config{
			Group: "g", ID: 1, Members: []node.Member{{ID: 1}}, Store: store, Transport: transport,
			Timer:  source,
			Logger: hclog.NewNullLogger(),
		}, func() machine.Machine { return journal })
		if err != nil {
			t.Fatal(err)
		}
		if err := system.Root.StopFuture(pid).Wait(); err != nil {
			t.Fatal(err)
		}
	}
	for range 20 { // a few start once, and Proto.Actor's dispatcher has some
		cycle()
	}
	processesOf := func() (n int) {
		for _, shard := range system.ProcessRegistry.LocalPIDs.LocalPIDs {
			n += shard.Count()
		}
		return n
	}
	goroutines, processes, handlers := runtime.NumGoroutine(), processesOf(), system.EventStream.Length()
	for range cycles {
		cycle()
	}
	settles := func(what string, limit int, count func() int) {
		t.Helper()
		for deadline := time.Now().Add(actortest.HangTimeout); count() > limit; {
			if time.Now().After(deadline) {
				buffer := make([]byte, 1<<20)
				t.Fatalf("%d %s are left, want %d:\n%s", count(), what, limit, buffer[:runtime.Stack(buffer, true)])
			}
			runtime.Gosched()
		}
	}
	settles("goroutines", goroutines+2, runtime.NumGoroutine)
	settles("processes", processes+2, processesOf)
	settles("handlers of events", int(handlers), func() int { return int(system.EventStream.Length()) })
	if n := transport.Len(); n > 0 {
		t.Errorf("%d members are registered at the transport", n)
	}
}

func TestNoGoroutineIsLeftOfAGroup(t *testing.T) {
	t.Run("group", func(t *testing.T) {
		g := actortest.NewRealGroup(t, 3)
		g.Configure = func(c *config.Config) { c.SnapshotEntries, c.RetainEntries = 20, -1 }
		leader := g.Leader()
		for range 60 {
			g.Propose(leader, "x")
		}
	})
	for deadline := time.Now().Add(actortest.HangTimeout); ; runtime.Gosched() {
		buffer := make([]byte, 4<<20)
		stacks := string(buffer[:runtime.Stack(buffer, true)])
		left := strings.Count(stacks, "raftactor/mailbox.(*Mailbox).serve") +
			strings.Count(stacks, "raftactor/timer.(*Real).run")
		if left == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d goroutines are left:\n%s", left, stacks)
		}
	}
}
