package replay

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay/replaytest"
)

func TestAnEmptyDirectoryHoldsNoChain(t *testing.T) {
	o := read(map[string][]byte{
		"LOCK": nil, "new-0.spare": make([]byte, 8192), "x.wal": {1}, "00000000000000aG.wal": {1}, "snapshots": nil,
		"0000000000000000.wal": {1}, "ffffffffffffffff.wal": {1}, "000000000000000A.wal": {1}, "1.wal": {1},
	}, replaytest.Running)
	o.expect(t, nil, false)
	if o.log.Next != 1 || o.log.StoreID != 0 || o.log.Unused != nil {
		t.Errorf("got %+v", o.log)
	}
}

func TestAllBatchesAreReadInOrder(t *testing.T) {
	b := replaytest.ThreeSegments()
	for _, boot := range []string{replaytest.Running, replaytest.Restarted, ""} {
		o := read(b.Clone(), boot)
		o.expect(t, b.Written, false)
		if o.log.Tail != nil || o.log.Unused != nil || o.log.Missing != 0 || o.log.Next != 4 ||
			o.log.StoreID != replaytest.TestStoreID {
			t.Errorf("got tail %v, chain %+v", o.log.Tail, o.log)
		}
		if end := o.log.Segments[2].End; end != b.Offset {
			t.Errorf("got end %d, want %d", end, b.Offset)
		}
	}
}

func TestAWatermarkProvesTheBatchInFrontOfIt(t *testing.T) {
	b := replaytest.ThreeSegments()
	b.Write()
	o := read(b.Clone(), replaytest.Restarted)
	o.expect(t, b.Written, false)
	if got := o.batches[len(o.batches)-2]; !got.Proven || o.log.Durable != got.Position {
		t.Errorf("got %v, durable %v", got, o.log.Durable)
	}
	if o.batches[len(o.batches)-1].Payload != "" {
		t.Error("a watermark has records")
	}
}

func TestASegmentComesIntoEffectWithItsFirstBatch(t *testing.T) {
	// The newest batch of segment 1 is in doubt, so an Open begins segment 2 in front of it, and
	// repeats it there.
	b := replaytest.NewBuilder()
	b.Begin(1, 0, format.Position{})
	b.Fill(2)
	known := b.At
	doubtful := replaytest.NewEntry(1, 7, 5000)
	b.Write(doubtful)
	before := slices.Clone(b.Written)
	b.Begin(2, 1, known)
	header := b.Clone()
	again := b.Write(append(b.Opening(), doubtful)...)
	whole := b.Clone()

	t.Run("before it", func(t *testing.T) {
		for _, boot := range []string{replaytest.Running, replaytest.Restarted} {
			o := read(header, boot)
			o.expect(t, before, false)
			if len(o.log.Unused) != 1 || o.log.Unused[0].Number != 2 || o.log.Next != 3 {
				t.Errorf("got %+v", o.log)
			}
		}
	})
	t.Run("in the middle of it", func(t *testing.T) {
		for cut := range again.Bytes - 1 {
			if cut > 1000 && cut%37 != 0 {
				continue
			}
			files := maps.Clone(whole)
			files[again.File] = slices.Clone(whole[again.File])
			b.Unwrite(files[again.File], again.File, again.Offset+cut)
			for _, boot := range []string{replaytest.Running, replaytest.Restarted} {
				o := read(files, boot)
				o.expect(t, before, false)
				there := bytes.HasPrefix(files[again.File][again.Offset:], whole[again.File][again.Offset:][:format.BatchHeaderBytes])
				if tail := o.log.Tail; tail != nil != there || there && tail.File != again.File {
					t.Fatalf("cut at %d: got tail %v", cut, tail)
				}
			}
		}
	})
	t.Run("behind it", func(t *testing.T) {
		o := read(whole, replaytest.Restarted)
		o.expect(t, append(slices.Clone(before[:2]), again), false)
		if o.log.Unused != nil {
			t.Errorf("got void %v", o.log.Unused)
		}
	})
	t.Run("several in a row", func(t *testing.T) {
		// Segment 2 is in effect, and so it is as long as none of those that would make it void is.
		files := maps.Clone(whole)
		for number := uint64(3); number <= 5; number++ {
			b.Begin(number, 1, known)
			files[format.SegmentName(number)] = b.Files[format.SegmentName(number)]
			o := read(files, replaytest.Restarted)
			o.expect(t, append(slices.Clone(before[:2]), again), false)
			if o.log.Next != number+1 || len(o.log.Unused) != int(number)-2 {
				t.Errorf("got void %v, next %d", o.log.Unused, o.log.Next)
			}
		}
		last := b.Write(append(b.Opening(), doubtful)...)
		o := read(files, replaytest.Restarted)
		o.expect(t, append(slices.Clone(before[:2]), last), false)
		if len(o.log.Unused) != 3 {
			t.Errorf("got void %v", o.log.Unused)
		}
	})
	t.Run("its end is proven all the same", func(t *testing.T) {
		files := maps.Clone(header)
		files[format.SegmentName(1)] = slices.Clone(files[format.SegmentName(1)])
		b.Unwrite(files[format.SegmentName(1)], format.SegmentName(1), before[2].Offset)
		o := read(files, replaytest.Restarted)
		o.expect(t, before[:2], true)
	})
	t.Run("and the tail of the predecessor is judged by its own boot", func(t *testing.T) {
		files := maps.Clone(header)
		files[format.SegmentName(1)] = slices.Clone(files[format.SegmentName(1)])
		files[format.SegmentName(1)][before[2].Offset+20] ^= 1
		o := read(files, replaytest.Restarted)
		o.expect(t, before[:2], true)
		if o.log.Tail == nil || o.log.Tail.File != format.SegmentName(1) {
			t.Errorf("got %+v", o.log.Tail)
		}
		expectDamage(t, read(files, replaytest.Running), format.SegmentName(1), before[2].Offset, "has not been restarted")
	})
}

