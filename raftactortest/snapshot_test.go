package raftactortest_test

import (
	"container/list"
	"encoding/json"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/raftactortest"
)

// A line has hidden pointers into itself, as the ordered maps of common libraries have.
type line struct{ waiting *list.List }

func (l line) MarshalJSON() ([]byte, error) {
	var all []int
	for e := l.waiting.Front(); e != nil && len(all) < 100; e = e.Next() {
		n, _ := e.Value.(int)
		all = append(all, n)
	}
	return json.Marshal(all)
}

func (l *line) UnmarshalJSON(data []byte) error {
	var all []int
	err := json.Unmarshal(data, &all)
	l.waiting = list.New()
	for _, n := range all {
		l.waiting.PushBack(n)
	}
	return err
}

// A tally has its count behind an unsafe.Pointer.
type tally struct{ count atomic.Pointer[atomic.Int64] }

func (t *tally) MarshalJSON() ([]byte, error) { return json.Marshal(t.count.Load().Load()) }

func (t *tally) UnmarshalJSON(data []byte) error {
	var n int64
	err := json.Unmarshal(data, &n)
	t.count.Store(new(atomic.Int64))
	t.count.Load().Store(n)
	return err
}

// A sequence has its count in a closure.
type sequence struct{ add func(int) int }

func sequenceFrom(n int) sequence { return sequence{func(d int) int { n += d; return n }} }

func (s sequence) MarshalJSON() ([]byte, error) { return json.Marshal(s.add(0)) }

func (s *sequence) UnmarshalJSON(data []byte) error {
	var n int
	err := json.Unmarshal(data, &n)
	*s = sequenceFrom(n)
	return err
}

// checkInMap changes the value of one key in place, three times.
func checkInMap[V any](create func() V, change func(V, int)) error {
	return raftactortest.Check(raftactor.Options{}, func(m *raftactor.Map[int, V], n int) (int, error) {
		if m.Len() == 0 {
			m.Set(0, create())
		}
		value, _ := m.Get(0)
		change(value, n)
		return n, nil
	}, 1, 10, 100)
}

func TestValuesWithHiddenFieldsChangeDuringASnapshot(t *testing.T) {
	newTally := func() *tally {
		t := new(tally)
		t.count.Store(new(atomic.Int64))
		return t
	}
	for name, err := range map[string]error{
		"a list": checkInMap(func() line { return line{list.New()} },
			func(l line, n int) { l.waiting.PushBack(n) }),
		"an atomic pointer": checkInMap(newTally, func(t *tally, n int) { t.count.Load().Add(int64(n)) }),
		"a closure": checkInMap(func() sequence { return sequenceFrom(0) },
			func(s sequence, n int) { s.add(n) }),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCheckFindsACommandThatChangesAnOpenSnapshot(t *testing.T) {
	var counters sync.Map // by state: a pointer into the Map that bypasses it
	err := raftactortest.Check(raftactor.Options{}, func(m *raftactor.Map[int, *int], n int) (int, error) {
		if m.Len() == 0 {
			m.Set(0, new(0))
		}
		counter, ok := counters.Load(m)
		if !ok {
			counter, _ = m.Get(0)
			counters.Store(m, counter)
		}
		*counter.(*int) += n
		return n, nil
	}, 1, 10)
	if err == nil || !strings.Contains(err.Error(), "changes a snapshot that began before it") {
		t.Errorf("got %v", err)
	}
}
