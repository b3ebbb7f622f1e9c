package floor

import (
	"context"
	"encoding/binary"
	"iter"
	"slices"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/intake"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// Mem is what memory leaves to a replicated log, and no Raft: the leader
// hands whatever waits, as one batch, to two followers, and answers when one
// of them has it. Nothing else is done: no terms, no log, no bounds.
var Mem = contender.Contender{
	Name: "floor-mem", Kinds: []workload.Kind{workload.InMemory},
	Start: func(contender.Plan) ([]contender.Replica, error) { return startMem(2), nil },
}

// Null is an empty round trip through the harness: a command is handed to
// another goroutine, counted, and answered. What it costs, every contender
// pays for being measured.
var Null = contender.Contender{
	Name: "null", Kinds: []workload.Kind{workload.InMemory},
	Start: func(contender.Plan) ([]contender.Replica, error) {
		return slices.Repeat(startMem(0), 3), nil
	},
}

func startMem(followers int) []contender.Replica {
	leader := &memLeader{done: make(chan struct{})}
	leader.Queue, leader.acks = intake.New(), make(chan uint64, followers*(memFollowerLag+1))
	replicas := []contender.Replica{leader}
	for range followers {
		in := make(chan memBatch, memFollowerLag)
		f := &memFollower{in: in, acks: leader.acks, done: make(chan struct{})}
		leader.followers, replicas = append(leader.followers, f.in), append(replicas, f)
		go f.run()
	}
	go leader.run()
	return replicas
}

// leaderBase and followerBase have what all floors share.
type (
	leaderBase struct {
		*intake.Queue
		tally.Machine
	}
	followerBase struct{ tally.Machine }
)

func (l *leaderBase) Propose(ctx context.Context, cmd []byte) error { return l.Put(ctx, cmd) }
func (l *leaderBase) Read(context.Context) error                    { return load.ErrNoReads }
func (f *followerBase) Lead(context.Context) error                  { return contender.ErrFollows }
func (f *followerBase) Propose(context.Context, []byte) error       { return contender.ErrFollows }
func (f *followerBase) Read(context.Context) error                  { return contender.ErrFollows }

// memFollowerLag is by how many batches the slower follower may be late.
const memFollowerLag = 64

// A memBatch is some commands, packed, and its place among the batches.
type memBatch struct {
	place  uint64
	packed []byte
}

// memLeader is replica 1.
type memLeader struct {
	leaderBase
	followers []chan memBatch
	acks      chan uint64 // both followers' batches; room for all that one of them can lag
	done      chan struct{}
}

func (l *memLeader) run() {
	defer close(l.done)
	var batch []*intake.Request
	var place uint64
	for {
		var more bool
		if batch, more = l.Take(batch); !more {
			break
		}
		if place++; len(l.followers) > 0 {
			packed := pack(nil, batch)
			for _, f := range l.followers {
				f <- memBatch{place, packed}
			}
			for <-l.acks != place { // older ones are those of the slower follower
			}
		}
		for _, r := range batch {
			l.Record(r.Command)
		}
		intake.Answer(batch, nil)
	}
	for _, f := range l.followers {
		close(f)
	}
}

func (l *memLeader) Lead(context.Context) error { return nil }

func (l *memLeader) Stop() error {
	l.Close()
	<-l.done
	return nil
}

// memFollower is replica 2 or 3.
type memFollower struct {
	followerBase
	in   chan memBatch
	acks chan<- uint64
	done chan struct{}
}

func (f *memFollower) run() {
	defer close(f.done)
	for batch := range f.in {
		f.acks <- batch.place
		for command := range unpack(batch.packed) {
			f.Record(command)
		}
	}
}

func (f *memFollower) Stop() error { <-f.done; return nil }

// pack appends commands to a buffer, each behind its length.
func pack(to []byte, batch []*intake.Request) []byte {
	if to == nil {
		bytes := 0
		for _, r := range batch {
			bytes += 4 + len(r.Command)
		}
		to = make([]byte, 0, bytes)
	}
	for _, r := range batch {
		to = binary.LittleEndian.AppendUint32(to, uint32(len(r.Command)))
		to = append(to, r.Command...)
	}
	return to
}

// unpack yields the packed commands.
func unpack(packed []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(packed) > 0 {
			end := 4 + binary.LittleEndian.Uint32(packed)
			if !yield(packed[4:end]) {
				return
			}
			packed = packed[end:]
		}
	}
}
