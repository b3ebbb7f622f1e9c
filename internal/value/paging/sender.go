package paging

import (
	"encoding/binary"
	"errors"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	// transfersMax limits the answers that are being sent. Each keeps a page in memory.
	transfersMax = 32
	// idleMax is the time after which the receiver of a transfer counts as gone.
	idleMax = 30 * time.Second
)

// A Sender has the transfers of a member. The zero value is ready, and safe for concurrent use.
type Sender struct {
	mu        sync.Mutex
	transfers map[uint64]*transfer // guarded by mu
	isClosed  bool                 // guarded by mu
}

// A transfer is an answer that is written as fast as its pages are requested.
type transfer struct {
	id uint64

	mu   sync.Mutex
	next func() ([]byte, error, bool)
	stop func()
	idle *time.Timer
	// page is kept for a repeated request, and number is its number.
	page   []byte
	number uint64
}

// Send returns the first page of an answer.
func (s *Sender) Send(answer []byte) ([]byte, error) {
	if len(answer) <= pageBytes {
		return append(newPage(kindLast, 0, len(answer)), answer...), nil
	}
	return s.Stream(func(w io.Writer) error { _, err := w.Write(answer); return err }, func() {})
}

// Stream returns the first page of what write writes. It calls done when write is not needed any
// more.
func (s *Sender) Stream(write func(io.Writer) error, done func()) ([]byte, error) {
	t := &transfer{id: rand.Uint64()}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !s.add(t) {
		done()
		return newPage(kindLost, 0, 0), nil
	}
	next, stop := iter.Pull2(pages(t.id, write))
	t.next, t.stop = next, sync.OnceFunc(func() { stop(); done() })
	t.idle = time.AfterFunc(idleMax, func() { s.abort(t) })
	return s.advance(t)
}

// Page answers a request that begins with [RequestPage].
func (s *Sender) Page(request []byte) ([]byte, error) {
	numbers := request[len(RequestPage):]
	if len(numbers) != 16 {
		return nil, errors.New("invalid request of a page")
	}
	s.mu.Lock()
	t := s.transfers[binary.BigEndian.Uint64(numbers)]
	s.mu.Unlock()
	if t == nil {
		return newPage(kindLost, 0, 0), nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch number := binary.BigEndian.Uint64(numbers[8:]); {
	case t.page != nil && number == t.number:
		return t.page, nil
	case t.page != nil && number == t.number+1:
		t.number++
		return s.advance(t)
	default:
		return newPage(kindLost, 0, 0), nil
	}
}

// Close ends all transfers.
func (s *Sender) Close() {
	s.mu.Lock()
	s.isClosed = true
	all := slices.Collect(maps.Values(s.transfers))
	s.mu.Unlock()
	for _, t := range all {
		s.abort(t)
	}
}

func (s *Sender) add(t *transfer) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isClosed || len(s.transfers) >= transfersMax {
		return false
	}
	if s.transfers == nil {
		s.transfers = map[uint64]*transfer{}
	}
	s.transfers[t.id] = t
	return true
}

// advance returns the next page. It is called with the transfer's lock, as is end.
func (s *Sender) advance(t *transfer) ([]byte, error) {
	t.page = nil
	defer func() {
		if t.page == nil { // also after a panic of write
			s.end(t)
		}
	}()
	page, err, _ := t.next()
	if err == nil && page[len(Tag)] == kindMore {
		t.page = page
		t.idle.Reset(idleMax)
	}
	return page, err
}

func (s *Sender) abort(t *transfer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.end(t)
}

func (s *Sender) end(t *transfer) {
	t.page = nil
	t.idle.Stop()
	t.stop()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.transfers, t.id)
}
