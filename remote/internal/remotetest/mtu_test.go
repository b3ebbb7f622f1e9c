package remotetest

import (
	"context"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// proposeFor proposes a command again and again, and returns the last error.
func proposeFor(t *testing.T, v *sinkValue, bytes int, duration time.Duration) (err error) {
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(time.Second / 10) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		_, err = v.Propose(ctx, strings.Repeat("x", bytes))
		cancel()
	}
	return err
}

func TestAWrongMTUIsReportedUntilItsRepair(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, test := range map[string]struct {
		mtu, commandBytes int
		isSecure          bool
	}{
		"a tunnel":            {1400, 4000, false},
		"jumbo frames":        {1500, 2000, false},
		"fragments":           {1400, 50_000, false},
		"handshakes with TLS": {1400, 4000, true},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				if test.isSecure {
					w.Secure(p...)
				}
				follower := openSink(t, p)[1]
				p[0].SetLink(simtest.Link{MTU: test.mtu})
				if proposeFor(t, follower, test.commandBytes, 10*time.Second) == nil {
					t.Fatal("a large command has arrived")
				}
				got := problemsOf(t, follower)
				if !strings.Contains(got, "MTU") || !strings.Contains(got, p[0].Address) {
					t.Errorf("got the problems %s, want one about the MTU to the leader", got)
				}
				p[0].SetLink(simtest.Link{})
				check(t, proposeFor(t, follower, test.commandBytes, 8*time.Second))
				if got := problemsOf(t, follower); got != "[]" {
					t.Errorf("got the problems %s after the repair", got)
				}
			})
		})
	}
}

func TestOutagesAreNoWrongMTU(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSink(t, p)
		for range 6 {
			p[1].Silence()
			_ = proposeFor(t, members[0], 4000, 2*time.Second) // it only causes traffic
			p[1].Heal()
			check(t, proposeFor(t, members[0], 4000, time.Second/2))
			if got := problemsOf(t, members[0]); strings.Contains(got, "MTU") {
				t.Fatalf("got the problems %s", got)
			}
		}
	})
}
