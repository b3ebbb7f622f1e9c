package client

import (
	"testing"
	"time"

	"example.com/raftactor/internal/engine/request"
)

// A paceModel is a group with paced senders, in steps of a millisecond. Commands cross a link,
// share syncs, and are applied one after the other.
type paceModel struct {
	roundTrip, sync time.Duration
	// cost returns the time for the command with a number.
	cost    func(number int) time.Duration
	timeout time.Duration
	// grace is askGrace for commands of Ask with the default timeout, and otherwise zero.
	grace time.Duration
	// Each of so many senders has bursts of burstLength commands. They begin after pauses.
	senders, burstLength, bursts int
	pause, offset                time.Duration

	now, syncStart, appliedAt   time.Duration
	sent                        int
	applied, rejected, timedOut int
}

type modelSender struct {
	pace
	waiting    []time.Duration // the times of the calls
	inflight   []modelCommand
	progressAt time.Duration
	// isOverloaded is that of requestList.
	isOverloaded bool
}

type modelCommand struct {
	calledAt, sentAt, resultAt time.Duration
	depth                      int
}

func (m *paceModel) run() {
	senders := make([]modelSender, m.senders)
	for total := m.senders * m.bursts * m.burstLength; m.applied+m.rejected+m.timedOut < total; {
		for k := range senders {
			since := m.now - time.Duration(k)*m.offset
			if pause := max(m.pause, time.Millisecond); since >= 0 && since%pause == 0 &&
				int(since/pause) < m.bursts {
				for range m.burstLength {
					senders[k].waiting = append(senders[k].waiting, m.now)
				}
			}
			m.step(&senders[k])
		}
		m.now += time.Millisecond
	}
}

func (m *paceModel) step(s *modelSender) {
	ticks := func(d time.Duration) time.Duration { return d.Truncate(clientTick) }
	for ; len(s.inflight) > 0 && s.inflight[0].resultAt <= m.now; s.inflight = s.inflight[1:] {
		if c := s.inflight[0]; c.resultAt > c.calledAt+m.timeout+m.grace {
			m.timedOut++
		} else {
			m.applied++
			s.record(ticks(c.sentAt), ticks(m.now), c.depth)
			s.progressAt = m.now
		}
	}
	for ; len(s.waiting) > 0; s.waiting = s.waiting[1:] {
		ahead, waited := len(s.inflight), m.now-s.waiting[0]
		if ahead == 0 {
			s.progressAt = m.now
		}
		v := noReason
		if isJudged(ahead, waited) {
			judge := s.judge
			if m.grace > 0 && s.depth > 0 && !s.isOverloaded {
				judge = s.judgeWithGrace
			}
			v = judge(ahead, ticks(m.now-s.progressAt), ticks(waited), m.timeout-waited)
		}
		switch {
		case waited >= m.timeout || v == tooLate:
			m.rejected++
			s.isOverloaded = true
		case v == paced || ahead == inFlightMaxDefault:
			return
		default:
			s.inflight = append(s.inflight, modelCommand{s.waiting[0], m.now, m.resultTime(), ahead + 1})
		}
	}
	s.isOverloaded = false
}

func (m *paceModel) resultTime() time.Duration {
	arrival := m.now + m.roundTrip/2 + time.Duration(m.sent%2) // the first of a burst syncs alone
	if arrival > m.syncStart {
		m.syncStart = max(arrival, m.syncStart+m.sync)
	}
	m.appliedAt = max(m.appliedAt, m.syncStart+m.sync) + m.cost(m.sent)
	m.sent++
	return m.appliedAt + m.roundTrip/2
}

