package simfs

import (
	"slices"
)

// An unsyncedSector is a sector that may differ between disk and page cache.
type unsyncedSector struct {
	index   int64
	old     *sector  // the durable content
	changes []change // the changes since the durable content, in order
	// clean is true if a sync has failed since the last change. Later syncs then skip the sector.
	clean bool
}

// A change is a change of a sector by a write or a truncation.
type change struct {
	data    *sector // the content after the change
	written bool    // true for a write, false for a truncation
	// For a truncation, keep is the number of the sector's bytes that remain, and length is the index
	// of the new length in file.lengths.
	keep, length int
}

// find returns the index of a sector in unsynced, and whether it is there.
func (f *file) find(i int64) (int, bool) {
	if n := len(f.unsynced); n == 0 || f.unsynced[n-1].index < i {
		return n, false // most writes append
	}
	return slices.BinarySearchFunc(f.unsynced, i, func(u unsyncedSector,
		i int64,
	) int {
		return int(u.index - i)
	})
}

// change changes a sector of the page cache, and remembers its durable content. room may be nil. It
// is preallocated space for the sector's first change.
func (f *file) change(i int64, c change, room []change) {
	at, found := f.find(i)
	if !found {
		u := unsyncedSector{index: i, old: f.sector(i)}
		if u.old == nil {
			u.changes = f.cutsOf(i)
		}
		if u.changes == nil {
			u.changes = room
		}
		f.unsynced = slices.Insert(f.unsynced, at, u)
	}
	u := &f.unsynced[at]
	u.changes = append(u.changes, c)
	u.clean = false
	f.setSector(i, c.data)
}

// cutsOf returns the unsynced truncations that have cut sector i while it contained only zeros.
// They did not change the sector, so they were not recorded with it. But a later write to the
// sector survives a crash only if they do.
func (f *file) cutsOf(i int64) (cuts []change) {
	for n := 1; n < len(f.lengths); n++ {
		if from, to := f.lengths[n-1], f.lengths[n]; to < from && to < (i+1)*SectorBytes &&
			from > i*SectorBytes {
			cuts = append(cuts, change{keep: int(max(to-i*SectorBytes, 0)), length: n})
		}
	}
	return cuts
}

// makePast marks the sector's truncations as durable, so that no crash undoes them. It is called
// when a sync has made the file's length durable.
func (u *unsyncedSector) makePast() {
	u.changes = slices.Clone(u.changes)
	for i := range u.changes {
		u.changes[i].length = 0
	}
}

// An Outcome is the state of an unsynced sector after a power loss. It is a bit set, because
// outcomes with equal content are merged.
type Outcome uint8

// Outcomes of a sector.
const (
	// Old is the durable content.
	Old Outcome = 1 << iota
	// Written is the content after any write since then.
	Written
	// Newest is the content of the page cache.
	Newest
	// Zeros is a sector of zeros.
	Zeros
	// Garbage is a sector of pseudo-random bytes.
	Garbage
	// Flipped is the newest content with one bit inverted.
	Flipped
	// AllOutcomes is the set of all outcomes.
	AllOutcomes = Old | Written | Newest | Zeros | Garbage | Flipped
)

var outcomeNames = []string{"old", "written", "newest", "zeros", "garbage", "flipped"}

func (o Outcome) String() string {
	text := ""
	for i, name := range outcomeNames {
		if o&(1<<i) == 0 {
			continue
		}
		if text != "" {
			text += "="
		}
		text += name
	}
	return text
}

// A candidate is an outcome with its content.
type candidate struct {
	outcome Outcome
	data    *sector
}

// outcomes returns the possible contents of a sector in a file of a given length after a power
// loss, without duplicates and with the old one first. It includes only allowed outcomes, and
// always Old and Newest.
func (f *file) outcomes(u *unsyncedSector, length int64, allowed Outcome) []candidate {
	visible := int(min(length-u.index*SectorBytes, SectorBytes))
	var all []candidate
	add := func(c candidate) {
		if c.outcome &= allowed | Old | Newest; c.outcome == 0 {
			return
		}
		c.data = c.data.cut(visible)
		for i := range all {
			if all[i].data.equal(c.data) {
				all[i].outcome |= c.outcome
				return
			}
		}
		all = append(all, c)
	}
	if f.lengths == nil {
		u.outcomesAt(f.id, 0, visible, add)
	}
	for i, l := range f.lengths {
		if l == length {
			u.outcomesAt(f.id, i, visible, add)
		}
	}
	return all
}

// outcomesAt calls add with each possible content of the sector, if the crash leaves the file with
// file.lengths[length]. The truncations up to that length have then happened. Later truncations,
// and the writes after them, are lost.
func (u *unsyncedSector) outcomesAt(file uint64, length, visible int, add func(candidate)) {
	changes := u.changes
	if i := slices.IndexFunc(changes, func(c change) bool {
		return !c.written && c.length > length
	}); i >= 0 {
		changes = changes[:i]
	}
	// keep[i] is the number of the sector's bytes that survive changes[i:], which may truncate it.
	keep := make([]int, len(changes)+1)
	keep[len(changes)] = SectorBytes
	for i := len(changes) - 1; i >= 0; i-- {
		keep[i] = min(keep[i+1], changes[i].keep)
	}
	newest, torn := u.old.cut(keep[0]), -1
	add(candidate{Old, newest})
	for i, c := range changes {
		if c.written {
			newest, torn = c.data.cut(keep[i+1]), keep[i+1]
			add(candidate{Written, newest})
		}
	}
	add(candidate{Newest, newest})
	if torn < 0 {
		return
	}
	seed := mix(file)<<20 ^ mix(uint64(u.index))<<8 ^ uint64(len(u.changes))
	add(candidate{Zeros, nil})
	add(candidate{Garbage, garbage(seed).cut(torn)})
	add(candidate{Flipped, newest.flip(int(mix(seed) % uint64(8*visible))).cut(torn)})
}
