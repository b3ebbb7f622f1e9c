package link

import "bytes"

// On a narrow link, a single command or a chunk of a snapshot may take longer than an election
// timeout. So an item that is larger than two steps travels in fragments, between which the other
// groups have their turns.

// A sizeClass has items of similar sizes. Each direction of a connection has at most one item of a
// class in fragments. That limits the receiver's memory, and no item waits for a much larger one.
type sizeClass uint8

const sizeClasses = 3

func classOf(bytes int) sizeClass {
	switch {
	case bytes <= 48<<10:
		return 0
	case bytes <= frameBytes+itemBytes: // as a chunk of a snapshot
		return 1
	}
	return 2
}

// A span is a part of an item, in the unit of its approximate size.
type span struct{ from, to int }

// A fragment is a part of an encoded item.
type fragment struct {
	class  sizeClass
	isLast bool
	data   []byte
}

func (c *coder) fragment(f *fragment) {
	uvarint(c, &f.class)
	c.bool(&f.isLast)
	c.bytes(&f.data)
}

// fragmentBytesMin keeps a frame that is nearly full from causing tiny fragments.
const fragmentBytesMin = 2 << 10

// A cutter has the encoded rest of the items that a connection's writer sends in fragments.
type cutter [sizeClasses][]byte

// addFragment adds the part of an item to a frame. It encodes the item at its first part.
func (c *cutter) addFragment(f *coder, i *item, encode func(*coder, *item)) {
	class := classOf(i.bytes)
	if i.part.from == 0 {
		whole := coder{data: make([]byte, 0, i.bytes+itemBytes)}
		encode(&whole, i)
		c[class] = whole.data
	}
	rest := c[class]
	n := int64(len(rest)) * int64(i.part.to-i.part.from) / int64(i.bytes-i.part.from)
	next := fragment{class: class, isLast: i.part.to == i.bytes, data: rest[:n]}
	f.encodePart(partFragment, func() { f.fragment(&next) })
	if c[class] = rest[n:]; next.isLast {
		c[class] = nil
	}
}

// An assembly has the fragments that a connection's reader has received of an item.
type assembly struct {
	data bytes.Buffer
	// isLarge: the item is a client's, and counts as a large frame.
	isLarge bool
}

// receiveFragment handles an item after its last fragment. Items have the limits of frames.
func (c *conn) receiveFragment(f *coder) {
	var next fragment
	if f.fragment(&next); f.failed || next.class >= sizeClasses {
		f.fail()
		return
	}
	a := &c.assemblies[next.class]
	size := a.data.Len() + len(next.data)
	if size > c.frames.bytesMax {
		f.fail()
		return
	}
	if size > smallBytesMax && c.caller != nil && !a.isLarge {
		if a.isLarge = c.beginLarge(); !a.isLarge {
			f.fail() // the connection has ended
			return
		}
	}
	if a.data.Write(next.data); !next.isLast {
		return
	}
	whole := &coder{decodes: true, data: a.data.Bytes(), parts: f.parts}
	if a.isLarge {
		c.endLarge()
	}
	*a = assembly{}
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
