package scenariotest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/historytest"
	"example.com/raftactor/internal/harness/simtest"
)

// Each program exports one group with an actor that crashes, through all episodes. Of four seeds,
// one enlarges the histories, and one keeps them only in memory.
func TestActorsLoseNothing(t *testing.T) {
	skipIfQuick(t)
	runSeeds(t, *seedCount, func(s *scenario) {
		s.groups = s.groups[:1]
		for _, p := range s.members {
			p.Options.HistoryBytes = []int{4 << 20, 0, 0, -1}[s.seed%4]
			p.keepsNoFiles = p.Options.HistoryBytes < 0
			// The small limits of the first release would end the session of a burst.
			p.Options.Limits.SessionsMax, p.Options.Limits.SessionBytesMax = 0, 0
		}
		s.run(
			s.withExports(s.playCrashes),
			s.withExports(s.playFaults),
			s.withExports(s.playClose),
			s.withExports(s.playBurst),
			s.withExports(s.deploy),
		)
	})
}

// withExports returns an episode during which all programs export the first group.
func (s *scenario) withExports(play func()) func() {
	return func() {
		exports, stop := s.startExports()
		defer stop()
		s.awaitExports(exports)
		play()
		s.awaitExports(exports)
	}
}

// startExports has all programs export the first group, whenever they run.
func (s *scenario) startExports() (exports []*export, stop func()) {
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	for _, p := range s.all {
		e := &export{program: p, group: s.groups[0]}
		exports = append(exports, e)
		running.Go(func() { e.run(ctx) })
	}
	return exports, func() {
		cancel()
		running.Wait()
	}
}

func (s *scenario) awaitExports(exports []*export) {
	for _, e := range exports {
		if !e.group.isDoomed.Load() {
			s.require(e.checkComplete)
		}
	}
}

// playCrashes has no other trouble than the panics of the exporters.
func (s *scenario) playCrashes() {
	s.logf("subscribers crash")
	s.startWorkload()
	time.Sleep(rushTime)
	s.episode.end()
}

// playBurst has an actor send more commands than a value may have in flight.
func (s *scenario) playBurst() {
	r := pick(s, s.all).replicaOf(s.groups[0])
	s.logf("an actor sends a burst to %v", r)
	s.requireApplied("a burst", r, r.forward(4200+s.random.IntN(400), 0))
	s.checkRecovery()
}

// playClose stops a program under load, right after its actor has sent commands. They need some
// time to cross its link.
func (s *scenario) playClose() {
	r := pick(s, s.all).replicaOf(s.groups[0])
	s.logf("%v closes under load", r)
	s.startWorkload()
	time.Sleep(s.between(time.Millisecond, time.Second))
	r.program.SetLink(simtest.Link{Delay: 5 * time.Millisecond, BytesPerSecond: 1 << 20})
	values := r.forward(100+s.random.IntN(200), 2<<10)
	r.program.stop()
	r.program.SetLink(simtest.Link{}) // the repair covers only the links of members
	s.requireApplied("the time before Close", r, values)
	s.repair()
	s.checkRecovery()
}

// forward has an actor call Ask without a callback, in one turn, and returns the values of the
// commands. The ledger checks their order, and the history that none is applied twice.
func (r *replica) forward(count, paddingBytes int) (values []int) {
	root, sender := r.run.system.Root, r.group.clock.Add(1)
	values = r.group.recordBlindly("Ask without a callback", count)
	sent, padding := make(chan struct{}), strings.Repeat("x", paddingBytes)
	defer root.Stop(root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			for _, value := range values {
				r.Ask(ctx, command{Value: value, Sender: int(sender), Padding: padding}, nil)
			}
			close(sent)
		}
	})))
	<-sent
	return values
}

// recordBlindly adds commands to the history whose outcomes it does not learn, and returns their
// values.
func (g *group) recordBlindly(call string, count int) (values []int) {
	begin := g.clock.Add(1)
	g.mu.Lock()
	defer g.mu.Unlock()
	for len(values) < count {
		if value := int(g.clock.Add(1)); value%timerEvery != 1 { // it sets no timer
			values = append(values, value)
			g.history = append(g.history, historytest.Operation{
				Call: call, Value: value, Begin: begin, Outcome: historytest.Unknown,
			})
		}
	}
	return values
}

// requireApplied takes values in ascending order.
func (s *scenario) requireApplied(origin string, r *replica, values []int) {
	s.require(func(context.Context) error {
		missing := len(values)
		for _, value := range r.group.ledger.values() {
			if _, ok := slices.BinarySearch(values, value); ok {
				missing--
			}
		}
		if missing > 0 {
			return fmt.Errorf("events: %v has lost %d of %d commands from %s", r, missing, len(values),
				origin)
		}
		return nil
	})
}