func TestSegmentsWithOnlyAnOpeningBatch(t *testing.T) {
	b := replaytest.NewBuilder()
	b.Begin(1, 0, format.Position{})
	b.Fill(3)
	for range 3 {
		b.Rotate()
		o := read(b.Clone(), replaytest.Restarted)
		o.expect(t, b.Written, true)
		b.Fill(1)
		o = read(b.Clone(), replaytest.Restarted)
		o.expect(t, b.Written, false)
	}
}

func TestAStoreWhoseFirstSegmentWasCutOffIsEmpty(t *testing.T) {
	b := replaytest.NewBuilder()
	b.Begin(1, 0, format.Position{})
	files := b.Clone()
	o := read(files, replaytest.Restarted)
	o.expect(t, nil, false)
	if o.log.StoreID != replaytest.TestStoreID || o.log.Next != 2 || len(o.log.Unused) != 1 || o.log.Missing != 0 {
		t.Errorf("got %+v", o.log)
	}
	b.Fill(1)
	o = read(b.Clone(), replaytest.Restarted)
	o.expect(t, b.Written, false)
}

func TestTheCreationOfASegmentIsCutOff(t *testing.T) {
	b := replaytest.ThreeSegments()
	want := slices.Clone(b.Written)
	b.Rotate()
	header := b.Files[b.File][:format.BlockBytes]
	for cut := range format.SegmentHeaderBytes {
		files := b.Clone()
		clear(files[b.File][cut:])
		for _, boot := range []string{replaytest.Running, replaytest.Restarted} {
			o := read(files, boot)
			o.expect(t, want, false)
			if o.log.Next != 5 || len(o.log.Unused) != 1 {
				t.Fatalf("cut at %d: got %+v", cut, o.log)
			}
		}
	}
	for i := range header[:SectorBytes] {
		files := b.Clone()
		for at := range SectorBytes {
			files[b.File][at] = byte(at*7 + i)
		}
		o := read(files, replaytest.Restarted)
		o.expect(t, want, false)
	}
	t.Run("of another number, from a spare that was prepared twice", func(t *testing.T) {
		files := b.Clone()
		files[format.SegmentName(9)] = files[b.File]
		delete(files, b.File)
		o := read(files, replaytest.Restarted)
		o.expect(t, want, false)
		if o.log.Next != 10 {
			t.Errorf("got next %d", o.log.Next)
		}
	})
}

