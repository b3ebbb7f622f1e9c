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
// default roles, and nothing shows that a slice never changes. So a slice in many entries counts as
// a constant, and is not kept across them.

const (
	// sliceHoldersMax is the number of regions up to which a shared slice is always kept.
	sliceHoldersMax = 16
	// slicePinsMax limits the entries that are pinned for slices with more holders.
	slicePinsMax = 1024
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
	s.merge(&scan.frozenEntries, scan.regionsToMerge(), isExclusive)
	// The labels of the state cover only what is encoded at once.
	scan.linked, scan.entriesOf = s.Linked, s.Pinned.entriesOf
	s.Slices = scan.Find(r, v)
	return trackers
}

// regionsToMerge returns the entries that share a slice with a different region, unless the slice
// counts as a constant.
func (s *SliceScan) regionsToMerge() map[region]bool {
	byCount := map[int][]region{} // the holders of all slices with one number of holders
	for _, id := range s.repeated {
		holders := slices.Compact(slices.Sorted(slices.Values(s.suspects[id].regions)))
		if len(holders) > 1 {
			byCount[len(holders)] = append(byCount[len(holders)], holders...)
		}
	}
	merged, pins := map[region]bool{}, 0
	for _, count := range slices.Sorted(maps.Keys(byCount)) {
		if count > sliceHoldersMax {
			if pins += len(byCount[count]); pins > slicePinsMax {
				break
			}
		}
		for _, r := range byCount[count] {
			merged[r] = true
		}
	}
	delete(merged, 0)
	return merged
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
