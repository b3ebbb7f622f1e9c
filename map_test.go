package raftactor_test

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"testing"

	"example.com/raftactor"
)

func ExampleMap() {
	var ages raftactor.Map[string, int]
	ages.Set("eve", 25)
	ages.Set("ann", 30)
	ages.Set("bob", 40)
	for name, age := range ages.From("b") {
		fmt.Println(name, age)
	}
	ages.Delete("bob")
	encoded, _ := json.Marshal(ages)
	fmt.Println(ages, string(encoded))
	// Output:
	// bob 40
	// eve 25
	// map[ann:30 eve:25] {"ann":30,"eve":25}
}

func TestAProgramChangesBetweenMapsAndKeepsItsData(t *testing.T) {
	t.Parallel()
	type plainTable struct {
		Rows  map[string]string
		Title string
	}
	applyPlain := func(s *plainTable, e edit) (int, error) {
		if s.Rows == nil {
			s.Rows = map[string]string{}
		}
		s.Rows[e.Key] = e.Value
		return len(s.Rows), nil
	}
	o := raftactor.Options{Dir: t.TempDir()}
	plain := openValue(t, o, applyPlain)
	propose(t, plain, edit{Key: "a", Value: "x"})
	must(t, plain.Snapshot(t.Context()))
	must(t, plain.Close(t.Context()))
	ordered := openValue(t, o, applyEdit)
	propose(t, ordered, edit{Key: "b", Value: "y"})
	must(t, ordered.Snapshot(t.Context()))
	must(t, ordered.Close(t.Context()))
	must(t, openValue(t, o, applyPlain).Read(t.Context(), func(s *plainTable) {
		if got := fmt.Sprint(s.Rows); got != "map[a:x b:y]" {
			t.Errorf("got %s", got)
		}
	}))
}

// The race detector sees a value that a snapshot reads while apply or a reader writes.
func TestChangesInPlaceReachNoSnapshot(t *testing.T) {
	t.Parallel()
	type account struct{ History []int }
	type accounts = raftactor.Map[int, *account]
	type ledger struct {
		Direct accounts
		ByYear map[int]*accounts
		Total  int
	}
	book := func(l *ledger, id int) (int, error) {
		if l.ByYear == nil {
			l.ByYear = map[int]*accounts{2030: {}}
		}
		for _, m := range []*accounts{&l.Direct, l.ByYear[2030]} {
			if a, ok := m.Get(id); ok {
				a.History[0]++
			} else {
				m.Set(id, &account{[]int{1}})
			}
		}
		l.Total++
		return l.Total, nil
	}
	verify := func(l *ledger) {
		for _, m := range []*accounts{&l.Direct, l.ByYear[2030]} {
			sum := 0
			for _, a := range m.All() {
				sum += a.History[0]
			}
			if sum != l.Total {
				t.Errorf("the accounts have %d, want %d", sum, l.Total)
			}
		}
	}
	o := reachable(t)
	v := openValue(t, o, book)
	client := connectValue(t, o.Address, 0, book)
	propose(t, v, 0)
	var all sync.WaitGroup
	for range 3 {
		all.Go(func() {
			for i := range 300 {
				_, _ = v.Propose(t.Context(), i%100)
				_ = v.Read(t.Context(), verify)
			}
		})
	}
	for range 10 {
		must(t, v.Backup(t.Context(), io.Discard))
		must(t, client.Read(t.Context(), verify))
	}
	all.Wait()
}
