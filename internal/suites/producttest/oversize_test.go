package producttest

import (
	"errors"
	"strings"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestTheEncoderStopsOnlyAboveTheLimitOfTheMembers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	limits := withLimits(raft.Limits{CommandBytesMax: 6 << 20}) // the client has the default
	markup := strings.Repeat("<br>", 1<<20)
	forEachSender(t, limits, func(t *testing.T, g *listGroup, sender int) {
		v := g.values[sender]
		_, err := v.Propose(patient(t), numbered{Padding: markup})
		if !errors.Is(err, raft.ErrTooLarge) || !errors.Is(err, raft.ErrNotApplied) {
			t.Errorf("got %v, want ErrTooLarge and ErrNotApplied", err)
		}
		expectText(t, err, "the encoding exceeds the limit of 6291456 bytes")
		_, err = v.Propose(patient(t), numbered{Padding: strings.Repeat("x", 5<<20)})
		must(t, err)
	})
}

func TestEachSenderNamesTheLimitOfTheGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	forEachCodecAndSender(t, func(t *testing.T, g *listGroup, sender int) {
		for _, bytes := range []int{2 << 20, 5 << 20} { // a connection accepts about 4 MiB
			_, err := g.values[sender].Propose(patient(t), numbered{Padding: strings.Repeat("x", bytes)})
			expectText(t, err, "the limit of 1048576")
			if !errors.Is(err, raft.ErrTooLarge) || errors.Is(err, raft.ErrInvalid) {
				t.Errorf("got %v, want ErrTooLarge, and not ErrInvalid", err)
			}
		}
	})
}

func TestAClientInAnOutageAsksOnlyOnceForTheLimitOfTheGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, nil)
		_, err := g.values[3].Propose(patient(t), numbered{})
		must(t, err)
		g.processes[3].Silence()
		large, start := numbered{Padding: strings.Repeat("x", 5<<20)}, time.Now()
		for range 3 {
			_, err := g.values[3].Propose(patient(t), large)
			expectText(t, err, "exceeds the group's limit")
		}
		if took := time.Since(start); took > 300*time.Millisecond {
			t.Errorf("the caller has waited for %v", took)
		}
	})
}

func TestAClientWithoutAConnectionWaitsOnlyOnceForTheLimit(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newListGroup(t, w, withLimits(raft.Limits{CommandBytesMax: 6 << 20}))
		g.processes[3].Silence()
		large, start := numbered{Padding: strings.Repeat("x", 1<<20)}, time.Now()
		askInNewActor(g.processes[3].System, g.values[3].Ask, large, large, large)
		if took := time.Since(start); took > 300*time.Millisecond {
			t.Errorf("the actor has waited for %v", took)
		}
	})
}
