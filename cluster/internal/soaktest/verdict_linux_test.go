package soaktest

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyGrowthBeyondTheNamedOneIsALeak(t *testing.T) {
	const rounds = 360 // two hours, in which the named growth exceeds the tolerance
	for name, c := range map[string]struct {
		resource *resource
		sample   func(round int64) int64
		isLeak   bool
	}{
		"a tombstone in each round":   {files, func(n int64) int64 { return n }, false},
		"one more file in each round": {files, func(n int64) int64 { return 2 * n }, true},
		"a goroutine for each kill":   {goroutines, func(n int64) int64 { return n / 2 }, true},
		"a descriptor in four rounds": {descriptors, func(n int64) int64 { return n / 4 }, true},
		"a segment that is never reused": {
			logBytes, func(n int64) int64 { return n / 20 << 26 }, true,
		},
		"history in a member": {memberHeap, memberHistory, false},
		"history in a client": {clientHeap, memberHistory, true},
		"20 KiB more in each round": {
			memberHeap, func(n int64) int64 { return memberHistory(n) + n*20<<10 }, true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var r record
			for n := range int64(rounds) {
				r.add("owner", c.resource, c.sample(n+1))
			}
			if got := r.leaks(t).find("owner", c.resource) != nil; got != c.isLeak {
				t.Errorf("got %v, want %v", got, c.isLeak)
			}
		})
	}
}

func TestTheLogOfADirectoryIsMeasuredSeparately(t *testing.T) {
	dir := t.TempDir()
	check(t, os.Mkdir(filepath.Join(dir, "snapshots"), 0o700))
	for name, size := range map[string]int{
		"1.wal": 1000, "2.spare": 2000, "LOCK": 10, "snapshots/a.snap": 20,
	} {
		check(t, os.WriteFile(filepath.Join(dir, name), make([]byte, size), 0o600))
	}
	got, err := measureDir(dir)
	if want := (dirUsage{files: 4, fileBytes: 30, logBytes: 3000}); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}
