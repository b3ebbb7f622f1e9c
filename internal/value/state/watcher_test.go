package state

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/internal/value/ordered"
)

type table struct{ Tree *ordered.Tree[string, *int] }

type flat struct {
	Items table
	Count int
}

type plain struct {
	flat
	Others map[string]int
}

func set(s *flat, key string) {
	if s.Items.Tree == nil {
		s.Items.Tree = new(ordered.Tree[string, *int])
	}
	s.Items.Tree.Set(key, new(0))
}

// wakes reports whether a change wakes a watcher of key "a".
func wakes[S any](t *testing.T, part func(*S) *flat, prepare, change func(*S)) (isWoken bool) {
	synctest.Test(t, func(t *testing.T) {
		g := New(new(S))
		write := func(f func(*S)) { _ = g.Write(func(s any) error { f(s.(*S)); return nil }) }
		write(prepare)
		w := g.NewWatcher()
		defer w.Close()
		_ = w.Read(func(s any) { part(s.(*S)).Items.Tree.Get("a") })
		write(change)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		isWoken = w.Wait(ctx) == nil
	})
	return isWoken
}

func TestAWatcherOfAFlatStateWakesOnlyIfItsPartMayHaveChanged(t *testing.T) {
	filled, empty := func(s *flat) { set(s, "a") }, func(*flat) {}
	for name, c := range map[string]struct {
		prepare, change func(*flat)
		want            bool
	}{
		"its key":         {filled, func(s *flat) { set(s, "a") }, true},
		"another key":     {filled, func(s *flat) { set(s, "b") }, false},
		"a deletion":      {filled, func(s *flat) { s.Items.Tree.Delete("a") }, true},
		"in place":        {filled, func(s *flat) { n, _ := s.Items.Tree.Get("a"); *n++ }, true},
		"the first key":   {empty, func(s *flat) { set(s, "a") }, true},
		"another map":     {filled, func(s *flat) { s.Items = table{} }, true},
		"a plain field":   {filled, func(s *flat) { s.Count++ }, true},
		"nothing changed": {filled, empty, false},
	} {
		if got := wakes(t, func(s *flat) *flat { return s }, c.prepare, c.change); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAWatcherOfOtherStatesWakesForAnyWrite(t *testing.T) {
	prepare := func(s *plain) { s.Others = map[string]int{} }
	if !wakes(t, func(s *plain) *flat { return &s.flat }, prepare, func(s *plain) { s.Others["a"]++ }) {
		t.Error("the watcher has missed a change")
	}
}

func TestAWatcherNoticesAFieldThatChangesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(new(flat))
		add := func(n int) { _ = g.Write(func(s any) error { s.(*flat).Count += n; return nil }) }
		first, second := g.NewWatcher(), g.NewWatcher()
		_ = first.Read(func(any) {})
		add(0)
		synctest.Wait() // the next sweep pauses
		add(1)
		_ = second.Read(func(any) {})
		add(-1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if second.Wait(ctx) != nil {
			t.Error("the watcher still shows 1")
		}
	})
}

func TestNoReaderSeesTheStateAfterAFailedWrite(t *testing.T) {
	g, failure := New(new(flat)), errors.New("failure")
	_ = g.Write(func(s any) error { s.(*flat).Count++; return failure })
	see := func(any) { t.Error("a reader sees the state") }
	for _, err := range []error{g.Read(see), g.NewWatcher().Read(see)} {
		if !errors.Is(err, failure) {
			t.Errorf("got %v, want %v", err, failure)
		}
	}
}

func TestAReadWaitsForAWriterOnlyUntilItsContextIsDone(t *testing.T) {
	g := New(new(flat))
	ctx, cancel := context.WithCancel(t.Context())
	_ = g.Write(func(any) error {
		go cancel()
		if err := g.ReadWithin(ctx, func(any) { t.Error("a reader sees a write") }); err == nil {
			t.Error("got no error")
		}
		return nil
	})
	_ = g.Write(func(s any) error { s.(*flat).Count++; return nil }) // the reader has left no lock
}

// Remote watchers repeat their requests while a function holds the state.
func TestAWatcherThatNeverGetsTheStateLeavesNoGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // it fails if a goroutine remains
		g := New(new(flat))
		g.mu.Lock()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		w := g.NewWatcher()
		if err := w.ReadWithin(ctx, func(any) {}); err == nil {
			t.Error("got no error")
		}
		w.Close()
	})
}
