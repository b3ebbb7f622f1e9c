package paging

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"example.com/raftactor/internal/bubbletest"
)

func answer(size int) []byte {
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(i % 251)
	}
	return data
}

func TestAnswersOfAnySizeArriveWhenRequestsAreRepeated(t *testing.T) {
	for _, size := range []int{0, 1, pageBytes, pageBytes + 1, 3 * pageBytes, 3*pageBytes + 7} {
		var s Sender
		first, err := s.Send(answer(size))
		if err != nil {
			t.Fatal(err)
		}
		got, err := NewReader(first, func(request []byte) ([]byte, error) {
			page, err := s.Page(request)
			if page[len(Tag)] == kindMore { // the reply is lost
				return s.Page(request)
			}
			return page, err
		}).ReadAll()
		if err != nil || !bytes.Equal(got, answer(size)) || len(s.transfers) > 0 {
			t.Errorf("size %d: got %d bytes, %v, and %d open transfers", size, len(got), err, len(s.transfers))
		}
	}
}

func TestAnotherMemberHasNoPages(t *testing.T) {
	var s, other Sender
	defer s.Close()
	first, _ := s.Send(answer(2 * pageBytes))
	r := NewReader(first, other.Page)
	if _, err := r.ReadAll(); !errors.Is(err, ErrLost) || !errors.Is(r.Err(), ErrLost) {
		t.Errorf("got %v and %v, want %v", err, r.Err(), ErrLost)
	}
}

func TestAFailedWriteIsNoShortAnswer(t *testing.T) {
	var s Sender
	failure, done := errors.New("failure"), 0
	first, _ := s.Stream(func(w io.Writer) error {
		_, _ = w.Write(answer(pageBytes + 1))
		return failure
	}, func() { done++ })
	if _, err := NewReader(first, s.Page).ReadAll(); !errors.Is(err, failure) || done != 1 {
		t.Errorf("got %v and %d calls of done, want %v and 1", err, done, failure)
	}
}

func TestAbandonedTransfersAreLimitedAndEnd(t *testing.T) {
	bubbletest.Run(t, func(t *testing.T) {
		var s Sender
		data, open := answer(pageBytes+1), make(chan bool, transfersMax+1)
		start := func() error {
			open <- true
			first, _ := s.Stream(func(w io.Writer) error { _, err := w.Write(data); return err },
				func() { <-open })
			return NewReader(first, nil).Err()
		}
		for range transfersMax {
			if err := start(); err != nil {
				t.Fatal(err)
			}
		}
		if err := start(); !errors.Is(err, ErrLost) {
			t.Errorf("above the limit: got %v, want %v", err, ErrLost)
		}
		time.Sleep(idleMax + time.Second)
		if err := start(); err != nil || len(open) != 1 {
			t.Errorf("later: got %v and %d transfers, want only a new one", err, len(open))
		}
		if s.Close(); len(open) != 0 {
			t.Error("a transfer has outlived Close")
		}
	})
}

func FuzzPagesAndRequests(f *testing.F) {
	f.Add([]byte("\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		var s Sender
		page, err := s.Page(append([]byte(RequestPage), data...))
		if err == nil && !errors.Is(NewReader(page, nil).Err(), ErrLost) {
			t.Errorf("got the page %q of no transfer", page)
		}
		if got, _ := NewReader(append([]byte(Tag), data...), s.Page).ReadAll(); len(got) > len(data) {
			t.Errorf("got %q", got)
		}
	})
}
