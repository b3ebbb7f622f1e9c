package link

import "bytes"

// On a slow link, a single command or snapshot chunk may take longer than an election timeout to
// send. An item that is larger than two pacing steps is therefore sent in fragments, between which
// the other groups take their turns.

// A sizeClass groups items of similar sizes. In each direction of a connection, at most one item of
// each class is being sent in fragments at a time. That limits the receiver's memory, and no item
// has to wait for a much larger one.
type sizeClass uint8

const sizeClasses = 3

func classOf(bytes int) sizeClass {
	switch {
	case bytes <= 48<<10:
		return 0
	case bytes <= frameBytes+itemBytes: // fits a snapshot chunk
		return 1
	}
	return 2
}

// A span is a range of bytes within an item. Its offsets refer to the item's estimated size, and
// addFragment scales them to the encoded size.
type span struct{ from, to int }

// A fragment is a part of an encoded item.
type fragment struct {
	class  sizeClass
	isLast bool
	data   []byte
}

func (c *coder) fragment(f *fragment) {
	c.uvarint(&f.class)
	c.bool(&f.isLast)
	c.bytes(&f.data)
}

// fragmentBytesMin keeps a frame that is nearly full from causing tiny fragments.
const fragmentBytesMin = 2 << 10

// A cutter stores, for each size class, the encoded bytes that remain of the item that is being
// sent in fragments.
type cutter [sizeClasses][]byte

// addFragment adds the fragment that i.part selects to a frame. For the first fragment, it encodes
// the whole item.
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

// An assembly collects the fragments of one item that a connection's reader has received so far.
type assembly struct {
	data bytes.Buffer
	// isLarge reports that the item comes from a client, and counts as a large frame.
	isLarge bool
}

// receiveFragment collects a fragment, and handles the item once it is complete. The limits for
// frames also apply to items.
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
