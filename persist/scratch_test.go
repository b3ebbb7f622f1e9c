package persist

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

func scratchOf(m node.Storage) hooks.Scratch { return m.(hooks.ScratchStorage).UseScratch() }

func mustCreate(t *testing.T, scratch hooks.Scratch) hooks.ScratchFile {
	f, err := scratch.Create()
	must(t, err)
	return f
}

func TestScratchFilesEndWithTheirStore(t *testing.T) {
	dir := t.TempDir()
	crashed := filepath.Join(dir, "new-0000000000000007.tmp")
	must(t, os.WriteFile(crashed, []byte("left by a crash"), 0o600))
	s := mustOpen(t, dir, quiet())
	scratch := scratchOf(mustMember(t, s, "g", 1))
	kept, removed := mustCreate(t, scratch), mustCreate(t, scratch)
	data := bytes.Repeat([]byte("0123456789"), 150_000)
	for _, f := range []hooks.ScratchFile{kept, kept, removed} {
		must(t, f.Append(data, false))
	}
	removed.Remove()
	got := make([]byte, 4)
	must(t, kept.Read(got, int64(len(data)-2), false))
	if string(got) != "8901" || scratch.Size() != 2*int64(len(data)) {
		t.Errorf("got %q, and %d bytes in all files", got, scratch.Size())
	}
	must(t, s.Close())
	if left, _ := filepath.Glob(filepath.Join(dir, "*.tmp")); len(left) > 0 {
		t.Errorf("the files %v remain", left)
	}
}

func TestScratchFilesLeaveTheLogItsReserve(t *testing.T) {
	_, s := onSmallVolume(t)
	m, segment := mustMember(t, s, "g", 1), s.opts.SegmentBytes
	growSegments(t, s, m, 2)
	must(t, m.Log().Compact(makeSnapshot(t, m, 1, 1, int(segment)), 1))
	commitAll(t, s, m)
	s.monitor.check()
	scratch := scratchOf(m)
	f := mustCreate(t, scratch)
	fill := func(isUrgent bool) (err error) {
		for err == nil {
			err = f.Append(make([]byte, segment/8), isUrgent)
		}
		s.monitor.check()
		return err
	}
	if err := fill(false); !errors.Is(err, syscall.ENOSPC) || m.Stats().DiskNearlyFull {
		t.Errorf("got %v and %+v, want a refusal above the reserve", err, m.Stats())
	}
	scratch.Claim(segment)
	if s.monitor.check(); !scratch.IsShort() || !m.Stats().DiskNearlyFull {
		t.Error("a claim that does not fit goes unnoticed")
	}
	before := scratch.Size()
	if _ = fill(true); scratch.Size() == before || s.usableBytes() < 2*segment {
		t.Errorf("urgent appends took %d bytes, and left %d", scratch.Size()-before, s.usableBytes())
	}
}

func TestASnapshotThatUsesItsReserveCausesNoShortage(t *testing.T) {
	_, s := onSmallVolume(t)
	m, segment := mustMember(t, s, "g", 1), s.opts.SegmentBytes
	growSegments(t, s, m, 2)
	must(t, m.Log().Compact(makeSnapshot(t, m, 1, 1, 2*int(segment)), 1))
	commitAll(t, s, m)
	s.monitor.check()
	scratch, room := scratchOf(m), s.room.Load()
	scratch.Claim(room.usable() - room.ownReserve(0) - segment/2)
	makeSnapshot(t, m, 2, 1, 2*int(segment))
	if scratch.IsShort() {
		t.Error("the volume counts as short until its next measurement")
	}
	if s.monitor.check(); scratch.IsShort() {
		t.Error("the volume counts as short after its next measurement")
	}
}

func TestTheLogGrowsWithTheSnapshotsOnlyBesideScratchFiles(t *testing.T) {
	const snapshotSegments = 20
	for name, c := range map[string]struct {
		usesScratch  bool
		option, want int
	}{
		"the default":   {want: segmentsMaxDefault},
		"scratch files": {usesScratch: true, want: snapshotSegments},
		"an option":     {usesScratch: true, option: 4, want: 4},
	} {
		t.Run(name, func(t *testing.T) {
			opts := quiet()
			opts.SegmentsMax = c.option
			opts.fs = &smallVolume{bytes: 6 * snapshotSegments * opts.SegmentBytes}
			s := mustOpen(t, t.TempDir(), opts)
			defer s.Close()
			m := mustMember(t, s, "g", 1)
			growSegments(t, s, m, 2)
			must(t, m.Log().Compact(makeSnapshot(t, m, 1, 1, snapshotSegments*int(opts.SegmentBytes)), 1))
			commitAll(t, s, m)
			if c.usesScratch {
				scratchOf(m)
			}
			s.monitor.check()
			if got := s.segmentsWithinShare(s.room.Load()); got != c.want {
				t.Errorf("the log may have %d segments, want %d", got, c.want)
			}
		})
	}
}
