//go:build unix

package feedtest

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// patience bounds each wait for a real process, on a busy machine.
const patience = 2 * time.Minute

// A site is a group of three real processes, with a client in the test's process.
type site struct {
	t         *testing.T
	addresses string
	children  [3]child
	members   [3]*proctest.Process
	client    *counter
}

func newSite(t *testing.T, settings child) *site {
	s := &site{t: t}
	a, b, c := proxytest.FreeAddress(t), proxytest.FreeAddress(t), proxytest.FreeAddress(t)
	settings.Founders = fmt.Sprintf("1=%s,2=%s,3=%s", a, b, c)
	addresses := []string{a, b, c}
	for k := range s.children {
		settings.Dir, settings.Address = t.TempDir(), addresses[k]
		s.children[k] = settings
	}
	s.addresses = strings.Join(addresses, ",")
	s.start(0, 1, 2)
	s.client = must(connect(s.addresses))(t)
	t.Cleanup(func() { _ = s.client.Close(context.Background()) })
	return s
}

// start starts members, and waits until they are ready.
func (s *site) start(members ...int) {
	var ready atomic.Int64
	for _, k := range members {
		command := proctest.Child(s.t, s.children[k])
		command.Stdout = proctest.Lines(func(string) { ready.Add(1) })
		s.members[k] = proctest.Start(s.t, fmt.Sprint("member ", k+1), command)
	}
	await(s.t, "the members are ready", func() bool { return ready.Load() == int64(len(members)) })
}

func await(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	for start := time.Now(); !isTrue(); time.Sleep(5 * time.Millisecond) {
		if t.Failed() || time.Since(start) > patience {
			t.Fatalf("gave up waiting until %s", what)
		}
	}
}

// A gateway is a subscriber in a real process. The test keeps its cursor while it is down.
type gateway struct {
	site    *site
	process *proctest.Process
	last    atomic.Int64
	cursor  string // read it only while the process is down
}

func (g *gateway) start() {
	t := g.site.t
	command := proctest.Child(t, child{Members: g.site.addresses, Cursor: g.cursor})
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
