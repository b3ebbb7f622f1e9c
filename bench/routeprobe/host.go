package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/retry"
)

// requestTimeMax limits a request, besides the time of its load.
const requestTimeMax = time.Minute

// An op names the method of a host that handles a request.
type op string

const (
	opOpen     op = "open"
	opOpenText op = "open text"
	opLead     op = "lead"
	opSnapshot op = "snapshot"
	opJoin     op = "join"
	opPropose  op = "propose"
	opConnect  op = "connect"
	opRead     op = "read"
	opListen   op = "listen"
	opFetch    op = "fetch"
	opStream   op = "stream"
)

type request struct {
	Op     op
	Member member
	// Count is the number of groups, callers or clients. Bytes is the size for each of them.
	Count, Bytes     int
	WarmUp, Duration time.Duration
	// HasNeighbor adds small requests to a load.
	HasNeighbor bool
}

type reply struct {
	Error  string
	IsLate bool
	// The results of a load. Times are those of the small requests.
	BytesPerSecond float64
	Times          []time.Duration
}

// answer puts the error of a request into its reply, so that the host continues.
func (h *host) answer(ctx context.Context, q request) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, q.WarmUp+q.Duration+requestTimeMax)
	defer cancel()
	r, err := h.handle(ctx, q)
	if err != nil {
		r = reply{Error: err.Error(), IsLate: ctx.Err() != nil}
	}
	return r, nil
}

func (h *host) handle(ctx context.Context, q request) (r reply, err error) {
	switch q.Op {
	case opOpen:
		err = h.open(q.Member, q.Count)
	case opOpenText:
		err = h.openText(q.Member)
	case opLead:
		err = h.lead(ctx)
	case opSnapshot:
		err = h.snapshot(ctx, q.Bytes)
	case opJoin:
		err = h.join(ctx, q.Member, q.Count)
	case opPropose:
		return h.propose(ctx, q)
	case opConnect:
		err = h.connect(ctx, q.Count, q.Bytes)
	case opRead:
		err = h.read(ctx, q.Bytes)
	case opListen:
		err = listen()
	case opFetch:
		err = inParallel(q.Count, func(int) error { return fetch(ctx, q.Bytes, new(counter)) })
	case opStream:
		return stream(ctx, q)
	default:
		err = fmt.Errorf("unknown request %q", q.Op)
	}
	return r, err
}

func inParallel(count int, call func(k int) error) error {
	errs := make([]error, count)
	var calls sync.WaitGroup
	for k := range count {
		calls.Go(func() { errs[k] = call(k) })
	}
	calls.Wait()
	return errors.Join(errs...)
}

// A counter counts the bytes that have arrived.
type counter struct{ atomic.Int64 }

func (c *counter) Write(b []byte) (int, error) {
	c.Add(int64(len(b)))
	return len(b), nil
}

// observe measures a running load, and the small requests of its neighbor.
func observe(ctx context.Context, q request, arrived *counter, small func() error) (reply, error) {
	var r reply
	if err := retry.Sleep(ctx, q.WarmUp); err != nil {
		return r, err
	}
	start, before := time.Now(), arrived.Load()
	for time.Since(start) < q.Duration {
		if asked := time.Now(); q.HasNeighbor {
			if err := small(); err != nil {
				return r, err
			}
			r.Times = append(r.Times, time.Since(asked))
		}
		if err := retry.Sleep(ctx, 50*ms); err != nil {
			return r, err
		}
	}
	r.BytesPerSecond = float64(arrived.Load()-before) / time.Since(start).Seconds()
	return r, nil
}
