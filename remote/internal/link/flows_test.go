package link

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"example.com/raftactor/node"
)

var noLimit = quota{laneBytes: math.MaxInt, wholeBytes: math.MaxInt}

// itemOf returns an item of a group. Its number is in the field To.
func itemOf(group string, number, bytes int) item {
	return item{envelope: &node.PeerEnvelope{Group: group, To: node.ID(number)}, bytes: bytes}
}

func TestGroupsTakeTurnsAndKeepTheirOrder(t *testing.T) {
	const count = 100
	q := newQueue(math.MaxInt32)
	for _, group := range []string{"flood", "quiet"} {
		for number := range count {
			q.put(itemOf(group, number, map[string]int{"flood": 64 << 10, "quiet": 128}[group]), true)
		}
	}
	next := map[string]node.ID{}
	for q.size() > 0 {
		for _, i := range q.take(nil, noLimit) {
			e := i.envelope
			if e.To != next[e.Group] || e.Group == "quiet" && next["flood"] > 1 {
				t.Fatalf("got item %d of %s after %v", e.To, e.Group, next)
			}
			next[e.Group]++
		}
	}
	if next["flood"] != count || next["quiet"] != count {
		t.Errorf("got %v, want %d of each", next, count)
	}
}

func TestAFullQueueRejectsOnlyTheFlood(t *testing.T) {
	q := newQueue(1 << 20)
	for q.put(itemOf("flood", 0, 64<<10), true) {
	}
	if size := q.size(); size != 1<<20 || !q.put(itemOf("quiet", 0, 128), true) {
		t.Fatalf("a flood of %d bytes leaves no room for its neighbor", size)
	}
}

func TestALightItemIsInTheNextFrameBesideManyFloods(t *testing.T) {
	q := newQueue(math.MaxInt32)
	for k := range 40 {
		q.put(itemOf(fmt.Sprint("flood", k), 0, 7<<10), true)
	}
	q.put(itemOf("quiet", 0, 128), true)
	got := q.take(nil, quota{laneBytes: stepBytesMin, wholeBytes: math.MaxInt})
	if len(got) != 2 || got[1].envelope.Group != "quiet" {
		t.Errorf("got %d items, want that of one flood, and the light one", len(got))
	}
}

func TestTurnsAllocateNothing(t *testing.T) {
	q := newQueue(1 << 20)
	items := []item{itemOf("a", 0, 128), itemOf("b", 0, 128), itemOf("a", 1, 128)}
	var taken []item
	allocations := testing.AllocsPerRun(100, func() {
		for _, i := range items {
			q.put(i, true)
		}
		taken = q.take(taken, noLimit)
	})
	if allocations != 0 {
		t.Errorf("got %v allocations, want 0", allocations)
	}
}

func TestPiecesOfEntriesFollowEachOther(t *testing.T) {
	whole := &node.AppendEntries{PrevIndex: 10, PrevTerm: 1, Commit: 9}
	for i, bytes := range []int{400, 400, 5000, 400} {
		whole.Entries = append(whole.Entries, node.Entry{
			Index: node.Index(11 + i), Term: node.Term(2 + i), Data: make([]byte, bytes),
		})
	}
	type piece struct{ prevIndex, prevTerm, entries, commit int }
	var got []piece
	for _, m := range splitEntries([]node.Message{whole}, 1000) {
		m := m.(*node.AppendEntries)
		got = append(got, piece{int(m.PrevIndex), int(m.PrevTerm), len(m.Entries), int(m.Commit)})
	}
	if want := []piece{{10, 1, 2, 9}, {12, 3, 1, 9}, {13, 4, 1, 9}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAChunkWaitsOnlyOnceAndReplacesThoseOfAnEarlierTransfer(t *testing.T) {
	type chunk struct {
		to       node.ID
		transfer uint64
		offset   int64
	}
	q := newQueue(1 << 20)
	for _, c := range []chunk{{2, 1, 0}, {3, 1, 0}, {2, 1, 10}, {2, 2, 0}, {2, 2, 10}, {2, 2, 0}} {
		i := itemOf("g", int(c.to), 128)
		i.envelope.Chunk = &node.SnapshotChunk{Transfer: c.transfer, Offset: c.offset}
		q.put(i, true)
	}
	size := q.size()
	var got []chunk
	for _, i := range q.drain(false) {
		got = append(got, chunk{i.envelope.To, i.envelope.Chunk.Transfer, i.envelope.Chunk.Offset})
	}
	if want := []chunk{{3, 1, 0}, {2, 2, 0}, {2, 2, 10}}; !slices.Equal(got, want) || size != 3*128 {
		t.Errorf("got %v with %d bytes, want %v", got, size, want)
	}
}

func TestLightItemsDoNotCostAFloodItsPlace(t *testing.T) {
	q := newQueue(math.MaxInt32)
	q.put(itemOf("flood", 0, 64<<10), true)
	q.put(itemOf("neighbor", 0, 3<<10), true)
	for range 2 {
		q.put(itemOf("light", 0, 200), true)
		q.take(nil, quota{laneBytes: 8 << 10, wholeBytes: 16 << 10})
	}
	if q.flows.byKey[flowKey{name: "neighbor"}] != nil {
		t.Error("the neighbor has had no turn in two frames")
	}
}

func TestAnswersDoNotDelayTheVotesOfTheirGroup(t *testing.T) {
	q := newQueue(math.MaxInt32)
	q.put(item{answer: new(answer), answeredGroup: "g", bytes: 1 << 20}, true)
	q.put(itemOf("g", 0, 128), true)
	got := q.take(nil, quota{laneBytes: stepBytesMin, wholeBytes: stepBytesMin})
	if len(got) != 2 || got[1].envelope == nil {
		t.Errorf("got %d items, want a fragment of the answer, and the envelope", len(got))
	}
}
