package dispatch

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/node"
)

// A batchModel is a leader whose follower makes one write at a time, and needs no CPU.
type batchModel struct {
	roundTrip, writeTime time.Duration
	// callers await their results, and pause for up to pauseMax. Besides, commands arrive at
	// random, with the mean time spacing between them, unless that is zero.
	callers           int
	pauseMax, spacing time.Duration
	// singles is the number of commands that arrive one after the other, before the random ones.
	singles int
}

type modelCommand struct {
	arrival, commit time.Duration
	isAwaited       bool
}

// run returns the median and the p99 of the latencies in five seconds.
func (m batchModel) run(mayLinger bool) (median, p99 time.Duration) {
	latencies := m.latencies(mayLinger, 5*time.Second)
	return latencies[len(latencies)/2], latencies[len(latencies)*99/100]
}

// latencies returns those of all commands within a duration, sorted.
func (m batchModel) latencies(mayLinger bool, duration time.Duration) []time.Duration {
	const step = 10 * time.Microsecond
	var b batcher
	var held, inflight []modelCommand
	var latencies []time.Duration
	var commit node.Index
	var writeStart, nextArrival time.Duration
	random, returning := rand.New(rand.NewPCG(1, 2)), map[time.Duration]int{}
	pause := func() time.Duration {
		return step + time.Duration(random.Int64N(int64(m.pauseMax))).Truncate(step)
	}
	for range m.callers {
		returning[pause()]++
	}
	for now := step; now < duration; now += step {
		for ; len(inflight) > 0 && inflight[0].commit <= now; inflight = inflight[1:] {
			commit++
			latencies = append(latencies, now-inflight[0].arrival)
			if inflight[0].isAwaited {
				returning[now+pause()]++
			}
		}
		for range returning[now] {
			held = append(held, modelCommand{arrival: now, isAwaited: true})
		}
		delete(returning, now)
		for m.spacing > 0 && nextArrival <= now {
			held = append(held, modelCommand{arrival: now})
			if m.singles--; m.singles >= 0 {
				nextArrival += 2 * (m.writeTime + m.roundTrip)
			} else {
				nextArrival += time.Duration(random.ExpFloat64() * float64(m.spacing))
			}
		}
		state := func() pipeline {
			last := commit + node.Index(len(inflight))
			return pipeline{now: now, commit: commit, last: last, held: len(held)}
		}
		if !b.holds(state()) {
			for _, c := range held {
				if writeStart < now {
					writeStart = max(now, writeStart+m.writeTime)
				}
				c.commit = writeStart + m.writeTime + m.roundTrip
				inflight = append(inflight, c)
			}
			held = held[:0]
		}
		if mayLinger {
			b.endTurn(state(), m.writeTime)
		}
	}
	slices.Sort(latencies)
	return latencies
}

func TestLingeringMakesNoLoadSlower(t *testing.T) {
	const µs = time.Microsecond
	loads := map[string]batchModel{
		"callers that return at once": {callers: 64, pauseMax: 100 * µs},
		"callers that pause":          {callers: 64, pauseMax: 3000 * µs},
		"independent arrivals":        {spacing: 200 * µs},
		"many independent arrivals":   {spacing: 20 * µs},
		"both kinds":                  {callers: 32, pauseMax: 100 * µs, spacing: 200 * µs},
	}
	for name, m := range loads {
		for _, m.roundTrip = range []time.Duration{200 * µs, 1000 * µs, 5000 * µs} {
			m.writeTime = 1000 * µs
			median, p99 := m.run(true)
			medianBefore, p99Before := m.run(false)
			t.Logf("%s, %v: median %v to %v, p99 %v to %v", name, m.roundTrip, medianBefore, median,
				p99Before, p99)
			if median > medianBefore*105/100 || p99 > p99Before*105/100 {
				t.Errorf("%s, %v: got %v and %v, want at most 5 %% more than %v and %v", name,
					m.roundTrip, median, p99, medianBefore, p99Before)
			}
		}
	}
}

