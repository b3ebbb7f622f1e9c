package feed

import (
	"testing"
	"testing/synctest"

	"example.com/raftactor/internal/contract/hooks"
)

const testBytes = 1 << 20

// archives creates an archive of each kind that stores nothing. The test's end releases the writes.
var archives = map[string]func(*testing.T) *fakeArchive{
	"no archive": func(*testing.T) *fakeArchive { return nil },
	"failing":    func(*testing.T) *fakeArchive { return &fakeArchive{accept: failAll} },
	"forgetting": func(*testing.T) *fakeArchive { return &fakeArchive{isForgetting: true} },
	"hanging": func(t *testing.T) *fakeArchive {
		return &fakeArchive{accept: func(int) int { <-t.Context().Done(); return 0 }}
	},
}

// forEachArchive runs a test with a function that adds a history to one budget.
func forEachArchive(t *testing.T, test func(t *testing.T, open func() *History)) {
	for name, newArchive := range archives {
		t.Run(name, func(t *testing.T) {
			b := newBudget(t, testBytes)
			synctest.Test(t, func(t *testing.T) {
				test(t, func() *History { return newHistory(b, newArchive(t)) })
			})
		})
	}
}

// Append returns, so the budget's loops end although they can neither write nor drop some blocks.
func TestFrozenReadersAndDisksHoldBoundedMemory(t *testing.T) {
	forEachArchive(t, func(t *testing.T, open func() *History) {
		all := []*History{open(), open(), open()}
		for _, h := range all {
			defer h.ReaderAfter(0).Close()
		}
		for k := range 300 {
			add(all[k%3], 5, []int{10, 5000, 70_000, 20_000}[k%4])
			if synctest.Wait(); memoryOf(all...) > 2*testBytes+3*80_000 {
				t.Fatalf("got %d bytes in memory, want twice the budget at most", memoryOf(all...))
			}
		}
	})
}

func TestABusyHistoryDoesNotEvictAQuietOne(t *testing.T) {
	forEachArchive(t, func(t *testing.T, open func() *History) {
		quiet, busy := open(), open()
		add(quiet, 10, 100)
		add(busy, 1000, 5000)
		expectWhole(t, quiet.ReaderAfter(0), 0)
	})
}

func TestAReaderGetsAResultAboveTheBudgetEvenIfSmallOnesFollow(t *testing.T) {
	forEachArchive(t, func(t *testing.T, open func() *History) {
		h := open()
		r := h.ReaderAfter(0)
		for range 2 {
			after := h.End()
			add(h, 1, 2*testBytes)
			synctest.Wait()
			add(h, 3, 10)
			synctest.Wait()
			if r.Next(after, new(hooks.Applied)) != hooks.Present {
				t.Fatalf("the large result after the index %d is gone", after)
			}
			if h.usage().writing > 0 { // a write that hangs takes the whole budget
				return
			}
			expectWhole(t, r, after+1)
		}
	})
}

// A subscriber in a different process opens a new reader after a lost message.
func TestAResultCanBeReadAgainWithinTheBudget(t *testing.T) {
	forEachArchive(t, func(t *testing.T, open func() *History) {
		h := open()
		add(h, 1, testBytes/2)
		for range 2 {
			r := h.ReaderAfter(0)
			expectWhole(t, r, 0)
			synctest.Wait()
			r.Close()
		}
	})
}

func TestLargeResultsOfManyQuietHistoriesLeaveTheMemory(t *testing.T) {
	for name, accept := range map[string]func(int) int{"sound": nil, "failing": failAll} {
		t.Run(name, func(t *testing.T) {
			b := newBudget(t, testBytes)
			synctest.Test(t, func(t *testing.T) {
				var all []*History
				for k := range 50 {
					all = append(all, newHistory(b, &fakeArchive{accept: accept}))
					add(all[k], 1, 200_000)
					synctest.Wait()
				}
				if got := memoryOf(all...); got > testBytes {
					t.Errorf("got %d bytes in memory, want at most %d", got, testBytes)
				}
			})
		})
	}
}

func TestOwnBytesStayInMemoryBesideTheBudget(t *testing.T) {
	h := New(4*testBytes, newBudget(t, testBytes))
	add(h, 2000, 5000)
	if got := memoryOf(h); got < 4*testBytes || got > 5*testBytes {
		t.Errorf("got %d bytes in memory, want the own bytes and the budget", got)
	}
}
