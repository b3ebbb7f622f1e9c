package group

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// diskFaults records what the members last reported about their disks. Each step of a deletion
// needs a write, and a step that waits for a bad disk merely times out, without naming the cause.
// The zero value is ready for use, and safe for concurrent use.
type diskFaults struct {
	mu sync.Mutex
	// remedies maps a member's ID to the advice for its disk, or to "". The advice is a format
	// string with a verb for the IDs. Guarded by mu.
	remedies map[uint64]string
}

func (f *diskFaults) record(s *raft.Status) {
	remedy := ""
	switch {
	case raftstatus.HasFullDisk(s):
		remedy = "make space on the full disk of member %s"
	case raftstatus.Has(s, raft.Problem_STORAGE_STALLED):
		remedy = "repair the hanging disk of member %s"
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.remedies == nil {
		f.remedies = map[uint64]string{}
	}
	f.remedies[s.Id] = remedy
}

// Advise adds advice about hanging or full disks to an error of the deletion. It returns nil if err
// is nil.
func (d *Deletion) Advise(err error) error {
	d.disks.mu.Lock()
	defer d.disks.mu.Unlock()
	ids := map[string][]string{} // by remedy
	for _, id := range slices.Sorted(maps.Keys(d.disks.remedies)) {
		if remedy := d.disks.remedies[id]; remedy != "" && err != nil {
			ids[remedy] = append(ids[remedy], fmt.Sprint(id))
		}
	}
	for _, remedy := range slices.Sorted(maps.Keys(ids)) {
		err = fmt.Errorf("%w; a deletion has to write, so %s", err,
			fmt.Sprintf(remedy, strings.Join(ids[remedy], " and member ")))
	}
	return err
}