// A trial takes its first deadline from the rate before the rise.
func TestARiseInLoadIsNotHeldBack(t *testing.T) {
	m := batchModel{roundTrip: time.Millisecond, writeTime: time.Millisecond}
	single := m.roundTrip + m.writeTime
	for _, m.spacing = range []time.Duration{single / 4, single / 6, single / 12, single / 30} {
		for m.singles = range 2 * sampleRounds {
			if got := slices.Max(m.latencies(true, 300*time.Millisecond)); got > 5*single {
				t.Errorf("every %v after %d single commands: one took %v, want at most %v",
					m.spacing, m.singles, got, 5*single)
			}
		}
	}
}

func TestCallersOfALingeringLeaderWaitForOneWrite(t *testing.T) {
	for _, writeTime := range []time.Duration{500 * time.Microsecond, quickWriteMax} {
		m := batchModel{
			roundTrip: 200 * time.Microsecond, writeTime: writeTime, callers: 64,
			pauseMax: writeTime / 5,
		}
		if got, _ := m.run(true); got > m.roundTrip+writeTime+m.pauseMax {
			t.Errorf("got a median of %v with writes of %v", got, writeTime)
		}
	}
}

func TestTheTargetOfABatch(t *testing.T) {
	const deadline = time.Millisecond
	lingering := batcher{trial: trial{callers: 32, deadline: deadline}}
	for name, test := range map[string]struct {
		batcher  batcher
		pipeline pipeline
		want     int
	}{
		"no write":               {batcher{}, pipeline{last: 40}, 0},
		"a write":                {batcher{}, pipeline{last: 40, isWritingQuickly: true}, 20},
		"a write of one command": {batcher{}, pipeline{last: 1, isWritingQuickly: true}, batchMin},
		"a trial":                {lingering, pipeline{held: 5}, 32},
		"a write in a trial":     {lingering, pipeline{last: 32, isWritingQuickly: true}, 32},
		"an eighth more callers": {lingering, pipeline{last: 32, held: 4}, 36},
		"independent arrivals":   {lingering, pipeline{last: 32, held: 5}, 0},
		"the deadline":           {lingering, pipeline{now: deadline, held: 5}, 0},
	} {
		if got := test.batcher.target(test.pipeline); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

// A leader appends some entries at once, such as those that open sessions.
func TestOtherEntriesDoNotPostponeTheDeadlineOfHeldCommands(t *testing.T) {
	const deadline = time.Millisecond
	b := batcher{trial: trial{callers: 32, peak: 32, deadline: deadline, spacing: deadline}}
	b.endTurn(pipeline{now: deadline / 2, last: 1, held: 5}, 0)
	if b.holds(pipeline{now: deadline, last: 1, held: 5}) {
		t.Error("the commands wait beyond their deadline")
	}
}

func TestACrowdWaitsForAtMostOneRoundAndOnlyOnAShortRoute(t *testing.T) {
	const ms, crowd = time.Millisecond, 2 * callersMax
	for round, want := range map[time.Duration]time.Duration{ms: ms, 3 * ms: 3 * ms, 10 * ms: 0} {
		var b batcher
		p := pipeline{now: time.Hour}
		for range 2 * sampleRounds { // each round commits one batch, and appends the next
			p.now, p.commit, p.last = p.now+round, p.last, p.last+crowd
			b.endTurn(p, 0)
		}
		if few := (pipeline{now: p.now, commit: p.last - 1, last: p.last, held: 1}); b.holds(few) {
			t.Errorf("round of %v: a command waits without a crowd", round)
		}
		start := p.now
		for p.held = 1; b.holds(p); {
			p.now += ms / 10
		}
		if got := p.now - start; got != want {
			t.Errorf("round of %v: a command waits for %v, want %v", round, got, want)
		}
	}
}
