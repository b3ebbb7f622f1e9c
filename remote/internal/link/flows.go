package link

import "strings"

// A flowKey names the items that keep their order: those of one group, or the replies to one actor.
// So no heartbeat, commit notice or goodbye overtakes the entries of its own group.
type flowKey struct {
	name string
	// isAnswers: replies to forwarded requests may be large, and must not delay their group's
	// votes.
	isAnswers bool
}

func (i *item) flowKey() flowKey {
	switch {
	case i.envelope != nil:
		return flowKey{name: i.envelope.Group}
	case i.claim != nil:
		return flowKey{name: i.claim.group}
	case i.message != nil:
		name, isRaft := strings.CutPrefix(i.message.to, raftPrefix)
		if isRaft {
			name, _, _ = strings.Cut(name, "/")
		}
		return flowKey{name: name}
	}
	return flowKey{name: i.answeredGroup, isAnswers: true}
}

// A flow has the waiting items of one key, from the index head on.
type flow struct {
	key   flowKey
	items []item
	head  int
	bytes int
	// next is the flow with the next turn, or the next unused one.
	next *flow
}

// flows are the items of a queue. The flows take turns, so that one with many items delays the
// others by one turn at most. The zero value is empty.
type flows struct {
	byKey map[flowKey]*flow
	// first has the next turn, and last the last one. No flow between them is empty.
	first, last *flow
	unused      *flow
	bytes       int
}

const (
	// turnBytes is what a flow sends in its turn, unless a single item is larger.
	turnBytes = 16 << 10
	// lightBytes is the size up to which a flow is no flood, and ignores the window.
	lightBytes = 8 << 10
	// keptItemsMax limits the memory of an unused flow.
	keptItemsMax = 256
)

// hasRoom reports whether an item may wait. Beyond bytesMax, only a flow below its share may add
// items, so a flood loses its own messages. An empty queue takes an item of any size.
func (fs *flows) hasRoom(i *item, bytesMax int) bool {
	if fs.bytes == 0 || fs.bytes+i.bytes <= bytesMax {
		return true
	}
	f := fs.byKey[i.flowKey()]
	return fs.bytes+i.bytes <= 2*bytesMax &&
		(f == nil || f.bytes+i.bytes <= bytesMax/(2*len(fs.byKey)))
}

func (fs *flows) add(i *item) {
	key, f := i.flowKey(), fs.last
	if f == nil || f.key != key {
		f = fs.byKey[key]
	}
	if f == nil {
		f = fs.newFlow(key)
	}
	f.items = append(f.items, *i)
	f.bytes += i.bytes
	fs.bytes += i.bytes
}

func (fs *flows) newFlow(key flowKey) *flow {
	f := fs.unused
	if f == nil {
		f = new(flow)
	}
	if fs.byKey == nil {
		fs.byKey = map[flowKey]*flow{}
	}
	fs.unused, f.key, fs.byKey[key] = f.next, key, f
	fs.pushBack(f)
	return f
}

func (fs *flows) pushBack(f *flow) {
	if f.next = nil; fs.first == nil {
		fs.first = f
	} else {
		fs.last.next = f
	}
	fs.last = f
}

// take appends the items of a frame to taken: one, and further ones up to frameBytes. It ends with
// the item by which floods reach floodBytes, and returns their bytes. Unless held is nil, that flow
// and all floods wait.
func (fs *flows) take(taken []item, floodBytes int, held *flowKey) (_ []item, flooded int) {
	for bytes, skipped := 0, 0; skipped < len(fs.byKey); {
		f := fs.first
		if bytes > 0 && bytes+f.items[f.head].bytes > frameBytes {
			break
		}
		isFlood := f.bytes > lightBytes
		if fs.first = f.next; isFlood && floodBytes == 0 || held != nil && (isFlood || f.key == *held) {
			fs.pushBack(f)
			skipped++
			continue
		}
		before, turn := f.bytes, min(turnBytes, frameBytes-bytes)
		if isFlood {
			turn = min(turn, floodBytes-flooded)
		}
		taken = f.take(taken, turn)
		size := before - f.bytes
		bytes, fs.bytes = bytes+size, fs.bytes-size
		if skipped = 0; len(f.items) > 0 {
			fs.pushBack(f)
		} else {
			fs.remove(f)
		}
		if isFlood {
			if flooded += size; flooded >= floodBytes {
				break
			}
		}
	}
	return taken, flooded
}

// remove keeps an empty flow for reuse.
func (fs *flows) remove(f *flow) {
	delete(fs.byKey, f.key)
	if fs.first == nil {
		fs.last = nil
	}
	if cap(f.items) > keptItemsMax {
		f.items = nil
	}
	f.key, f.next, fs.unused = flowKey{}, fs.unused, f
}

// all returns the items, each flow's in order.
func (fs *flows) all() (items []item) {
	for f := fs.first; f != nil; f = f.next {
		items = append(items, f.items[f.head:]...)
	}
	return items
}

// take appends one item to taken, and further ones up to a size.
func (f *flow) take(taken []item, bytesMax int) []item {
	end, bytes := f.head+1, f.items[f.head].bytes
	for ; end < len(f.items) && bytes+f.items[end].bytes <= bytesMax; end++ {
		bytes += f.items[end].bytes
	}
	taken = append(taken, f.items[f.head:end]...)
	clear(f.items[f.head:end])
	f.head, f.bytes = end, f.bytes-bytes
	if rest := f.items[end:]; len(rest) <= end { // moving costs no more than the items have
		f.items, f.head = f.items[:copy(f.items, rest)], 0
		clear(rest)
	}
	return taken
}
