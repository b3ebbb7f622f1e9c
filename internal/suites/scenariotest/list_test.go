package scenariotest

import (
	"fmt"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/historytest"
)

type (
	digest = historytest.Digest
	value  = raftactor.Value[list, command, receipt]
)

// A list is the state of a group. Each command appends a value, of which only digests are kept.
type list struct {
	IsImported bool
	Length     int
	// Flaws counts the commands that a flawed program has applied.
	Flaws int
	// Recent has the digests after the last commands, by their lengths.
	Recent raftactor.Map[int, digest]
	// Timers are the times of alarms, by the index of the command that has set them.
	Timers raftactor.Map[uint64, time.Time]
}

// A command appends its value. That of an alarm has none, and ends the timers that are due.
type command struct {
	raftactor.Meta
	Value   int
	Padding string `json:",omitempty"`
	// Sender names a pipeline, whose values rise, or is zero.
	Sender    int  `json:",omitempty"`
	IsInvalid bool `json:",omitempty"`
	// IsRefused makes the apply function return an error, and append nothing.
	IsRefused bool `json:",omitempty"`
	WantsText bool `json:",omitempty"`
	// Due is a field of later releases, and Needs is the version of its sender.
	Due   time.Time `json:",omitzero"`
	Needs uint32    `json:",omitzero"`
}

// MinVersion has the members refuse an invalid command: no program has that version.
func (c command) MinVersion() uint32 {
	if c.IsInvalid {
		return math.MaxUint32
	}
	return c.Needs
}

const (
	recentMax = 8
	// timerEvery is the number of values for each timer, and timerAfter is its time.
	timerEvery, timerAfter = 16, 200 * time.Millisecond
)

// latestQuery reads only a Map, so its watchers depend on the tracking of keys.
var latestQuery = raftactor.NewQuery("latest", func(l *list, _ bool) (latest digest, _ error) {
	for _, latest = range l.Recent.All() {
	}
	return latest, nil
})

const importedRevision = 4711

func importList(l *list) (raft.Index, error) {
	l.IsImported = true
	return importedRevision, nil
}

func (l *list) digest() digest {
	d, _ := l.Recent.Get(l.Length)
	return d
}

// appended returns the value that a command appends, which is unique for an alarm, too.
func (c command) appended() int {
	if c.Value == 0 {
		return -int(c.Index)
	}
	return c.Value
}

func (l *list) apply(c command) digest {
	next := l.digest().With(c.appended())
	l.Length++
	l.Recent.Set(l.Length, next)
	l.Recent.Delete(l.Length - recentMax)
	if c.Value%timerEvery == 1 {
		l.Timers.Set(c.Index, c.Time.Add(timerAfter))
	}
	for index, at := range l.Timers.All() {
		if c.Value == 0 && !at.After(c.Time) {
			l.Timers.Delete(index)
		}
	}
	return next
}

func (l *list) Alarm() (at time.Time, c command, ok bool) {
	for _, at := range l.Timers.All() {
		return at, c, true
	}
	return at, c, false
}

// A ledger has the commands of a group as the first apply function has seen each of them. It
// outlives the members, so it also decides the history of a deleted group. It is safe for
// concurrent use.
type ledger struct {
	mu      sync.Mutex
	entries []entry // guarded by mu
	// indices are those of all commands, even of the refused ones. Guarded by mu.
	indices []uint64
	// latest has the last value of each sender. Guarded by mu.
	latest map[int]int
}

type entry struct {
	raftactor.Meta
	value  int
	result digest
}

// record adds an applied command, or compares it with the first time that it was applied.
func (l *ledger) record(c command, result digest) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	e, count := entry{c.Meta, c.appended(), result}, len(l.entries)
	switch {
	case result.Length <= count && l.entries[result.Length-1] != e:
		return fmt.Errorf("got %+v, and elsewhere %+v", e, l.entries[result.Length-1])
	case result.Length <= count:
		return nil
	case count > 0 && e.Time.Before(l.entries[count-1].Time):
		return fmt.Errorf("the time has gone back from %+v to %+v", l.entries[count-1], e)
	case c.Sender != 0 && c.Value < l.latest[c.Sender]:
		return fmt.Errorf("got %+v after the value %d of the same sender", e, l.latest[c.Sender])
	case l.latest == nil:
		l.latest = map[int]int{}
	}
	l.entries, l.latest[c.Sender] = append(l.entries, e), c.Value
	return nil
}

// recordIndex adds the index of a command, unless it is known.
func (l *ledger) recordIndex(index uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.indices) == 0 || index > l.indices[len(l.indices)-1] {
		l.indices = append(l.indices, index)
	}
}

// indexAfter returns the index of the first command after an index, or zero.
func (l *ledger) indexAfter(index uint64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if k, _ := slices.BinarySearch(l.indices, index+1); k < len(l.indices) {
		return l.indices[k]
	}
	return 0
}

// at returns the entry that has given the list this length, or the zero one.
func (l *ledger) at(length int) entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	if length < 1 || length > len(l.entries) {
		return entry{}
	}
	return l.entries[length-1]
}

// lengthAt returns the length of the list at an index.
func (l *ledger) lengthAt(index uint64) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return sort.Search(len(l.entries), func(k int) bool { return l.entries[k].Index > index })
}

func (l *ledger) values() []int {
	l.mu.Lock()
	defer l.mu.Unlock()
	values := make([]int, len(l.entries))
	for k, e := range l.entries {
		values[k] = e.value
	}
	return values
}
