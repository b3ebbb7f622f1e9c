// Package ledger decides what must survive a power cut.
//
// A workload reports each acknowledgement as a [Promise], with the disk's epoch at that time. The
// promises up to the epoch of a cut are the [Facts] that must hold afterwards. Each group applies
// the same sequence of commands, so the number of its commands determines its [State].
package ledger

import "cmp"

// Facts are what the product has acknowledged. Each of their values only grows.
type Facts struct {
	// Commands counts the acknowledged commands, by group.
	Commands map[string]int `json:",omitempty"`
	// Operations lists deletions and runs of raftctl.
	Operations map[Operation]Progress `json:",omitempty"`
	// Joined lists the IDs of the members that have joined, by directory.
	Joined map[string]uint64 `json:",omitempty"`
}

// An Operation names a change that takes several writes.
type Operation string

// Deletion returns the operation that deletes a group.
func Deletion(group string) Operation { return Operation("delete " + group) }

// Progress is the state of an [Operation].
type Progress int

// A cut may leave any part of an operation that has begun, and must leave all of a finished one.
const (
	NotBegun Progress = iota
	Begun
	Finished
)

// A Promise contains facts that were acknowledged in an epoch, or before it.
type Promise struct {
	Epoch int
	Facts Facts
}

// At returns the facts that must survive a cut in an epoch: f, and the promises up to that epoch.
// The promises of the epoch itself count, because the cut may come at its very end.
func (f Facts) At(epoch int, promises []Promise) Facts {
	var all Facts
	all.add(f)
	for _, p := range promises {
		if p.Epoch <= epoch {
			all.add(p.Facts)
		}
	}
	return all
}

func (f *Facts) add(more Facts) {
	raise(&f.Commands, more.Commands)
	raise(&f.Operations, more.Operations)
	raise(&f.Joined, more.Joined)
}

func raise[K comparable, V cmp.Ordered](values *map[K]V, more map[K]V) {
	for key, value := range more {
		if *values == nil {
			*values = map[K]V{}
		}
		(*values)[key] = max((*values)[key], value)
	}
}
