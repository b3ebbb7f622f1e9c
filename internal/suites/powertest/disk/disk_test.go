package disk

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"
)

const sector = 512

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newDisk returns a recording disk of two blocks, which is filled with dots.
func newDisk(t *testing.T) *Disk {
	t.Helper()
	d, err := Load(strings.NewReader(strings.Repeat(".", 2*BlockBytes)))
	must(t, err)
	d.Record()
	return d
}

// fill fills one sector with each letter.
func fill(t *testing.T, d *Disk, offset int64, letters string) {
	t.Helper()
	var data []byte
	for _, letter := range []byte(letters) {
		data = append(data, bytes.Repeat([]byte{letter}, sector)...)
	}
	must(t, d.Write(data, offset))
	clear(data) // the disk must have made a copy
}

// letters returns the letters of three sectors.
func letters(t *testing.T, d *Disk, offset int64) (found string) {
	t.Helper()
	data := make([]byte, 3*sector)
	must(t, d.Read(data, offset))
	for one := range slices.Chunk(data, sector) {
		found += string(slices.Compact(one))
	}
	return found
}

// outcomes returns what cuts with many seeds leave of three sectors.
func outcomes(t *testing.T, d *Disk, cut Cut, offset int64) string {
	t.Helper()
	found := map[string]bool{}
	for cut.Seed = range 200 {
		must(t, d.Cut(cut))
		found[letters(t, d, offset)] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(found)), " ")
}

func TestACutKeepsFlushedWritesAndAnyPartOfItsEpoch(t *testing.T) {
	d := newDisk(t)
	fill(t, d, BlockBytes, "aa")
	must(t, d.Flush())
	fill(t, d, BlockBytes+sector, "bb")
	must(t, d.Flush())
	d.Stop()
	fill(t, d, BlockBytes, "xxx")

	for name, c := range map[string]struct {
		cut  Cut
		want string
	}{
		"before any flush": {Cut{Epoch: 0}, "..."},
		"between flushes":  {Cut{Epoch: 1}, "aa."},
		"after all":        {Cut{Epoch: 2, PieceBytes: sector}, "abb"},
		"whole writes":     {Cut{Epoch: 1, PieceBytes: BlockBytes}, "aa. abb"},
		"torn writes":      {Cut{Epoch: 1, PieceBytes: sector}, "aa. aab ab. abb"},
	} {
		if got := outcomes(t, d, c.cut, BlockBytes); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheSuperblockDoesNotTear(t *testing.T) {
	d := newDisk(t)
	fill(t, d, 0, "aaa")
	d.Stop()
	if got, want := outcomes(t, d, Cut{PieceBytes: sector}, 0), "... aaa"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACommitBlockDoesNotTear(t *testing.T) {
	block := append([]byte(commitMagic), make([]byte, BlockBytes-len(commitMagic))...)
	for seed := range uint64(20) {
		cut := Cut{PieceBytes: sector, Seed: seed}
		for _, w := range cut.survivors([]write{{BlockBytes, block}}) {
			if len(w.data) != BlockBytes {
				t.Fatalf("got a piece of %d bytes, want the whole block", len(w.data))
			}
		}
	}
}

func TestAReadSeesAnUnflushedWriteAcrossBlocks(t *testing.T) {
	d := newDisk(t)
	fill(t, d, BlockBytes-sector, "ab")
	if got, want := letters(t, d, BlockBytes-sector), "ab."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARecordingStartsFromTheCurrentContentsUntilFormat(t *testing.T) {
	d := newDisk(t)
	fill(t, d, 0, "a")
	d.Record()
	fill(t, d, sector, "b")
	d.Stop()
	if got, want := outcomes(t, d, Cut{}, 0), "a.."; got != want {
		t.Errorf("after a cut: got %q, want %q", got, want)
	}
	d.Format()
	if got, want := letters(t, d, 0), "..."; got != want {
		t.Errorf("after Format: got %q, want %q", got, want)
	}
}

func TestAFlushWithoutWritesEndsNoEpoch(t *testing.T) {
	d := newDisk(t)
	fill(t, d, 0, "a")
	must(t, d.Flush())
	must(t, d.Flush())
	if got := d.Epoch(); got != 1 {
		t.Errorf("got the epoch %d, want 1", got)
	}
}

func TestACutNeedsAStoppedRecordingWithItsEpoch(t *testing.T) {
	d := newDisk(t)
	if d.Cut(Cut{}) == nil {
		t.Error("got no error during the recording")
	}
	d.Stop()
	if d.Cut(Cut{Epoch: 1}) == nil {
		t.Error("got no error for an epoch after the recording")
	}
}