func TestThePaceLeavesNoOutcomeUnknownAndRejectsOnlyWhatIsTooLate(t *testing.T) {
	const ms = time.Millisecond
	each := func(d time.Duration) func(int) time.Duration {
		return func(int) time.Duration { return d }
	}
	slow := func(from, to int, d time.Duration) func(int) time.Duration {
		return func(n int) time.Duration {
			if n >= from && n < to {
				return d
			}
			return 0
		}
	}
	for name, c := range map[string]struct {
		paceModel
		appliedMin int
	}{
		"quick":         {paceModel{cost: each(20 * time.Microsecond), burstLength: 300_000}, 220_000},
		"1 ms":          {paceModel{cost: each(ms), burstLength: 10_000}, 4500},
		"100 ms":        {paceModel{cost: each(100 * ms), burstLength: 100}, 42},
		"fits":          {paceModel{cost: each(10 * ms), burstLength: 450}, 450},
		"one stall":     {paceModel{cost: slow(10, 11, 4200*ms), burstLength: 500}, 500},
		"slow at first": {paceModel{cost: slow(0, 16, 200*ms), burstLength: 2000}, 2000},
		"steady with a stall": {
			paceModel{cost: slow(100, 101, 3500*ms), burstLength: 5, bursts: 500, pause: 10 * ms}, 2500,
		},
		"distant":           {paceModel{roundTrip: 300 * ms, burstLength: 10_000}, 10_000},
		"distant and slow":  {paceModel{roundTrip: 300 * ms, cost: each(2 * ms), burstLength: 3000}, 1300},
		"distant and tight": {paceModel{roundTrip: 300 * ms, timeout: 500 * ms, burstLength: 1000}, 1000},
		"distant and steady": {
			paceModel{roundTrip: 300 * ms, timeout: 500 * ms, burstLength: 5, bursts: 200, pause: 20 * ms},
			1000,
		},
		"slow disk":             {paceModel{sync: 500 * ms, burstLength: 4000}, 4000},
		"slow disk, long burst": {paceModel{sync: 400 * ms, burstLength: 50_000}, 10_000},
		"slow disk, steady":     {paceModel{sync: time.Second, burstLength: 5, bursts: 1000, pause: 10 * ms}, 5000},
		"two senders":           {paceModel{cost: each(10 * ms), senders: 2, burstLength: 600}, 380},
		"eight senders":         {paceModel{cost: each(5 * ms), senders: 8, burstLength: 600}, 700},
		"senders in turn": {
			paceModel{cost: each(5 * ms), senders: 4, burstLength: 1000, offset: 700 * ms}, 1100,
		},
		"lasting": {paceModel{cost: each(10 * ms), burstLength: 20, bursts: 150, pause: 100 * ms}, 1800},
		"lasting and distant": {
			paceModel{
				roundTrip: 80 * ms, cost: each(10 * ms),
				burstLength: 20, bursts: 150, pause: 100 * ms,
			},
			1500,
		},
		"lasting and slow": {
			paceModel{cost: each(300 * ms), burstLength: 1, bursts: 300, pause: 100 * ms}, 110,
		},
		"lasting, two senders": {
			paceModel{cost: each(10 * ms), senders: 2, burstLength: 10, bursts: 150, pause: 100 * ms}, 1700,
		},
	} {
		m := c.paceModel
		m.senders, m.bursts, m.sync = max(m.senders, 1), max(m.bursts, 1), max(m.sync, ms)
		if m.timeout == 0 {
			m.timeout = 5 * time.Second
		}
		if m.cost == nil {
			m.cost = each(0)
		}
		models := []paceModel{m}
		if m.timeout == askTimeout {
			m.grace = askGrace
			models = append(models, m)
		}
		for _, m := range models {
			if m.run(); m.timedOut > 0 || m.applied < c.appliedMin {
				t.Errorf("%s, with a grace of %v: got %d applied, %d rejected and %d unknown, "+
					"want %d applied and none unknown",
					name, m.grace, m.applied, m.rejected, m.timedOut, c.appliedMin)
			}
		}
	}
}

func TestOnlyTheResultOfASingleAttemptMeasuresThePace(t *testing.T) {
	for name, c := range map[string]struct {
		attempts int32
		inFlight *request.Request
		want     int
	}{
		"one attempt":           {1, &request.Request{}, 5},
		"before its repetition": {1, nil, 0},
		"after its repetition":  {2, &request.Request{}, 0},
	} {
		l := newList(t, 10, 1000, true)
		o := mustAdd(t, l, true)
		o.depth, o.attemptsInDoubt, o.attempt.request = 5, c.attempts, c.inFlight
		if l.finish(o, nil); l.pace.depth != c.want {
			t.Errorf("%s: got the measured depth %d, want %d", name, l.pace.depth, c.want)
		}
	}
}

func TestARefusalProvesAnOverloadUntilNoCommandIsQueued(t *testing.T) {
	l := newList(t, 10, 1000, true)
	first, second := mustAdd(t, l, true), mustAdd(t, l, true)
	first.HasDefaultTimeout = true
	if first.fail(errTooLate); !l.isOverloaded {
		t.Error("got no overload after a refusal")
	}
	if second.fail(ErrClosed); l.isOverloaded {
		t.Error("got an overload without a queued command")
	}
}

func TestTheDepthOfACommandCountsOnlyOrderedOnes(t *testing.T) {
	l := newList(t, 10, 1000, true)
	var last *clientRequest
	for _, isOrdered := range []bool{true, false, false, true} {
		last = mustAdd(t, l, isOrdered)
		l.setState(last, inFlight)
	}
	if l.prepareCommand(last, &last.first); last.depth != 2 {
		t.Errorf("got the depth %d, want 2", last.depth)
	}
}
