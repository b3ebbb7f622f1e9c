package compress

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
)

type memoryData struct{ *bytes.Reader }

func (memoryData) Close() error { return nil }

func dataOf(b []byte) Data { return memoryData{bytes.NewReader(b)} }

// text compresses well, and differs from block to block.
func text(size int) (b []byte) {
	for line := 0; len(b) < size; line++ {
		b = fmt.Appendf(b, "line %d\n", line)
	}
	return b[:size]
}

func noise(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// compressed writes plain in pieces of a size.
func compressed(t testing.TB, plain []byte, pieceBytes int) []byte {
	t.Helper()
	var stored bytes.Buffer
	size, err := Write(&stored, true, func(w io.Writer) error {
		for piece := range slices.Chunk(plain, pieceBytes) {
			if n, err := w.Write(piece); n != len(piece) {
				return fmt.Errorf("wrote %d of %d bytes: %v", n, len(piece), err)
			}
		}
		return nil
	})
	if err != nil || size != int64(len(plain)) {
		t.Fatalf("got the size %d, %v, want %d", size, err, len(plain))
	}
	return stored.Bytes()
}

func readAll(stored []byte) ([]byte, error) {
	plain, err := Plain(dataOf(stored))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(plain, 0, plain.Size()))
}

// assemble returns compressed data that declares a size.
func assemble(size uint64, frames ...[]byte) []byte {
	b := slices.Concat([]byte(magic), slices.Concat(frames...))
	for _, frame := range frames {
		b = binary.LittleEndian.AppendUint32(b, uint32(len(frame)))
	}
	return binary.LittleEndian.AppendUint64(b, size)
}

func TestDataOfAnySizeComesBack(t *testing.T) {
	sizes := []int{0, 1, 1000, blockBytes - 1, blockBytes, blockBytes + 1, 3 * blockBytes}
	for _, size := range sizes {
		for _, want := range [][]byte{text(size), noise(size)} {
			for _, pieceBytes := range []int{1000, 4 * blockBytes} {
				got, err := readAll(compressed(t, want, pieceBytes))
				if err != nil || !bytes.Equal(got, want) {
					t.Errorf("got %d other bytes, %v, want %d", len(got), err, size)
				}
			}
		}
	}
}

func TestPlainDataPassesUnchanged(t *testing.T) {
	for _, want := range []string{"", "raft", "raftsta\x01 and a state"} {
		var stored bytes.Buffer
		size, err := Write(&stored, false, func(w io.Writer) error {
			_, err := io.WriteString(w, want)
			return err
		})
		got, readErr := readAll(stored.Bytes())
		if err != nil || readErr != nil || stored.String() != want || string(got) != want ||
			size != int64(len(want)) {
			t.Errorf("got %q, %q, %d, %v and %v, want %q", &stored, got, size, err, readErr, want)
		}
	}
}

