package link

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"
)

func TestItemsInFragmentsTakeTurnsBySizeClass(t *testing.T) {
	q := newQueue(16 << 20)
	for _, i := range []item{
		itemOf("large", 0, 1<<20), itemOf("large", 1, 128), itemOf("second", 0, 1<<20),
		itemOf("medium", 0, 10<<10), itemOf("small", 0, 128),
	} {
		q.put(i, true)
	}
	narrow := quota{laneBytes: 4 << 10, wholeBytes: 8 << 10}
	var order []string
	for size := q.size(); q.size() > 0; {
		for _, i := range q.take(nil, narrow) {
			if i.part == (span{}) || i.part.to == i.bytes {
				order = append(order, fmt.Sprint(i.envelope.Group, i.envelope.To))
			}
		}
		if sent := size - q.size(); len(order) < 2 && sent > 32<<10 {
			t.Fatalf("got only %v after %d bytes", order, sent)
		}
	}
	if want := []string{"small0", "medium0", "large0", "large1", "second0"}; !slices.Equal(order, want) {
		t.Errorf("got %v, want %v", order, want)
	}
}

func TestAnItemThatHasBegunToLeaveIsNotUndelivered(t *testing.T) {
	q := newQueue(1 << 20)
	q.put(itemOf("g", 0, 64<<10), true)
	q.put(itemOf("g", 1, 128), true)
	q.take(nil, quota{laneBytes: 1, wholeBytes: 8 << 10})
	if got := q.drain(false); len(got) != 1 || got[0].envelope.To != 1 {
		t.Errorf("got %d items, want the second one", len(got))
	}
}

// receiveInFragments passes an encoded item to a connection, and reports whether it is accepted.
func receiveInFragments(c *conn, encoded []byte, inBetween func()) bool {
	var cut cutter
	for i := (item{bytes: len(encoded) + itemBytes}); i.part.to < i.bytes; inBetween() {
		f := new(coder)
		i.part = span{i.part.to, min(i.part.to+64<<10, i.bytes)}
		cut.addFragment(f, &i, func(whole *coder, _ *item) { whole.data = encoded })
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
			for c.large.users > 0 {
				c.endLarge()
			}
		})
	}
}

func TestALargeFrameBetweenFragmentsNeedsNoSecondTurn(t *testing.T) {
	s := startSystem(t, nil)
	for range largeFramesMax - 1 {
		s.largeFrames <- struct{}{}
	}
	sent := newFrame(nil)
	sent.encodePart(partFragment, func() { sent.fragment(&fragment{class: 2, data: make([]byte, 1<<20)}) })
	in := bytes.NewReader(slices.Concat(sent.frame(), sent.frame()))
	c := s.newConn(nil, nil, Identity{})
	c.caller, c.frames = new(caller), newFrameReader(in, s.frameBytesMax())
	c.frames.readLarge = c.readLarge
	if err := c.read(); err != io.EOF || len(s.largeFrames) != largeFramesMax-1 {
		t.Errorf("got %v with %d turns in use, want the end and those of the others", err,
			len(s.largeFrames))
	}
}
