package alias

import (
	"maps"
	"reflect"
	"sort"

	"example.com/raftactor/internal/value/codec/schema"
)

// If only a few entries of a large collection share references, linking the collection would make
// commands wait for all of it. These entries are pinned instead: a capture encodes them at once,
// with the rest of the state, and writers keep their originals. The other entries are frozen.

// pinnedMax limits the pinned entries. With more, their collections are linked, which needs no
// record of each entry.
const pinnedMax = 1 << 16

// Pins lists the pinned entries of each collection, in the order of their keys.
type Pins map[schema.Collection][]Entry

// A Entry contains shallow copies of a key and its value.
type Entry struct{ Key, Value reflect.Value }

// A scannedCollection is a collection whose entries have the regions from first on, in the order in
// which entries yields them.
type scannedCollection struct {
	schema.Collection
	plan    *schema.Plan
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
	c schema.Collection, p *schema.Plan, entries func(yield func(key, value reflect.Value) bool),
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
	_, isTracker := c.Collection.(schema.TouchTracker)
	return isTracker && !c.plan.Elem.HoldsCollections()
}

// pin returns the entries that have one of some regions, together with the earlier pins.
func (f *frozenEntries) pin(regions map[region]bool, earlier Pins) Pins {
	if len(regions) == 0 {
		return earlier
	}
	all := Pins{}
	maps.Copy(all, earlier)
	for _, c := range f.scanned {
		var found []Entry
		r, rest := c.first, earlier[c.Collection]
		for key, value := range c.entries {
			wasPinned := len(rest) > 0 && rest[0].Key.Equal(key)
			if wasPinned {
				rest = rest[1:]
			}
			if wasPinned || regions[r] {
				found = append(found, Entry{schema.Addressable(key), schema.Addressable(value)})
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
func (all Pins) entriesOf(c schema.Collection) func(yield func(key, value reflect.Value) bool) {
	return func(yield func(key, value reflect.Value) bool) {
		for _, entry := range all[c] {
			if !yield(entry.Key, entry.Value) {
				return
			}
		}
	}
}