func TestABadHeaderOfANeededSegmentIsDamage(t *testing.T) {
	for number := uint64(1); number <= 3; number++ {
		for i := range format.SegmentHeaderBytes {
			files := replaytest.ThreeSegments().Clone()
			files[format.SegmentName(number)][i] ^= 0x10
			o := read(files, replaytest.Restarted)
			expectDamage(t, o, format.SegmentName(number), 0, "header")
		}
		files := replaytest.ThreeSegments().Clone()
		files[format.SegmentName(number)] = files[format.SegmentName(number)][:100]
		o := read(files, replaytest.Restarted)
		expectDamage(t, o, format.SegmentName(number), 0, "shorter")
	}
}

func TestANewerVersionOfASegmentIsNoDamage(t *testing.T) {
	files := replaytest.ThreeSegments().Clone()
	header := files[format.SegmentName(3)][:format.SegmentHeaderBytes]
	header[8] = format.Version + 1
	sum := format.Checksum(header[:format.SegmentHeaderBytes-4])
	for i := range 4 {
		header[format.SegmentHeaderBytes-4+i] = byte(sum >> (8 * i))
	}
	o := read(files, replaytest.Restarted)
	if !errors.Is(o.err, format.ErrVersion) || isDamage(o.err) {
		t.Errorf("got %v", o.err)
	}
	if !strings.Contains(o.err.Error(), format.SegmentName(3)) || !strings.Contains(o.err.Error(), "version 3") {
		t.Errorf("got %v", o.err)
	}
}

func TestASegmentOfAnotherStoreIsDamage(t *testing.T) {
	b := replaytest.ThreeSegments()
	b.Rotate()
	b.Header.StoreID++
	copy(b.Files[b.File], b.Header.Append(nil))
	expectDamage(t, read(b.Clone(), replaytest.Restarted), b.File, 0, "of another store")
}

func TestTheOldestSegmentsMayBeGone(t *testing.T) {
	b := replaytest.ThreeSegments()
	files := b.Clone()
	delete(files, format.SegmentName(1))
	o := read(files, replaytest.Restarted)
	o.expect(t, b.Written[3:], false)
	if o.log.Missing != 1 {
		t.Errorf("got missing %d", o.log.Missing)
	}
	delete(files, format.SegmentName(2))
	o = read(files, replaytest.Restarted)
	o.expect(t, b.Written[6:], false)

	t.Run("one in the middle takes those in front of it with it", func(t *testing.T) {
		files := b.Clone()
		delete(files, format.SegmentName(2))
		o := read(files, replaytest.Restarted)
		o.expect(t, b.Written[6:], false)
		if o.log.Missing != 2 || len(o.log.Unused) != 1 || o.log.Unused[0].Number != 1 {
			t.Errorf("got %+v", o.log)
		}
	})
	t.Run("which proves the opening batch of the next", func(t *testing.T) {
		files := maps.Clone(files)
		files[format.SegmentName(3)] = slices.Clone(files[format.SegmentName(3)])
		clear(files[format.SegmentName(3)][b.Written[7].Offset:])
		o := read(files, replaytest.Restarted)
		o.expect(t, b.Written[6:7], true)
		files[format.SegmentName(3)][b.Written[6].Offset+70] ^= 1
		expectDamage(t, read(files, replaytest.Restarted), format.SegmentName(3), b.Written[6].Offset, "durable")
		clear(files[format.SegmentName(3)][b.Written[6].Offset:])
		expectDamage(t, read(files, replaytest.Restarted), format.SegmentName(3), b.Written[6].Offset, "durable")
	})
}

