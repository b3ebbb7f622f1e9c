package paging

import (
	"encoding/binary"
	"errors"
	"io"
	"iter"
)

// Tag begins all requests and pages.
const Tag = "\x00value\x00\x01"

// RequestPage begins the request of a page.
const RequestPage = Tag + "p"

// The kinds of pages.
const (
	kindLast byte = iota
	kindMore
	// kindLost has no data: the member does not know the transfer, or has no room for it.
	kindLost
)

const (
	headerBytes = len(Tag) + 1 + 8
	pageBytes   = 1 << 20
)

func newPage(kind byte, transfer uint64, dataBytes int) []byte {
	page := append(append(make([]byte, 0, headerBytes+dataBytes), Tag...), kind)
	return binary.BigEndian.AppendUint64(page, transfer)
}

// pages yields what write writes, in pages. The last element is the last page, or an error.
func pages(transfer uint64, write func(io.Writer) error) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		w := &pageWriter{transfer: transfer, page: newPage(kindMore, transfer, 0), yield: yield}
		if err := write(w); !w.isStopped {
			w.page[len(Tag)] = kindLast
			yield(w.page, err)
		}
	}
}

// A pageWriter yields a full page when more data follows.
type pageWriter struct {
	transfer  uint64
	page      []byte
	yield     func([]byte, error) bool
	isStopped bool
}

var errStopped = errors.New("the transfer has ended")

func (w *pageWriter) Write(data []byte) (written int, err error) {
	for written < len(data) && !w.isStopped {
		room := headerBytes + pageBytes - len(w.page)
		if room == 0 {
			w.isStopped = !w.yield(w.page, nil)
			w.page = newPage(kindMore, w.transfer, pageBytes)
			continue
		}
		part := data[written:min(written+room, len(data))]
		w.page = append(w.page, part...)
		written += len(part)
	}
	if w.isStopped {
		return written, errStopped
	}
	return written, nil
}
