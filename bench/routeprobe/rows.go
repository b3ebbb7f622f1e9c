package main

import (
	"log"
	"slices"
	"time"

	"example.com/raftactor/bench/internal/network"
)

const (
	megabit = 1e6
	ms      = time.Millisecond
)

// A row is one measurement, in a network of its own. Host 1 leads, and sends the data.
type row struct {
	name    string
	hosts   int
	control network.CongestionControl
	shape   network.Shape
	// ours measures raftactor, and plain measures TCP with the same bytes.
	ours, plain func(*lab) (float64, error)
}

var rows = []row{
	snapshotRow("lossy snapshot", 1, 48<<20,
		network.Shape{RoundTrip: 80 * ms, BitsPerSecond: 100 * megabit, Loss: 0.01}),
	snapshotRow("narrow snapshot", 1, 12<<20,
		network.Shape{RoundTrip: 150 * ms, BitsPerSecond: 10 * megabit}),
	snapshotRow("many snapshots", 16, 5<<20, network.Shape{RoundTrip: 300 * ms}),
	commandsRow("regions", 256<<10,
		network.Shape{RoundTrip: 70 * ms, ThirdRoundTrip: 70 * ms, BitsPerSecond: 100 * megabit}),
	commandsRow("narrow commands", 64<<10, network.Shape{
		RoundTrip: 20 * ms, BitsPerSecond: 20 * megabit, Sharing: network.SharedBySender,
	}),
	lossyCommandsRow(),
	readsRow("reads", 8, 3<<20, network.Shape{
		RoundTrip: 20 * ms, BitsPerSecond: 16 * megabit, Sharing: network.SharedByReceiver,
	}),
	neighborRow("neighbor", network.BBR),
	neighborRow("cubic neighbor", network.CUBIC),
}

// snapshotRow has a new member join groups. Its figure is in bytes per second.
func snapshotRow(name string, groups, bytes int, s network.Shape) row {
	rate := func(l *lab, receive request) (float64, error) {
		_, err := l.ask(2, receive)
		return float64(groups*bytes-bulkBytes) / l.bulk.elapsed().Seconds(), err
	}
	ours := func(l *lab) (float64, error) {
		if err := l.found(1, opOpen, groups); err != nil {
			return 0, err
		}
		if _, err := l.ask(1, request{Op: opSnapshot, Bytes: bytes}); err != nil {
			return 0, err
		}
		return rate(l, request{Op: opJoin, Count: groups, Member: l.member(2, 0)})
	}
	plain := func(l *lab) (float64, error) {
		return rate(l, request{Op: opFetch, Count: 1, Bytes: groups * bytes})
	}
	return row{name, 2, network.BBR, s, ours, plain}
}

// commandsRow keeps 4 MiB of commands in flight. Its figure is in bytes per second. A commit needs
// one follower, so the figure of TCP is that of the faster one.
func commandsRow(name string, bytes int, s network.Shape) row {
	ours := func(l *lab) (float64, error) {
		if err := l.found(3, opOpen, 1); err != nil {
			return 0, err
		}
		r, err := l.ask(1, l.load(opPropose, 4<<20/bytes, bytes))
		return r.BytesPerSecond, err
	}
	plain := func(l *lab) (float64, error) {
		var r [2]reply // of hosts 2 and 3
		err := inParallel(len(r), func(k int) (err error) {
			r[k], err = l.ask(2+k, l.load(opStream, 1, 0))
			return err
		})
		return max(r[0].BytesPerSecond, r[1].BytesPerSecond), err
	}
	return row{name, 3, network.BBR, s, ours, plain}
}

// lossyCommandsRow has a second group, for whose sake the link might hold the commands back.
func lossyCommandsRow() row {
	const bytes = 64 << 10
	r := commandsRow("lossy commands", bytes,
		network.Shape{RoundTrip: 80 * ms, BitsPerSecond: 100 * megabit, Loss: 0.01})
	r.ours = func(l *lab) (float64, error) {
		if err := l.found(3, opOpen, 2); err != nil {
			return 0, err
		}
		flood := l.load(opPropose, 4<<20/bytes, bytes)
		flood.HasNeighbor = true
		reply, err := l.ask(1, flood)
		return reply.BytesPerSecond, err
	}
	return r
}

// readsRow has the clients on host 4 read a state at once. Its figure is the time of the last one.
func readsRow(name string, clients, bytes int, s network.Shape) row {
	timeOf := func(l *lab, read request) (float64, error) {
		start := time.Now()
		_, err := l.ask(4, read)
		return time.Since(start).Seconds(), err
	}
	ours := func(l *lab) (float64, error) {
		if err := l.found(3, opOpenText, 1); err != nil {
			return 0, err
		}
		if _, err := l.ask(4, request{Op: opConnect, Count: clients, Bytes: bytes}); err != nil {
			return 0, err
		}
		return timeOf(l, request{Op: opRead, Bytes: bytes})
	}
	plain := func(l *lab) (float64, error) {
		return timeOf(l, request{Op: opFetch, Count: clients, Bytes: bytes})
	}
	return row{name, 4, network.BBR, s, ours, plain}
}

// neighborRow has one group flood the links. Its figure is the median time of another group's small
// commands. The figure of TCP is a round trip on a second connection.
func neighborRow(name string, control network.CongestionControl) row {
	s := network.Shape{RoundTrip: 2 * ms, BitsPerSecond: 8 * megabit}
	median := func(l *lab, host int, flood request) (float64, error) {
		flood.HasNeighbor = true
		r, err := l.ask(host, flood)
		if err != nil {
			return 0, err
		}
		slices.Sort(r.Times)
		log.Printf("%s: the slowest of %d took %v", name, len(r.Times), slices.Max(r.Times))
		return r.Times[len(r.Times)/2].Seconds(), nil
	}
	ours := func(l *lab) (float64, error) {
		if err := l.found(3, opOpen, 2); err != nil {
			return 0, err
		}
		return median(l, 1, l.load(opPropose, 48, 64<<10))
	}
	plain := func(l *lab) (float64, error) { return median(l, 2, l.load(opStream, 1, 0)) }
	return row{name, 3, control, s, ours, plain}
}
