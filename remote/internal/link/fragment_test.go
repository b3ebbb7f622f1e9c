package link

import (
	"bytes"
	"math"
	"testing"
)

func TestOnlyOtherSmallItemsPassOneInFragments(t *testing.T) {
	q := newQueue(1 << 20)
	q.put(itemOf("large", 0, 64<<10), true)
	q.put(itemOf("large", 1, 128), true)
	q.put(itemOf("flood", 0, 64<<10), true)
	taken, flooded := q.take(nil, 4<<10, nil)
	if len(taken) != 1 || flooded != 64<<10 {
		t.Fatalf("got %d items with %d bytes, want only the first", len(taken), flooded)
	}
	q.put(itemOf("quiet", 0, 128), true)
	held := taken[0].flowKey()
	taken, flooded = q.take(nil, math.MaxInt, &held)
	if len(taken) != 1 || taken[0].envelope.Group != "quiet" || flooded != 0 {
		t.Errorf("got %d items with %d bytes of floods, want only the quiet one", len(taken), flooded)
	}
}

// receiveInFragments passes an encoded item to a connection, and reports whether it is accepted.
func receiveInFragments(c *conn, encoded []byte, inBetween func()) bool {
	for cut := (cutter{rest: encoded}); cut.held() != nil; inBetween() {
		f := new(coder)
		cut.addFragment(f, 64<<10)
		f.decodes = true
		if f.decodeParts(func(kind uint8) { c.handle(f, kind) }); f.failed {
			return false
		}
	}
	return true
}

func TestItemsInFragmentsHaveTheLimitsOfFrames(t *testing.T) {
	const unknownPart = 200
	itemWith := func(kind uint8, size int) []byte {
		f := new(coder)
		f.encodePart(kind, func() { f.fragment(&fragment{isLast: true, data: make([]byte, size)}) })
		return f.data
	}
	s := startSystem(t, nil)
	for name, test := range map[string]struct {
		encoded    []byte
		isAccepted bool
		turns      int
	}{
		"small":          {itemWith(unknownPart, 100<<10), true, 0},
		"large":          {itemWith(unknownPart, 1<<20), true, 1},
		"too large":      {itemWith(unknownPart, s.frameBytesMax()), false, 1},
		"nested":         {itemWith(partFragment, 100), false, 0},
		"too many parts": {bytes.Repeat([]byte{unknownPart, 0, 0, 0, 0}, partsMax), false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			c, turns := s.newConn(nil, nil, Identity{}), 0
			c.caller = new(caller)
			got := receiveInFragments(c, test.encoded, func() { turns = max(turns, len(s.largeFrames)) })
			if got != test.isAccepted || turns != test.turns {
				t.Errorf("accepted: %v, with %d turns for large frames; want %v and %d", got, turns,
					test.isAccepted, test.turns)
			}
			if got && len(s.largeFrames) > 0 {
				t.Error("the turn outlasts the item")
			}
			c.assembly.reset()
		})
	}
}
