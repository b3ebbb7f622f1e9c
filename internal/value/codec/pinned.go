package codec

import (
	"bytes"
	"maps"
	"reflect"
	"sort"
)

// If only a few entries of a large collection share references, linking the collection would make
// commands wait for all of it. These entries are pinned instead: a capture encodes them at once,
// with the rest of the state, and writers keep their originals. The other entries are frozen.

// pinnedMax limits the pinned entries. With more, their collections are linked, which needs no
// record of each entry.
const pinnedMax = 1 << 16

// pins lists the pinned entries of each collection, in the order of their keys.
type pins map[Collection][]keyAndValue

// A keyAndValue contains shallow copies of a key and its value.
type keyAndValue struct{ key, value reflect.Value }

// A scannedCollection is a collection whose entries have the regions from first on, in the order in
// which entries yields them.
type scannedCollection struct {
	Collection
	plan    *plan
	first   region
	entries func(yield func(key, value reflect.Value) bool)
}

// frozenEntries numbers the regions of the entries that one pass of a scan visits.
type frozenEntries struct {
	scanned []scannedCollection
	last    region
}

// begin records that the next regions are the entries of a collection.
func (f *frozenEntries) begin(
	c Collection, p *plan, entries func(yield func(key, value reflect.Value) bool),
) {
	f.scanned = append(f.scanned, scannedCollection{c, p, f.last + 1, entries})
}

// next returns the region of the next entry.
func (f *frozenEntries) next() region {
	f.last++
	return f.last
}

func (f *frozenEntries) collectionOf(r region) scannedCollection {
	after := sort.Search(len(f.scanned), func(i int) bool { return f.scanned[i].first > r })
	return f.scanned[after-1]
}

// canPin reports whether a region is the rest of the state, or an entry that can join it. An entry
// with a nested collection cannot, because a second place may have frozen that collection.
func (f *frozenEntries) canPin(r region) bool {
	if r == 0 {
		return true
	}
	c := f.collectionOf(r)
	_, isTracker := c.Collection.(touchTracker)
	return isTracker && !c.plan.elem.holdsCollections()
}

// pin returns the entries that have one of some regions, together with the earlier pins.
func (f *frozenEntries) pin(regions map[region]bool, earlier pins) pins {
	if len(regions) == 0 {
		return earlier
	}
	all := pins{}
	maps.Copy(all, earlier)
	for _, c := range f.scanned {
		var found []keyAndValue
		r, rest := c.first, earlier[c.Collection]
		for key, value := range c.entries {
			wasPinned := len(rest) > 0 && rest[0].key.Equal(key)
			if wasPinned {
				rest = rest[1:]
			}
			if wasPinned || regions[r] {
				found = append(found, keyAndValue{addressable(key), addressable(value)})
			}
			r++
		}
		if found != nil {
			all[c.Collection] = found
		}
	}
	return all
}

// entriesOf returns the pinned entries of a collection.
func (all pins) entriesOf(c Collection) func(yield func(key, value reflect.Value) bool) {
	return func(yield func(key, value reflect.Value) bool) {
		for _, entry := range all[c] {
			if !yield(entry.key, entry.value) {
				return
			}
		}
	}
}

// pin stores the encodings of some entries of the collection c, so that neither f nor a writer
// needs a copy of their values.
func (f *frozen) pin(c Collection, all []keyAndValue, encode func(keyAndValue) *savedEntry) error {
	if len(all) == 0 {
		return nil
	}
	for _, entry := range all {
		c.(touchTracker).Own(entry.key)
	}
	f.pinned = make(map[any]*savedEntry, len(all))
	for _, entry := range all {
		saved := encode(entry)
		if saved.err != nil {
			return saved.err
		}
		f.pinned[entry.key.Interface()] = saved
		f.pinnedData = append(f.pinnedData, saved.data)
	}
	return nil
}

// savePinned encodes an entry of the collection at the current path, with the labels of the whole
// state. The buffer must be empty.
func (e *encoder) savePinned(p *plan, entry keyAndValue) *savedEntry {
	sink, wasInMap, nonZeros := e.sink, e.isInMap, e.nonZeros
	e.sink, e.isInMap = nil, true
	text, err := e.keyText(p.key, entry.key)
	if err == nil {
		err = e.entry(p, text, entry.key, entry.value)
	}
	saved := &savedEntry{bytes.Clone(e.buf), e.nonZeros - nonZeros, err}
	e.sink, e.isInMap, e.buf, e.flushed = sink, wasInMap, e.buf[:0], e.position()
	return saved
}

// onlyPinned returns the encoding of a collection that has only the pinned entries.
func (f *frozen) onlyPinned() []byte {
	return append(append([]byte("{"), bytes.Join(f.pinnedData, []byte(","))...), '}')
}
