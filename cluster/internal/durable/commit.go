package durable

import (
	"context"
	"errors"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
)

var errSuperseded = errors.New("another host has begun")

// commitBatches runs until the leadership ends, or a commit fails.
func (h *host) commitBatches(ctx context.Context) error {
	idle := time.NewTimer(0)
	defer idle.Stop()
	for {
		h.mu.Lock()
		pause := min(h.dispatch(), h.admitAll())
		h.pending.ExpireOutcomes(h.clock.lastReading()) // every later host refuses those calls
		b := h.pending.Next()
		h.mu.Unlock()
		if b != nil {
			if err := h.commit(ctx, b); err != nil {
				return err
			}
			continue
		}
		idle.Reset(pause)
		select {
		case <-h.pending.Woken():
		case <-idle.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (h *host) commit(ctx context.Context, b *store.Batch) error {
	sent := time.Now()
	result, err := h.send(ctx, b)
	if err != nil {
		return err
	}
	epoch, now := store.ParseResult(result)
	if epoch != h.epoch {
		return errSuperseded
	}
	h.mu.Lock()
	if now != 0 {
		h.clock.setAfter(now, sent)
	}
	h.pending.OnCommitted()
	h.wakeForWaiting()
	h.commitTime.add(time.Since(sent))
	h.mu.Unlock()
	b.Notify()
	return nil
}

// send passes a batch to the group, and returns the table's result.
func (h *host) send(ctx context.Context, b *store.Batch) ([]byte, error) {
	command := b.Command(h.epoch)
	if command == nil {
		result, err := h.client.Query(ctx, nil)
		return result.Data, err
	}
	result, err := h.leadership.Propose(ctx, command)
	return result.Data, err
}
