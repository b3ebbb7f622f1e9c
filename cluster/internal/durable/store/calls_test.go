package store

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/cluster/internal/durable/wire"
)

const responseBytes = 20_000

var largeOutcome = &wire.Outcome{Response: &anypb.Any{Value: make([]byte, responseBytes)}}

func callKey(n int) CallKey { return KeyOf(&wire.Call{Id: fmt.Sprint(n), Deadline: uint64(n)}) }

// commitWrites applies the writes of a leader that has just begun.
func commitWrites(t *testing.T, to *Table, write func(*Pending)) {
	apply(t, to, 1, beginCommand)
	p := NewPending(to)
	write(p)
	for b := p.Next(); b != nil; b = p.Next() {
		apply(t, to, 2, string(b.Command(1)))
		p.OnCommitted()
	}
}

func TestDroppingAResponseKeepsItsCallAndCreatesNone(t *testing.T) {
	original := NewTable()
	commitWrites(t, original, func(p *Pending) {
		p.PutOutcome(callKey(1), largeOutcome)
		p.PutOutcome(callKey(2), largeOutcome)
	})
	commitWrites(t, original, func(p *Pending) {
		p.DropResponse(callKey(2))
		p.DropResponse(callKey(3))
	})
	restored := NewTable()
	if err := restored.Restore(strings.NewReader(snapshotOf(t, original))); err != nil {
		t.Fatal(err)
	}
	for n, want := range map[int]*wire.Outcome{1: largeOutcome, 2: {}, 3: nil} {
		if got := NewPending(restored).Outcome(callKey(n)); !proto.Equal(got, want) {
			t.Errorf("call %d: got an outcome of %d bytes, want %d",
				n, proto.Size(got), proto.Size(want))
		}
	}
	if got := restored.Counts(); got != original.Counts() || got.OutcomeBytes/responseBytes != 1 {
		t.Errorf("got the counts %+v, want %+v with one response", got, original.Counts())
	}
}

// A follower applies the commands of many concurrent calls, and never copies its rows.
func TestDroppedResponsesLeaveTheHeap(t *testing.T) {
	const calls, inFlight = 2000, 40
	heapBytes := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	follower, before := NewTable(), heapBytes()
	for n := range calls + inFlight {
		if n < calls {
			text := nonEmpty + mustEncode(largeOutcome)
			follower.setInMemory(row{callKey(n).key, value{text: text}})
		}
		if n >= inFlight {
			follower.setInMemory(row{callKey(n - inFlight).key, value{text: nonEmpty}})
		}
	}
	if got := heapBytes() - before; got > calls*responseBytes/10 {
		t.Errorf("the table keeps %d bytes, and counts %d", got, follower.Counts().MemoryBytes)
	}
	runtime.KeepAlive(follower)
}

func TestManyDroppedResponsesAreSpreadOverCommands(t *testing.T) {
	const calls = 50_000
	table := NewTable()
	for n := range calls {
		table.setInMemory(row{callKey(n).key, value{text: nonEmpty + "a response"}})
	}
	p := NewPending(table)
	for n := range calls {
		p.DropResponse(callKey(n))
	}
	if got, limit := len(p.Next().Command(1)), batchBytes+TurnBytesMax; got > limit {
		t.Errorf("got a command of %d bytes, want at most %d", got, limit)
	}
}
