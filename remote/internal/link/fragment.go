package link

// On a narrow link, a single command or a chunk of a snapshot may take longer than an election
// timeout. So an item that is larger than the window travels in fragments, between which the small
// items of other groups pass. A connection has one such item at a time in each direction.

// A fragment is a part of an encoded item.
type fragment struct {
	isLast bool
	data   []byte
}

func (c *coder) fragment(f *fragment) {
	c.bool(&f.isLast)
	c.bytes(&f.data)
}

// fragmentBytesMin keeps a window that is nearly full from causing tiny frames.
const fragmentBytesMin = 2 << 10

// A cutter has the rest of the item that a connection's writer sends in fragments.
type cutter struct {
	key  flowKey
	rest []byte
}

// held returns the flow whose further items must wait, or nil if no item is being sent.
func (c *cutter) held() *flowKey {
	if c.rest == nil {
		return nil
	}
	return &c.key
}

// begin takes an item out of a frame, where it starts at an offset.
func (c *cutter) begin(key flowKey, f *coder, start int) {
	c.key, c.rest, f.data = key, append([]byte(nil), f.data[start:]...), f.data[:start]
}

// addFragment adds the next fragment to a frame if there is room, and returns its size.
func (c *cutter) addFragment(f *coder, roomBytes int) int {
	if c.rest == nil || roomBytes <= 0 {
		return 0
	}
	n := min(len(c.rest), max(fragmentBytesMin, min(roomBytes, frameBytes-len(f.data))))
	next := fragment{isLast: n == len(c.rest), data: c.rest[:n]}
	f.encodePart(partFragment, func() { f.fragment(&next) })
	if c.rest = c.rest[n:]; next.isLast {
		c.rest = nil
	}
	return n
}

// An assembly has the fragments that a connection's reader has received of an item.
type assembly struct {
	data []byte
	// endTurn is set while a client's item counts as a large frame.
	endTurn func()
}

func (a *assembly) reset() {
	if a.endTurn != nil {
		a.endTurn()
	}
	*a = assembly{}
}

// receiveFragment handles an item after its last fragment. Items have the limits of frames.
func (c *conn) receiveFragment(f *coder) {
	var next fragment
	f.fragment(&next)
	a := &c.assembly
	size := len(a.data) + len(next.data)
	if f.failed || size > c.frames.bytesMax {
		f.fail()
		return
	}
	if size > smallBytesMax && c.caller != nil && a.endTurn == nil {
		if a.endTurn = c.awaitLargeTurn(); a.endTurn == nil {
			f.fail() // the connection has ended
			return
		}
	}
	if a.data = append(a.data, next.data...); !next.isLast {
		return
	}
	whole := &coder{decodes: true, data: a.data, parts: f.parts}
	a.reset()
	whole.decodeParts(func(kind uint8) {
		if kind == partFragment {
			whole.fail()
		} else {
			c.handle(whole, kind)
		}
	})
	if f.parts = whole.parts; whole.failed {
		f.fail()
	}
}
