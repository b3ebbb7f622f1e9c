package feedtest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

const volumeBytes = 32 << 20

func onSmallVolume(p *simtest.Process) { p.Disk.SetSize(volumeBytes) }

// withLargeHistory lets the history take all space that the store can spare.
func withLargeHistory(p *simtest.Process) {
	onSmallVolume(p)
	p.Options.HistoryBytes = volumeBytes
}

// write proposes commands with so many MiB, at a pace at which the store measures its volume.
func (f *fleet) write(mebibytes int) {
	f.t.Helper()
	for range mebibytes {
		f.propose(16, 64<<10-100)
		time.Sleep(time.Second)
	}
}

func (f *fleet) expectFiles(k int, leastBytes, mostBytes int64) {
	f.t.Helper()
	if _, bytes := f.files(k); bytes < leastBytes || bytes > mostBytes {
		f.t.Fatalf("the history has %d bytes, want %d to %d", bytes, leastBytes, mostBytes)
	}
}

func TestTheHistoryTakesASixteenthOfASmallVolume(t *testing.T) {
	run(t, 1, onSmallVolume, func(t *testing.T, f *fleet) {
		f.write(5)
		f.snapshot(0)
		f.expectFiles(0, volumeBytes/16*3/4, volumeBytes/16)
		f.expectGap(f.client, "")
	})
}

func TestHistoryBytesKeepsMoreThanTheBudgetAlsoAcrossARestart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const ownBytes = 6 << 20
	prepare := func(p *simtest.Process) {
		onSmallVolume(p)
		p.Options.HistoryBytes = ownBytes
	}
	run(t, 1, prepare, func(t *testing.T, f *fleet) {
		f.write(5)
		f.snapshot(0)
		f.stop(0)
		p := f.processes[0]
		p.Restart()
		other := must(raftactor.Open(p.System, "other", p.Options, count))(t)
		defer other.Close(context.Background())
		time.Sleep(time.Minute) // the store runs without the member
		f.open(0)
		f.checkWhole()
		f.write(10)
		f.expectFiles(0, ownBytes, ownBytes*5/4+volumeBytes/16)
	})
}

func TestTheHistoryGivesWayOnAVolumeThatFillsAndComesBack(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 1, withLargeHistory, func(t *testing.T, f *fleet) {
		f.write(5)
		f.snapshot(0)
		// Another program takes all that becomes free. The log gives way first, for a varying
		// number of rounds.
		for range 10 {
			if _, bytes := f.files(0); bytes > 0 {
				f.processes[0].Disk.Fill(0)
				time.Sleep(3 * time.Second)
			}
		}
		f.expectFiles(0, 0, 0)
		f.processes[0].Disk.Fill(3 << 18) // enough for the log alone
		last, cursor := f.present()
		f.write(3)
		f.expectFiles(0, 0, 0)
		check(t, f.follow(f.client, cursor, last)) // from memory

		f.processes[0].Disk.SetSize(volumeBytes)
		f.write(3)
		f.snapshot(0)
		f.stop(0)
		f.start(0)
		check(t, f.follow(f.client, cursor, last)) // from files
	})
}

func TestTheHistoryGivesWayToALargeSnapshot(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 1, withLargeHistory, func(t *testing.T, f *fleet) {
		f.write(30)
		f.expectFiles(0, volumeBytes*2/3, volumeBytes)
		large := f.openLarge(0, volumeBytes*2/5)
		defer large.Close(context.Background())
		check(t, large.Snapshot(f.within(time.Minute)))
		f.propose(10, 10_000)
		f.expectFiles(0, 0, volumeBytes*3/5)
	})
}

// openLarge opens a second group in a process, whose state has the given size.
func (f *fleet) openLarge(k, bytes int) *raftactor.Value[string, int, int] {
	p := f.processes[k]
	v := must(raftactor.Open(p.System, "large", p.Options, resize))(f.t)
	must(v.Propose(f.within(time.Minute), bytes))(f.t)
	return v
}

func resize(state *string, bytes int) (int, error) {
	*state = strings.Repeat("x", bytes)
	return bytes, nil
}

func TestTheHistoryGivesWayAtAStartOnAFullVolume(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 1, withLargeHistory, func(t *testing.T, f *fleet) {
		f.write(5)
		f.snapshot(0)
		f.stop(0)
		f.leaveNoSpace(0)
		f.start(0)
		last, cursor := f.present()
		f.propose(10, 10_000)
		check(t, f.follow(f.client, cursor, last))
	})
}

// leaveNoSpace fills the volume of a stopped process. No spare segment can free any space.
func (f *fleet) leaveNoSpace(k int) {
	p := f.processes[k]
	for _, path := range must(filepath.Glob(filepath.Join(p.Options.Dir, "*.spare")))(f.t) {
		check(f.t, os.Remove(path))
	}
	p.Disk.Fill(0)
}
