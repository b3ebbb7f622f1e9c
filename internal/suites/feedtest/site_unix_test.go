//go:build unix

package feedtest

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/waittest"
)

// patience bounds each wait for a real process, on a busy machine.
const patience = 2 * time.Minute

// A site is a group of three real processes, with a client in the test's process.
type site struct {
	t        *testing.T
	settings child
	members  []*proctest.Host
	client   *counter
}

func newSite(t *testing.T, settings child) *site {
	s := &site{t: t, settings: settings, members: proctest.NewFleet(t, 3).Hosts}
	s.start(0, 1, 2)
	s.client = must(connect(proctest.Addresses(s.members)))(t)
	t.Cleanup(func() { _ = s.client.Close(context.Background()) })
	return s
}

// start starts members, and waits until they are ready.
func (s *site) start(members ...int) {
	var ready atomic.Int64
	for _, k := range members {
		settings := s.settings
		settings.Wiring = s.members[k].Wiring
		command := proctest.Child(s.t, settings)
		command.Stdout = proctest.Lines(func(string) { ready.Add(1) })
		s.members[k].Start(command)
	}
	await(s.t, "the members are ready", func() bool { return ready.Load() == int64(len(members)) })
}

// await gives up as soon as another goroutine has failed the test.
func await(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	waittest.Poller{Timeout: patience}.Until(t, what, func() bool {
		if t.Failed() {
			t.FailNow()
		}
		return isTrue()
	})
}

// A gateway is a subscriber in a real process. The test keeps its cursor while it is down.
type gateway struct {
	site    *site
	process *proctest.Process
	last    atomic.Int64
	cursor  string // read it only while the process is down
}

func (g *gateway) start() {
	t, members := g.site.t, proctest.Addresses(g.site.members)
	command := proctest.Child(t, child{Members: members, Cursor: g.cursor})
	command.Stdout = proctest.Lines(func(line string) {
		var result int64
		_, err := fmt.Sscan(line, &result, &g.cursor)
		if want := g.last.Swap(result) + 1; err != nil || result != want {
			t.Errorf("the gateway got %q, want the result %d", line, want)
		}
	})
	g.process = proctest.Start(t, "gateway", command)
}

func (g *gateway) awaitResult(result int64) {
	t := g.site.t
	t.Helper()
	await(t, "the gateway has caught up", func() bool {
		if g.process.HasEnded() {
			t.Fatalf("the gateway has ended after the result %d", g.last.Load())
		}
		return g.last.Load() >= result
	})
}
