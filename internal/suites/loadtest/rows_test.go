package loadtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

const ms, sec = time.Millisecond, time.Second

// A row is one load. Its zero fields mean one sender at a follower, a local network, the default
// timeout, and no event.
type row struct {
	call    call
	load    load
	senders int
	// isAtLeader moves the first sender to the leader's process.
	isAtLeader      bool
	cost            cost
	roundTrip, sync time.Duration
	timeout         time.Duration
	pendingMax      int
	// rivals is the number of goroutines that call Propose in a loop in another process.
	rivals int
	event  event
	// succeededMin is the number of commands that must succeed. unknownMax is the percentage that
	// may have an unknown outcome, in a paced row without an event. Both leave room for the
	// order of goroutines, which matters most with several senders.
	succeededMin, unknownMax int
	// sparesBystander demands that no call of the bystander fails.
	sparesBystander bool
}

// A load has so many commands in each step, which the senders share.
type load struct {
	name            string
	commands, steps int
}

const step = 100 * ms

func burst(commands int) load { return load{fmt.Sprint("burst=", commands), commands, 1} }

func stream(perSecond int, length time.Duration) load {
	return load{fmt.Sprintf("%dx%v", perSecond, length), perSecond / 10, int(length / step)}
}

// These loads have 60 % and 150 % of the capacity for commands of 10 ms.
var steady, lasting = load{"steady", 6, 150}, load{"lasting", 15, 300}

// A cost is the time that the apply function takes.
type cost struct {
	name string
	mean time.Duration
	of   func(number int) time.Duration
}

func each(d time.Duration) cost {
	return cost{d.String(), d, func(int) time.Duration { return d }}
}

// slowFirst makes only the first commands slow.
func slowFirst(count int, d time.Duration) cost {
	return cost{fmt.Sprintf("first=%dx%v", count, d), 0, func(number int) time.Duration {
		if number < count {
			return d
		}
		return 0
	}}
}

var free, uniform = each(0), each(10 * ms)

// mixed has one command of 280 ms and nine of 60 ms in each hundred, in a fixed random order.
var mixed = cost{"mixed", 10 * ms, func(number int) time.Duration {
	switch rank := rand.New(rand.NewPCG(1, uint64(number/100))).Perm(100)[number%100]; {
	case rank == 0:
		return 280 * ms
	case rank < 10:
		return 60 * ms
	}
	return 2 * ms
}}

func (r row) String() string {
	name := fmt.Sprint(r.call, ",", r.load.name, ",", r.cost.name)
	add := func(isSet bool, part string) {
		if isSet {
			name += "," + part
		}
	}
	add(r.senders > 1, fmt.Sprint("senders=", r.senders))
	add(r.isAtLeader, "at-leader")
	add(r.roundTrip > 0, fmt.Sprint("rtt=", r.roundTrip))
	add(r.sync > 0, fmt.Sprint("sync=", r.sync))
	add(r.timeout > 0, fmt.Sprint("timeout=", r.timeout))
	add(r.pendingMax > 0, fmt.Sprint("PendingMax=", r.pendingMax))
	add(r.rivals > 0, fmt.Sprint("rivals=", r.rivals))
	add(r.event.name != "", r.event.name)
	return name
}

func allRows() []row {
	return slices.Concat(usualRows(), extremeRows(), eventRows(), importRows(), unpacedRows())
}

// usualRows cross bursts and streams, below and above the capacity.
func usualRows() (rows []row) {
	for _, r := range []row{
		{load: burst(300), succeededMin: 280, unknownMax: 5},
		{load: burst(900), succeededMin: 330, unknownMax: 20},
		{load: steady, succeededMin: 900},
		{load: lasting, succeededMin: 2700, unknownMax: 8},
	} {
		r.call, r.sparesBystander = ask, true
		for _, r.roundTrip = range []time.Duration{0, 80 * ms, 300 * ms} {
			if r.roundTrip == 300*ms && r.load != steady {
				r.succeededMin /= 2 // a follower's command takes two round trips
			}
			for _, r.senders = range []int{1, 3} {
				for _, r.cost = range []cost{uniform, mixed} {
					rows = append(rows, r)
				}
			}
		}
	}
	return rows
}

// extremeRows have the loads at which a prediction is most likely to be wrong.
func extremeRows() (rows []row) {
	const far = 300 * ms
	for _, r := range []row{
		{load: burst(20_000), cost: each(ms / 50), succeededMin: 20_000},
		{load: burst(10_000), cost: each(ms), succeededMin: 4500},
		{load: burst(100), cost: each(100 * ms), succeededMin: 42},
		{load: burst(450), cost: uniform, succeededMin: 450},
		{load: burst(500), cost: slowFirst(1, 4200*ms), succeededMin: 500},
		{load: burst(2000), cost: slowFirst(16, 200*ms), succeededMin: 2000},
		{load: stream(500, 5*sec), cost: free, event: slowCommand(3500 * ms), succeededMin: 2500},
		{load: burst(10_000), cost: free, roundTrip: far, succeededMin: 10_000},
		{load: burst(3000), cost: each(2 * ms), roundTrip: far, succeededMin: 1300},
		{load: burst(1000), cost: free, roundTrip: far, timeout: 500 * ms, succeededMin: 1000},
		{load: steady, cost: free, roundTrip: far, timeout: 500 * ms, succeededMin: 900},
		{load: burst(4000), cost: free, sync: 200 * ms, succeededMin: 4000},
		{load: burst(30_000), cost: free, sync: 200 * ms, succeededMin: 30_000},
		{load: steady, cost: free, sync: 400 * ms, succeededMin: 900},
		{load: burst(4800), cost: each(5 * ms), senders: 8, succeededMin: 700, unknownMax: 35},
		{load: stream(200, 15*sec), cost: uniform, senders: 2, succeededMin: 1600, unknownMax: 4},
		{load: stream(240, 30*sec), cost: uniform, senders: 8, succeededMin: 2500, unknownMax: 8},
		{load: stream(10, 30*sec), cost: each(300 * ms), succeededMin: 100},
		{load: stream(30, 30*sec), cost: each(100 * ms), senders: 3, unknownMax: 4},
		{load: stream(10, 30*sec), cost: each(700 * ms), unknownMax: 10},
		{load: stream(10, 30*sec), cost: each(150 * ms), timeout: sec, unknownMax: 50},
		{load: stream(4000, 10*sec), cost: each(ms / 2), succeededMin: 20_000},
		{load: lasting, cost: mixed, senders: 3, roundTrip: 80 * ms, timeout: sec, unknownMax: 25},
		{load: burst(600), cost: each(4 * ms), rivals: 150, succeededMin: 250, unknownMax: 1},
	} {
		r.isAtLeader = true
		for _, r.call = range []call{ask, submit} {
			rows = append(rows, r)
		}
	}
	return rows
}

