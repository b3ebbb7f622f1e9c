package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/persist/internal/format"
)

const goldenCompressed = "testdata/version2.snap"

// goldenPlainState has two whole blocks of package compress, and a part of a third.
func goldenPlainState() []byte { return bytes.Repeat(goldenState(), 8) }

func compressed(t testing.TB, plain []byte) []byte {
	t.Helper()
	var stored bytes.Buffer
	_, err := compress.Write(&stored, true, func(w io.Writer) error {
		_, err := w.Write(plain)
		return err
	})
	mustDo(t, err)
	return stored.Bytes()
}

// streamOf returns a file that has not been read back.
func streamOf(t testing.TB, state []byte) []byte {
	t.Helper()
	var file bytes.Buffer
	mustDo(t, Write(&file, header(), bytes.NewReader(state)))
	return file.Bytes()
}

func readPlain(file []byte) ([]byte, error) {
	_, r, err := Read(&memoryFile{file})
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(r, 0, r.Size()))
}

// Another version of zstd may write other frames, so the written file is not compared.
func TestVersion2StaysReadable(t *testing.T) {
	file, err := os.ReadFile(goldenCompressed)
	mustDo(t, err)
	if got, err := readPlain(file); err != nil || !bytes.Equal(got, goldenPlainState()) {
		t.Errorf("got %d other bytes, %v", len(got), err)
	}
}

func TestOnlyACompressedStateNeedsVersion2(t *testing.T) {
	plain := state(1, 3*ChunkBytes)
	for want, stored := range map[uint32][]byte{1: plain, 2: compressed(t, plain)} {
		file := fileOf(t, header(), stored)
		if got := binary.LittleEndian.Uint32(file[8:]); got != want {
			t.Errorf("got the version %d, want %d", got, want)
		}
		if !bytes.Equal(file, streamOf(t, stored)) {
			t.Errorf("a backup of version %d differs from the snapshot", want)
		}
		if got, err := readPlain(file); err != nil || !bytes.Equal(got, plain) {
			t.Errorf("got %d other bytes, %v from version %d", len(got), err, want)
		}
	}
}

// The checksums of the chunks cannot show a fault of the memory or of zstd before them.
func TestAStateThatDoesNotDecompressIsNeitherCommittedNorVerified(t *testing.T) {
	stored := compressed(t, state(1, 1000))
	stored[500] ^= 1
	w, err := create(&memoryFile{}, header())
	mustDo(t, err)
	_, err = w.Write(stored)
	mustDo(t, err)
	if _, err := w.Commit(); err == nil || !strings.Contains(err.Error(), "not as it was written") {
		t.Errorf("got %v, want a failed read-back", err)
	}
	if _, err := readPlain(streamOf(t, stored)); !errors.Is(err, format.ErrDamaged) {
		t.Errorf("got %v, want %v", err, format.ErrDamaged)
	}
}

// FuzzOpenCompressed gives any compressed state to the reader, in a file with right checksums.
func FuzzOpenCompressed(f *testing.F) {
	for _, plain := range [][]byte{nil, state(1, 100), goldenPlainState()} {
		f.Add(compressed(f, plain))
	}
	f.Fuzz(func(t *testing.T, stored []byte) {
		_, r, err := Read(&memoryFile{streamOf(t, stored)})
		if errors.Is(err, format.ErrDamaged) {
			return
		}
		mustDo(t, err)
		n, err := io.Copy(io.Discard, io.NewSectionReader(r, 0, r.Size()))
		if err != nil || n != r.Size() {
			t.Errorf("got %d of %d bytes, %v from a verified file", n, r.Size(), err)
		}
	})
}

// A machine may keep a compressed backup in its state, at any offset.
func TestTheMagicWithinAPlainStateMeansNothing(t *testing.T) {
	plain := append(state(1, ChunkBytes), compressed(t, []byte("inner"))...)
	for _, file := range [][]byte{fileOf(t, header(), plain), streamOf(t, plain)} {
		got, err := readPlain(file)
		if version := file[8]; err != nil || version != plainVersion || !bytes.Equal(got, plain) {
			t.Errorf("got %d other bytes, %v from version %d", len(got), err, version)
		}
	}
}

// A program that uses only the store may have written any bytes with release 0.6.
func TestTheMagicInAFileOfVersion1MeansNothing(t *testing.T) {
	stored := compressed(t, []byte("inner"))
	file := streamOf(t, stored)
	file[8] = plainVersion
	resum(file)
	if got, err := readPlain(file); err != nil || !bytes.Equal(got, stored) {
		t.Errorf("got %q, %v, want %q", got, err, stored)
	}
}

// In https://github.com/camunda/camunda/issues/57874, a snapshot that had arrived in chunks of two
// bytes did not verify after a restart. Here, such chunks also split the magic.
func TestACompressedStateMayArriveInPiecesOfAnySize(t *testing.T) {
	stored, file := compressed(t, state(1, 1000)), &memoryFile{}
	w, err := create(file, header())
	mustDo(t, err)
	for piece := range slices.Chunk(stored, 2) {
		_, err = w.Write(piece)
		mustDo(t, err)
	}
	_, err = w.Commit()
	mustDo(t, err)
	if got, err := readPlain(file.data); err != nil || !bytes.Equal(got, state(1, 1000)) {
		t.Errorf("got %d other bytes, %v", len(got), err)
	}
}