func TestDataAfterTheEndOfASegmentIsIgnored(t *testing.T) {
	b := replaytest.NewBuilder()
	b.Begin(1, 0, format.Position{})
	b.Fill(3)
	end := b.At
	b.Write(replaytest.NewEntry(1, 9, 9000))
	b.Begin(2, 1, end)
	b.Fill(2)
	want := append(slices.Clone(b.Written[:3]), b.Written[4:]...)
	files := b.Clone()
	o := read(files, replaytest.Restarted)
	o.expect(t, want, false)
	if got := o.log.Segments[0].End; got != b.Written[3].Offset {
		t.Errorf("got end %d, want %d", got, b.Written[3].Offset)
	}
	for i := b.Written[3].Offset; i < b.Size; i += 100 {
		files[format.SegmentName(1)][i] ^= 0xff
	}
	o = read(files, replaytest.Restarted)
	o.expect(t, want, false)
	files[format.SegmentName(1)] = files[format.SegmentName(1)][:b.Written[3].Offset]
	o = read(files, replaytest.Restarted)
	o.expect(t, want, false)
	files[format.SegmentName(1)] = files[format.SegmentName(1)][:b.Written[2].Offset]
	expectDamage(t, read(files, replaytest.Restarted), format.SegmentName(1), b.Written[2].Offset, "durable")
}

func TestAForkBreaksTheChain(t *testing.T) {
	// Another history with the same numbers, sequences and salts, but other records.
	other := replaytest.NewBuilder()
	other.Begin(1, 0, format.Position{})
	other.Fill(2)
	other.Write(replaytest.NewEntry(1, 3, 41))
	b := replaytest.ThreeSegments()
	files := b.Clone()
	files[format.SegmentName(1)] = other.Files[format.SegmentName(1)]
	expectDamage(t, read(files, replaytest.Restarted), format.SegmentName(1), other.Offset, "continues from another batch")

	t.Run("in the newest segment", func(t *testing.T) {
		b := replaytest.ThreeSegments()
		b.At.Chain++
		got := b.Write(replaytest.NewEntry(1, 10, 10))
		for _, boot := range []string{replaytest.Running, replaytest.Restarted} {
			expectDamage(t, read(b.Clone(), boot), got.File, got.Offset, "follows another batch")
		}
	})
	t.Run("an end in front of the segment", func(t *testing.T) {
		b := replaytest.ThreeSegments()
		b.Begin(4, 3, b.Written[1].Position)
		b.Fill(2)
		expectDamage(t, read(b.Clone(), replaytest.Restarted), format.SegmentName(3), format.BlockBytes, "continues from another batch 2")
	})
	t.Run("a predecessor that comes later", func(t *testing.T) {
		b := replaytest.ThreeSegments()
		b.Begin(4, 4, b.At)
		expectDamage(t, read(b.Clone(), replaytest.Restarted), format.SegmentName(4), 0, "names segment 4 as the predecessor")
	})
}

func TestAFailedReadIsNeitherTornNorDamage(t *testing.T) {
	b := replaytest.ThreeSegments()
	for name := range b.Files {
		for _, at := range []int64{0, 10, format.BlockBytes, b.Offset - 1, b.Offset, b.Size - 1} {
			if at == b.Size-1 && name != format.SegmentName(3) {
				continue // behind the end
			}
			o := readFrom(&replaytest.ReadFS{Files: b.Files, Failing: map[string]int64{name: at}})
			if !errors.Is(o.err, errUnreadable) || !errors.Is(o.err, replaytest.ErrUnreadable) || isDamage(o.err) {
				t.Fatalf("%s at %d: got %v", name, at, o.err)
			}
			if want := fmt.Sprintf("%s at offset %d:", name, at); !strings.Contains(o.err.Error(), want) {
				t.Errorf("got %v, want %s", o.err, want)
			}
		}
	}
}

