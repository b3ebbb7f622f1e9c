package networktest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/networktest/service"
)

var every = flag.Bool("every", false, "run the long forms")

const (
	hostCount = service.MemberCount + 1
	client    = hostCount - 1

	reconnectsMax = 2
	// replacementTimeMax is the time within which a replaced host is served.
	replacementTimeMax = 20 * time.Second
)

var programs = []service.Program{service.Actors, service.Grains}

// event runs a step that starts a new process on a host, and checks the reconnects. It returns the
// time until that process was served.
func (s *site) event(name string, k int, mayFail bool, stop func(*process)) time.Duration {
	s.t.Helper()
	before := s.tally()
	stop(s.current[k])
	s.start(k)
	started := s.current[k].started
	s.awaitServed(started)
	took := time.Since(started)
	s.awaitCalm()

	after, most := s.tally(), 0
	for pair, connects := range after.connects {
		reconnects := connects - before.connects[pair]
		if pair[0] == k || pair[1] == k {
			reconnects-- // the new process's first connection
		}
		most = max(most, reconnects)
	}
	failures := after.failures - before.failures
	s.t.Logf("%s of host %d: served after %.1f s, %d of %d calls failed, at most %d reconnects",
		name, k+1, took.Seconds(), failures, failures+after.successes-before.successes, most)
	if most > reconnectsMax {
		s.t.Errorf("got %d reconnects of one pair, want at most %d", most, reconnectsMax)
	}
	if failures > 0 && !mayFail {
		s.t.Errorf("got %d failed calls, want none: %s", failures, after.lastFailure)
	}
	return took
}

func (s *site) restart(k int, downtime time.Duration) {
	s.t.Helper()
	s.event("restart", k, false, func(p *process) {
		p.Stop()
		s.network.Hosts[k].Down()
		time.Sleep(downtime)
	})
}

func (s *site) kill(k int, downtime time.Duration) {
	s.t.Helper()
	s.event("kill", k, true, func(p *process) {
		s.network.Hosts[k].Down()
		p.Kill()
		time.Sleep(downtime)
	})
}

// replace starts a process with the same name and directory at a different IP address.
func (s *site) replace(k int, downtime time.Duration) {
	s.t.Helper()
	took := s.event("replacement", k, true, func(p *process) {
		s.network.Hosts[k].Cut()
		p.Kill()
		time.Sleep(downtime)
		s.network.Hosts[k].Replace()
	})
	if took > replacementTimeMax {
		s.t.Errorf("the new host is served after %v, want at most %v", took, replacementTimeMax)
	}
}

// watchGoroutines returns a function that waits until each host is back at its present level.
func (s *site) watchGoroutines() (awaitLevel func()) {
	const slack = 16 // for a different number of leaderships; gRPC gets none
	goroutines := func(k int) service.Goroutines { return s.current[k].report.Load().Goroutines }
	var levels [hostCount]service.Goroutines
	for k := range levels {
		levels[k] = goroutines(k)
	}
	return func() {
		for k, level := range levels {
			var got service.Goroutines
			defer func() { s.t.Logf("goroutines of host %d: %+v, at first %+v", k+1, got, level) }()
			s.await(fmt.Sprintf("the goroutines of host %d at their level", k+1), func() bool {
				got = goroutines(k)
				return got.OfGRPC <= level.OfGRPC && got.All <= level.All+slack
			})
		}
	}
}

func TestRestartsKillsAndReplacedHosts(t *testing.T) {
	restarts, kills, replaced := 2, 1, []int{2}
	roundTrips := []time.Duration{30 * time.Millisecond}
	if *every {
		restarts, kills, replaced = 20, 5, []int{2, client}
		roundTrips = append(roundTrips, 2*time.Millisecond)
	}
	for _, roundTrip := range roundTrips {
		for _, program := range programs {
			t.Run(fmt.Sprint(program, "/", roundTrip), func(t *testing.T) {
				t.Parallel()
				s, random := newSite(t, program, hostCount, roundTrip), rand.New(rand.NewPCG(1, 1))
				upTo := func(d time.Duration) time.Duration {
					return time.Duration(random.Int64N(int64(d)))
				}
				s.startAll()
				awaitLevel := s.watchGoroutines()
				for n := range restarts {
					s.restart(n%hostCount, upTo(3*time.Second))
				}
				for n := range kills { // the first host would collect the leaks of all
					s.kill(1+n%(hostCount-1), 2*time.Second+upTo(4*time.Second))
				}
				for _, k := range replaced {
					s.replace(k, upTo(15*time.Second))
				}
				awaitLevel()
			})
		}
	}
}
