package topics

import (
	"hash/crc32"
	"maps"
)

// Marks tell whether an old copy of the table may have missed the end of a subscription. Each
// subscription belongs to one of 256 buckets, and a bucket's mark rises with each unsubscription in
// it. Unlike a record of each removal, marks take bounded space, and never have to expire. The
// price is that an unsubscription also outdates the other subscriptions of its bucket.
//
// A mark is about the time of the unsubscription in milliseconds, and not its index, so that the
// marks of different bootstraps of the group are comparable.
type Marks map[uint8]int64

func (s Subscription) bucket() uint8 { return uint8(crc32.ChecksumIEEE([]byte(s.key()))) }

func (t *Table) raiseMark(bucket uint8, mark int64) {
	if t.Marks == nil {
		t.Marks = Marks{}
	}
	t.Marks[bucket] = max(t.Marks[bucket], mark)
}

// Legacy returns the changes that pass the table's marks on to the table of a new group. With
// revives, they also pass on the subscriptions that the new table cannot have seen end.
func (t *Table) Legacy(revives bool) (changes []Change) {
	marks := maps.Clone(t.Marks)
	for batch := Batch(t.All()); revives && len(batch) > 0; {
		changes = append(changes, Change{Marks: marks, Revive: batch})
		batch = Batch(t.After(batch[len(batch)-1]))
	}
	if len(changes) == 0 && len(marks) > 0 {
		return []Change{{Marks: marks}}
	}
	return changes
}
