package compress

import (
	"encoding/binary"
	"io"

	"github.com/klauspost/compress/zstd"
)

// Write calls fill with a writer of plain data, which reaches w either compressed or as it is. It
// returns the plain size. All work happens on the caller's goroutine.
//
// Each write by fill causes at least one write to w, even if of zero bytes, because the destination
// of a snapshot uses the writes to track its progress, to pace it, and to stop it.
func Write(w io.Writer, isCompressed bool, fill func(plain io.Writer) error) (int64, error) {
	if !isCompressed {
		plain := &countingWriter{to: w}
		err := fill(plain)
		return plain.size, err
	}
	encoder, _ := zstd.NewWriter(nil, // the options are valid
		zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(blockBytes),
		zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true),
		zstd.WithAllLitEntropyCompression(true)) // for base64 and hex, which have no repetitions
	plain := &writer{to: w, encoder: encoder, output: []byte(magic)}
	if err := fill(plain); err != nil {
		return plain.size, err
	}
	return plain.size, plain.finish()
}

type countingWriter struct {
	to   io.Writer
	size int64
}

func (w *countingWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	w.size += int64(n)
	return n, err
}

// A writer compresses the data that is written to it. Its first error is final.
type writer struct {
	to      io.Writer
	encoder *zstd.Encoder
	// block contains the plain bytes that are not compressed yet, and output contains the bytes
	// that are still to be written.
	block, output []byte
	// lengths contains the encoded lengths of the frames so far.
	lengths []byte
	size    int64
	err     error
}

func (w *writer) Write(p []byte) (written int, err error) {
	for w.err == nil {
		n := min(len(p)-written, blockBytes-len(w.block))
		w.block = append(w.block, p[written:written+n]...)
		written += n
		if len(w.block) == blockBytes {
			w.compressBlock()
		}
		w.flush()
		if written == len(p) {
			break
		}
	}
	w.size += int64(written)
	return written, w.err
}

// finish writes the last block, and the end of the data.
func (w *writer) finish() error {
	if w.err != nil {
		return w.err
	}
	if len(w.block) > 0 {
		w.compressBlock()
	}
	w.output = append(w.output, w.lengths...)
	w.output = binary.LittleEndian.AppendUint64(w.output, uint64(w.size))
	w.flush()
	return w.err
}

func (w *writer) compressBlock() {
	start := len(w.output)
	w.output, w.block = w.encoder.EncodeAll(w.block, w.output), w.block[:0]
	w.lengths = binary.LittleEndian.AppendUint32(w.lengths, uint32(len(w.output)-start))
}

func (w *writer) flush() {
	n, err := w.to.Write(w.output)
	if n < len(w.output) && err == nil {
		err = io.ErrShortWrite
	}
	w.output, w.err = w.output[:0], err
}
