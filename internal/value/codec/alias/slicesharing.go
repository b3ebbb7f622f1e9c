package alias

import (
	"maps"
	"reflect"
	"slices"

	"example.com/raftactor/internal/value/codec/schema"
)

// The entries that share a slice with a different region are pinned, like those that share a
// pointer: otherwise a command that takes one during a snapshot would get its own copy of the
// slice. But commands would then wait for all the entries that share a constant, such as a list of
// default roles, or the list of a record that two indexes store. Nothing shows that a slice never
// changes. So slices count as constants, and are not kept across entries, if too many entries share
// slices of their type.

const (
	// sliceHoldersMax is the number of regions up to which a slice has few holders.
	sliceHoldersMax = 16
	// fewHoldersPinsMax limits the entries that are pinned for the slices of one type that have few
	// holders each. slicePinsMax limits those for all other slices.
	fewHoldersPinsMax, slicePinsMax = 16384, 1024
)

// AddSlices finds the shared slices of a state, and pins or links the entries that share one with a
// different region. It returns the collections of which it has scanned only the touched entries.
// isExclusive is true if the caller has exclusive access, as in FindSharing.
func (s *Sharing) AddSlices(
	p *schema.Plan, v reflect.Value, isExclusive bool,
) (trackers []schema.TouchTracker) {
	r := RouteOf(p)
	if r == nil {
		return nil
	}
	scan := SliceScan{linked: s.Linked}
	scan.entriesOf = func(c schema.Collection) func(yield func(key, value reflect.Value) bool) {
		if tracker, ok := c.(schema.TouchTracker); ok && isExclusive {
			return tracker.Touched
		}
		return c.Entries
	}
	s.Slices = scan.Find(r, v)
	for _, c := range scan.scanned {
		if tracker, ok := c.Collection.(schema.TouchTracker); ok && isExclusive {
			trackers = append(trackers, tracker)
		}
	}
	if len(s.Slices) == 0 || len(scan.scanned) == 0 {
		return trackers
	}
	var regions map[region]bool
	regions, s.SplitSlices = scan.regionsToMerge()
	s.merge(&scan.frozenEntries, regions, isExclusive)
	// The labels of the state cover only what is encoded at once.
	scan.linked, scan.entriesOf = s.Linked, s.Pinned.entriesOf
	s.Slices = scan.Find(r, v)
	return trackers
}

// regionsToMerge returns the entries that share a slice with a different region, unless the slice
// counts as a constant. split is the type of slices that do so although they have few holders, or
// nil.
func (s *SliceScan) regionsToMerge() (merged map[region]bool, split reflect.Type) {
	// The holders of the slices with few of them by their type, and of the others by their number.
	byType, byCount := map[*Route][]region{}, map[int][]region{}
	for _, id := range s.repeated {
		o := s.suspects[id]
		slices.Sort(o.regions)
		switch holders := slices.Compact(o.regions); {
		case len(holders) > sliceHoldersMax:
			byCount[len(holders)] = append(byCount[len(holders)], holders...)
		case len(holders) > 1:
			byType[o.route] = append(byType[o.route], holders...)
		}
	}
	merged, pins := map[region]bool{}, 0
	add := func(holders []region) {
		for _, r := range holders {
			merged[r] = true
		}
	}
	for r, holders := range byType {
		if len(holders) <= fewHoldersPinsMax {
			add(holders)
		} else {
			split = r.Type
		}
	}
	for _, count := range slices.Sorted(maps.Keys(byCount)) {
		if pins += len(byCount[count]); pins <= slicePinsMax {
			add(byCount[count])
		}
	}
	delete(merged, 0)
	return merged, split
}

// merge lets some entries join the rest of the state: it pins them, or else links their
// collections.
func (s *Sharing) merge(all *frozenEntries, regions map[region]bool, mayPin bool) {
	s.Linked, mayPin = maps.Clone(s.Linked), mayPin && len(regions) <= pinnedMax
	for r := range regions {
		c := all.collectionOf(r)
		if mayPin && all.canPin(r) {
			continue
		}
		if delete(regions, r); s.Linked[c.plan.Type] != NotLinked {
			continue
		}
		// Link the nested collections, too, because no scan has seen their entries as regions.
		c.plan.AnyPart(func(p *schema.Plan) bool {
			if p.Form == schema.FormCollection && s.Linked[p.Type] == NotLinked {
				s.Linked[p.Type] = LinkedByPointers
			}
			return false
		})
	}
	s.Pinned = all.pin(regions, s.Pinned)
}