func TestAnErrorOfTheVisitorEndsTheReading(t *testing.T) {
	visits := 0
	_, err := Read(&replaytest.ReadFS{Files: replaytest.ThreeSegments().Files}, replaytest.TestDir, func(*Batch) error {
		visits++
		return fs.ErrInvalid
	})
	if visits != 1 || !errors.Is(err, fs.ErrInvalid) {
		t.Errorf("got %v after %d visits", err, visits)
	}
}

func TestReadingContinuesAfterDamageWithTheNextSegment(t *testing.T) {
	b := replaytest.ThreeSegments()
	b.Files[b.Written[1].File][b.Written[1].Offset+80] ^= 1
	o := read(b.Files, replaytest.Restarted)
	if len(o.log.Faults) != 1 || len(o.batches) != 7 || o.batches[1].Position != b.Written[3].Position {
		t.Errorf("got %v, %s", o.log.Faults, batchList(o.batches))
	}
}

func TestBatchesMayBeLargerThanTheWindow(t *testing.T) {
	b := replaytest.NewBuilder()
	b.Size = 16 << 20
	b.Begin(1, 0, format.Position{})
	b.Fill(2)
	for _, bytes := range []int{readAheadBytes - 200, readAheadBytes, 5*readAheadBytes + 13, 100, readAheadBytes - format.BlockBytes} {
		b.Write(replaytest.NewEntry(1, 9, bytes))
	}
	fsys := &replaytest.ReadFS{Files: b.Files}
	o := readFrom(fsys)
	o.expect(t, b.Written, false)
	if limit := 6*readAheadBytes + 2*format.BlockBytes; fsys.Largest > limit {
		t.Errorf("got a read of %d bytes, want at most %d", fsys.Largest, limit)
	}
}

func TestAHeaderWithAnExcessiveLengthAllocatesNothing(t *testing.T) {
	b := replaytest.ThreeSegments()
	h := format.BatchHeader{
		PayloadBytes: 1 << 31, Sequence: b.At.Sequence + 1, Segment: 3, Offset: uint64(b.Offset), Durable: b.At.Sequence,
		Previous: b.At.Chain,
	}
	b.Put(h, []byte("x"))
	fsys := &replaytest.ReadFS{Files: b.Files}
	o := readFrom(fsys)
	o.expect(t, b.Written[:9], true) // the header is that of a later batch
	if o.log.Tail == nil || fsys.Largest > readAheadBytes {
		t.Errorf("got tail %v, a read of %d bytes", o.log.Tail, fsys.Largest)
	}
}

func TestDamageNamesTheMembersInTheBatch(t *testing.T) {
	b := replaytest.ThreeSegments()
	records := [][]byte{replaytest.NewEntry(7, 1, 100), replaytest.NewEntry(8, 1, 100), replaytest.NewEntry(9, 1, 100), replaytest.NewEntry(7, 2, 100)}
	got := b.Write(records...)
	b.Write()
	files := b.Clone()
	files[got.File][got.Offset+format.BatchHeaderBytes+int64(len(records[0]))+50] ^= 1 // in that of 8
	o := read(files, replaytest.Restarted)
	expectDamage(t, o, got.File, got.Offset, "durable")
	var d *Damage
	errors.As(o.err, &d)
	if want := []node.Incarnation{7, 8, 9}; !slices.Equal(d.Keys, want) {
		t.Errorf("got %v, want %v", d.Keys, want)
	}
}

// expectDamage wants damage at a place, for a reason.
func expectDamage(t *testing.T, o outcome, file string, offset int64, detail string) {
	t.Helper()
	var d *Damage
	if !errors.As(o.err, &d) {
		t.Fatalf("got %v (tail %v, %s), want damage", o.err, o.log.Tail, batchList(o.batches))
	}
	if d.File != file || d.Offset != offset || !strings.Contains(d.Error(), detail) {
		t.Fatalf("got %v, want %s at %d: %s", d, file, offset, detail)
	}
}

func isDamage(err error) bool {
	var d *Damage
	return errors.As(err, &d)
}
