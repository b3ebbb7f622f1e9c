package node

import (
	"math/rand/v2"
	"runtime"
	"testing"
	"weak"
)

// size is what the entries of an EntryBuffer count against limits, added up.
func (w *EntryBuffer) size() (bytes int) {
	for i := w.First(); i < w.Next(); i++ {
		bytes += w.At(i).bytes()
	}
	return bytes
}

func TestWindowCountsItsBytes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var w EntryBuffer
	w.Reset(7)
	for step := range 200 {
		switch n := Index(random.IntN(700)); random.IntN(3) {
		case 0:
			w.Truncate(max(w.First(), w.Next()-min(n, w.Next())))
		case 1:
			w.Release(min(w.First()+n, w.Next())-1, 0)
		default:
			for range 2 * n {
				w.Append([]Entry{{Index: w.Next(), Data: make([]byte, random.IntN(10))}})
			}
		}
		if got, want := w.Bytes(), w.size(); got != want {
			t.Fatalf("step %d: %d to %d are said to have %d bytes, want %d", step, w.First(), w.Next(), got, want)
		}
	}
}

func TestCopiesOfAWindowDoNotShareWhatIsAppended(t *testing.T) {
	var w EntryBuffer
	w.Reset(1)
	w.Append([]Entry{{Index: 1, Term: 1}})
	c := w.Clone()
	w.Append([]Entry{{Index: 2, Term: 2}})
	c.Append([]Entry{{Index: 2, Term: 3}})
	if w.At(2).Term != 2 || c.At(2).Term != 3 {
		t.Errorf("got the terms %d and %d at index 2, want 2 and 3", w.At(2).Term, c.At(2).Term)
	}
}

// Large entries follow small ones in one chunk.
func TestReleasedEntriesLeaveTheMemory(t *testing.T) {
	var b EntryBuffer
	b.Reset(1)
	for i := range Index(5000) {
		b.Append([]Entry{{Index: i + 1}})
	}
	var large []weak.Pointer[byte]
	for i := range Index(100) {
		data := make([]byte, 1<<20)
		large = append(large, weak.Make(&data[0]))
		b.Append([]Entry{{Index: i + 5001, Data: data}})
	}
	b.Release(5100, 10<<20)
	runtime.GC()
	kept := 0
	for _, p := range large {
		if p.Value() != nil {
			kept++
		}
	}
	if kept > 15 {
		t.Errorf("%d MiB are in memory, want 10, and 5 at most of released entries", kept)
	}
	runtime.KeepAlive(&b)
}

func TestAppendingToASliceLeavesTheBufferAlone(t *testing.T) {
	var b EntryBuffer
	b.Reset(1)
	b.Append([]Entry{{Index: 1, Term: 1}, {Index: 2, Term: 2}})
	_ = append(b.Slice(1, 2, Unlimited), Entry{Index: 2, Term: 9})
	equal(t, "term at index 2", b.At(2).Term, 2)
}

// A process has a buffer for each of its groups.
func TestASmallBufferKeepsFewReleasedEntries(t *testing.T) {
	var b EntryBuffer
	b.Reset(1)
	var all []weak.Pointer[byte]
	for i := range Index(50) {
		data := make([]byte, 24_000)
		all = append(all, weak.Make(&data[0]))
		b.Append([]Entry{{Index: i + 1, Data: data}})
		b.Release(i, 100_000)
	}
	runtime.GC()
	kept := 0
	for _, p := range all {
		if p.Value() != nil {
			kept++
		}
	}
	if kept > 6 {
		t.Errorf("%d entries are in memory, want 4, and 2 at most that are released", kept)
	}
	runtime.KeepAlive(&b)
}