func TestThePlainFormCanBeReadAtAnyOffset(t *testing.T) {
	want := text(3*blockBytes + 77)
	stored := dataOf(compressed(t, want, len(want)))
	plain, err := Plain(stored)
	if err != nil || Stored(plain) != stored || !IsUnpacked(plain) || IsUnpacked(stored) {
		t.Fatalf("got %v, %v, want the plain form of the stored data", plain, err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		offset, got := random.IntN(len(want)), make([]byte, random.IntN(2*blockBytes))
		n, err := plain.ReadAt(got, int64(offset))
		if end := min(offset+len(got), len(want)); !bytes.Equal(got[:n], want[offset:end]) ||
			(err == io.EOF) != (n < len(got)) {
			t.Fatalf("got %d bytes, %v at %d, want the bytes up to %d", n, err, offset, end)
		}
	}
}

func TestTheReaderKeepsTheContractsOfPackageIO(t *testing.T) {
	want := text(2000)
	plain, err := Plain(dataOf(compressed(t, want, 100)))
	if err == nil {
		err = iotest.TestReader(io.NewSectionReader(plain, 0, plain.Size()), want)
	}
	if err != nil {
		t.Error(err)
	}
}

func TestNoiseGrowsByLessThanAThousandth(t *testing.T) {
	const size = 4 * blockBytes
	if got := len(compressed(t, noise(size), size)); got > size+size/1000 {
		t.Errorf("got %d bytes from %d", got, size)
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestEachWriteReachesTheDestinationUntilItFails(t *testing.T) {
	calls, errFull := 0, errors.New("full")
	destination := writerFunc(func(p []byte) (int, error) {
		if calls++; calls == 3 {
			return 0, errFull
		}
		return len(p), nil
	})
	_, err := Write(destination, true, func(w io.Writer) error {
		for _, piece := range []string{"a", "", "b", "c"} {
			_, _ = io.WriteString(w, piece) // a careless state machine
		}
		return nil
	})
	if calls != 3 || err != errFull {
		t.Errorf("got %d writes and %v, want 3 and %v", calls, err, errFull)
	}
}

func TestDamageIsAnErrorOrHarmless(t *testing.T) {
	want := text(3000)
	stored := compressed(t, want, len(want))
	for at := len(magic); at < len(stored); at++ {
		flipped := slices.Clone(stored)
		flipped[at] ^= 1 << (at % 8)
		got, err := readAll(flipped)
		if !errors.Is(err, syscall.EBADMSG) && !bytes.Equal(got, want) {
			t.Errorf("a flipped bit at %d: got %d other bytes and %v", at, len(got), err)
		}
		if _, err := readAll(stored[:at]); !errors.Is(err, syscall.EBADMSG) {
			t.Errorf("cut off at %d: got %v, want damage", at, err)
		}
	}
}

// A streamed frame does not declare its size, so only the output shows that it is too large.
func streamedFrame(t *testing.T, windowBytes, size int) []byte {
	var frame bytes.Buffer
	encoder, err := zstd.NewWriter(&frame, zstd.WithWindowSize(windowBytes))
	if err == nil {
		_, err = encoder.Write(make([]byte, size))
	}
	if err = errors.Join(err, encoder.Close()); err != nil {
		t.Fatal(err)
	}
	return frame.Bytes()
}

func TestDecompressionStopsAtTheDeclaredSizeAndWindow(t *testing.T) {
	encoder, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	for name, stored := range map[string][]byte{
		"a large frame":       assemble(100, encoder.EncodeAll(make([]byte, 16<<20), nil)),
		"a large stream":      assemble(100, streamedFrame(t, blockBytes, 16<<20)),
		"a large window":      assemble(blockBytes, streamedFrame(t, 8<<20, blockBytes)),
		"a short frame":       assemble(100, encoder.EncodeAll(make([]byte, 99), nil)),
		"a large size":        assemble(1<<62, encoder.EncodeAll([]byte("x"), nil)),
		"a size above 2^63":   assemble(1<<64 - 1),
		"a frame of no bytes": assemble(1, nil),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := readAll(stored)
		runtime.ReadMemStats(&after)
		allocated := after.TotalAlloc - before.TotalAlloc
		if !errors.Is(err, syscall.EBADMSG) || allocated > 2<<20 {
			t.Errorf("%s: got %v after %d KiB, want damage within 2 MiB", name, err, allocated>>10)
		}
	}
}

// FuzzPlain gives any bytes to the reader: as all that follows the magic, and as one frame.
func FuzzPlain(f *testing.F) {
	for _, plain := range [][]byte{nil, text(500), noise(50), make([]byte, blockBytes+1)} {
		stored := compressed(f, plain, blockBytes)[len(magic):]
		f.Add(stored, uint32(0))
		f.Add(stored[:max(0, len(stored)-lengthBytes-sizeBytes)], uint32(len(plain)))
	}
	f.Fuzz(func(t *testing.T, data []byte, size uint32) {
		whole, oneFrame := append([]byte(magic), data...), assemble(uint64(size), data)
		for _, stored := range [][]byte{whole, oneFrame} {
			var read int64
			plain, err := Plain(dataOf(stored))
			if err == nil {
				read, err = io.Copy(io.Discard, io.NewSectionReader(plain, 0, 1<<62))
			}
			if err == nil && read != plain.Size() || err != nil && !errors.Is(err, syscall.EBADMSG) {
				t.Errorf("got %d bytes and %v, want the declared size or damage", read, err)
			}
		}
	})
}

func TestAWrongSizeAllocatesNoTableOfThatSize(t *testing.T) {
	stored := compressed(t, noise(16*blockBytes), blockBytes)
	stored[len(stored)-4] ^= 1 << 6 // adds a million blocks, whose lengths would just fit
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := Plain(dataOf(stored))
	runtime.ReadMemStats(&after)
	allocated := after.TotalAlloc - before.TotalAlloc
	if !errors.Is(err, syscall.EBADMSG) || allocated > 1<<20 {
		t.Errorf("got %v after %d KiB, want damage within 1 MiB", err, allocated>>10)
	}
}

func TestTheLengthsOfFramesAreCheckedBeforeAnyRead(t *testing.T) {
	for name, stored := range map[string][]byte{
		"a frame above the limit": assemble(1, make([]byte, frameBytesMax+1)),
		"a byte after the frames": slices.Insert(assemble(1, []byte("x")), len(magic), 0),
	} {
		if _, err := Plain(dataOf(stored)); !errors.Is(err, syscall.EBADMSG) {
			t.Errorf("%s: got %v, want damage", name, err)
		}
	}
}

// Backups share a reader, so one of them may go on before the damage that another has met.
func TestADamagedBlockSpoilsNoOtherOne(t *testing.T) {
	want := noise(2 * blockBytes)
	stored := compressed(t, want, len(want))
	stored[len(stored)-1000] ^= 1
	plain, err := Plain(dataOf(stored))
	if err != nil {
		t.Fatal(err)
	}
	got := make([]byte, 100)
	for _, offset := range []int64{0, blockBytes, 0} {
		_, err := plain.ReadAt(got, offset)
		if isSound := err == nil && bytes.HasPrefix(want, got); isSound != (offset == 0) {
			t.Errorf("got %x, %v at %d", got[:8], err, offset)
		}
	}
}

// In https://github.com/restic/restic/issues/3783, the image of a disk came back with other bytes
// once it was compressed. Such data mixes all kinds of blocks, and passes through one buffer.
func TestMixedDataFromAReusedBufferComesBack(t *testing.T) {
	const run = blockBytes + blockBytes/3
	want := slices.Concat(noise(run), make([]byte, 2*run), text(run), noise(run), []byte(magic))
	var stored bytes.Buffer
	_, err := Write(&stored, true, func(w io.Writer) error {
		_, err := io.Copy(w, iotest.HalfReader(bytes.NewReader(want)))
		return err
	})
	got, readErr := readAll(stored.Bytes())
	if err != nil || readErr != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d other bytes, %v and %v", len(got), err, readErr)
	}
}