// eventRows disturb callers that await their results.
func eventRows() (rows []row) {
	for _, e := range []event{
		cutLeader(6 * sec), cutAll(3 * sec), cutAll(6 * sec), cutAll(12 * sec),
		slowCommand(8 * sec), drainLeader, killLeader,
	} {
		rows = append(rows,
			row{call: ask, load: steady, cost: uniform, event: e},
			row{call: ask, load: steady, cost: uniform, roundTrip: 80 * ms, event: e},
			row{call: submit, load: steady, cost: mixed, roundTrip: 300 * ms, event: e},
			row{
				call: submit, load: steady, cost: uniform, roundTrip: 80 * ms, timeout: sec,
				event: e,
			},
			row{call: ask, load: lasting, cost: mixed, senders: 2, roundTrip: 80 * ms, event: e},
			row{call: ask, load: burst(900), cost: uniform, event: e})
	}
	return append(rows,
		row{
			call: ask, load: stream(2000, 15*sec), cost: free, roundTrip: 80 * ms,
			event: cutAll(12 * sec),
		},
		row{call: ask, load: steady, cost: free, sync: 400 * ms, event: cutAll(12 * sec)},
		row{call: ask, load: burst(900), cost: uniform, event: closeSender},
		row{call: submit, load: burst(900), cost: uniform, event: closeSender},
		row{call: askAndStop, load: stream(40, 15*sec), cost: each(50 * ms), unknownMax: 100},
		row{call: askAndStop, load: lasting, cost: mixed, senders: 3, unknownMax: 100},
		row{
			call: askAndStop, load: steady, cost: uniform, roundTrip: 80 * ms,
			event: cutAll(6 * sec),
		})
}

// importRows send commands without a callback.
func importRows() (rows []row) {
	for _, e := range []event{
		noEvent, slowCommand(250 * ms), slowCommand(8 * sec), cutLeader(5 * sec), cutAll(2 * sec),
		cutAll(12 * sec), drainLeader, killLeader,
	} {
		rows = append(rows,
			row{load: burst(1500), cost: uniform, event: e, sparesBystander: e.outage < sec},
			row{load: burst(1500), cost: mixed, senders: 2, roundTrip: 80 * ms, event: e},
			row{load: steady, cost: uniform, event: e})
	}
	rows = append(rows, []row{
		{load: burst(1500), cost: uniform, isAtLeader: true, event: cutLeader(5 * sec)},
		{load: steady, cost: uniform, isAtLeader: true, event: cutAll(12 * sec)},
		{load: lasting, cost: uniform, event: slowCommand(8 * sec)},
		{load: burst(1500), cost: uniform, event: closeSender},
		{load: burst(1500), cost: uniform, roundTrip: 300 * ms, sparesBystander: true},
		{load: burst(100), cost: each(250 * ms), sparesBystander: true},
		{load: burst(100), cost: each(250 * ms), event: senderLeaves},
		{load: burst(500), cost: slowFirst(1, 8*sec)},
		{load: burst(8000), cost: each(2 * ms)},
		{load: burst(8000), cost: each(2 * ms), event: slowCommand(250 * ms)},
		{load: burst(8000), cost: each(2 * ms), roundTrip: 300 * ms},
		{load: burst(30_000), cost: free, roundTrip: 300 * ms},
	}...)
	for k := range rows {
		rows[k].call = askWithoutCallback
	}
	for _, e := range []event{slowCommand(8 * sec), cutAll(12 * sec), killLeader} {
		for _, l := range []load{steady, lasting} {
			rows = append(rows,
				row{call: askBothWays, load: l, cost: uniform, roundTrip: 80 * ms, event: e})
		}
	}
	return rows
}

// unpacedRows have the calls that only Limits.PendingMax sheds.
func unpacedRows() (rows []row) {
	for _, r := range []row{
		{load: steady, cost: uniform, roundTrip: 80 * ms, succeededMin: 900},
		{load: steady, cost: uniform, event: cutAll(6 * sec)},
		{load: burst(900), cost: uniform},
		{load: lasting, cost: uniform},
		{load: lasting, cost: mixed, senders: 3, roundTrip: 80 * ms},
	} {
		for _, r.call = range []call{propose, message} {
			for _, r.pendingMax = range []int{0, 25, 100} {
				r.sparesBystander = r.pendingMax == 100 && r.senders == 0 && r.event.run == nil
				rows = append(rows, r)
			}
		}
	}
	return rows
}
