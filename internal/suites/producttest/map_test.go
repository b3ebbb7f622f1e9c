package producttest

import (
	"context"
	"fmt"
	"io"
	"math"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
)

func TestAProgramChangesBetweenMapsAndKeepsItsData(t *testing.T) {
	simulate(t, func(t *testing.T) {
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
	})
}

// The race detector sees a value that a snapshot reads while apply or a reader writes.
func TestChangesInPlaceReachNoSnapshot(t *testing.T) {
	simulate(t, func(t *testing.T) {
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
	})
}

// restarted returns a value that has restored a snapshot of v.
func restarted[S, C, R any](
	t *testing.T, v *raftactor.Value[S, C, R], o raftactor.Options, apply func(*S, C) (R, error),
) *raftactor.Value[S, C, R] {
	t.Helper()
	must(t, v.Snapshot(t.Context()))
	must(t, v.Close(t.Context()))
	return openValue(t, o, apply)
}

func TestCopiesOfAMapStayTheSameMap(t *testing.T) {
	simulate(t, func(t *testing.T) {
		type names = raftactor.Map[string, bool]
		type teams struct {
			ByName       raftactor.Map[string, names]
			All, Default names
		}
		join := func(s *teams, name string) ([2]int, error) {
			team, exists := s.ByName.Get("red")
			if team.Set(name, true); !exists {
				team.Delete(name)
				s.ByName.Set("red", team)
			}
			if s.All.Set(name, true); !exists {
				s.Default = s.All
			}
			team, _ = s.ByName.Get("red")
			return [2]int{team.Len(), s.Default.Len()}, nil
		}
		o := raftactor.Options{Dir: t.TempDir()}
		v := openValue(t, o, join)
		propose(t, v, "ann")
		if got, want := propose(t, restarted(t, v, o, join), "bob"), [2]int{1, 2}; got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestPointersIntoAMapStayShared(t *testing.T) {
	simulate(t, func(t *testing.T) {
		type job struct{ Runs int }
		type queue struct {
			ByID   raftactor.Map[int, *job]
			ByName raftactor.Map[string, *job]
		}
		run := func(q *queue, _ struct{}) (int, error) {
			j, exists := q.ByID.Get(1)
			if !exists {
				j = new(job)
				q.ByID.Set(1, j)
				q.ByName.Set("a", j)
			}
			j.Runs++
			return j.Runs, nil
		}
		runs := raftactor.NewQuery("runs", func(q *queue, name string) (int, error) {
			j, _ := q.ByName.Get(name)
			return j.Runs, nil
		})
		o := reachable(t)
		o.Dir, o.InMemory = t.TempDir(), false
		v := openValue(t, o, run)
		propose(t, v, struct{}{})
		v = restarted(t, v, o, run)
		// The member keeps the image of this read for a while.
		must(t, connectValue(t, o.Address, 0, run).Read(t.Context(), func(*queue) {}))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for n, err := range runs.Watch(ctx, v, "a") {
			if must(t, err); n == 3 {
				break
			}
			want := propose(t, v, struct{}{})
			if got, err := runs.Get(ctx, v, "a"); got != want {
				t.Fatalf("got %d, %v, want %d", got, err, want)
			}
		}
	})
}

func TestNaNIsNoKey(t *testing.T) {
	simulate(t, func(t *testing.T) {
		var m raftactor.Map[float64, string]
		m.Set(1, "one")
		m.Delete(math.NaN())
		defer func() {
			p := recover()
			if _, ok := m.Get(math.NaN()); p == nil || ok || m.String() != "map[1:one]" {
				t.Errorf("got %v, %v and the panic %v", m, ok, p)
			}
		}()
		m.Set(math.NaN(), "none")
	})
}
