package durable

import (
	"context"
	"errors"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
)

var errSuperseded = errors.New("another host has begun")

// commitBatches is the leader's main loop. It dispatches due letters and commits batches, until the
// leadership ends or a commit fails.
func (pl *partitionLeader) commitBatches(ctx context.Context) error {
	idle := time.NewTimer(0)
	defer idle.Stop()
	began := pl.clock.lastReading()
	for {
		pl.mu.Lock()
		// Force a write, so that a restart erases the old responses of an idle partition.
		if pl.pending.HasExpiredOutcomes(began) {
			pl.stamp()
		}
		pause := min(pl.dispatch(), pl.admitAll(), pl.dropResponses())
		pl.pending.ExpireOutcomes(pl.clock.lastReading()) // no later leader runs those calls
		b := pl.pending.Next()
		pl.publishUncommitted()
		pl.mu.Unlock()
		if b != nil {
			if err := pl.commit(ctx, b); err != nil {
				return err
			}
			continue
		}
		idle.Reset(pause)
		select {
		case <-pl.pending.Woken():
		case <-idle.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (pl *partitionLeader) commit(ctx context.Context, b *store.Batch) error {
	sent := time.Now()
	result, err := pl.send(ctx, b)
	if err != nil {
		return err
	}
	epoch, now := store.ParseResult(result)
	if epoch != pl.epoch {
		return errSuperseded
	}
	pl.mu.Lock()
	if now != 0 {
		pl.clock.setAfter(now, sent)
	}
	pl.pending.OnCommitted()
	pl.wakeForWaiting()
	pl.commitTime.add(time.Since(sent))
	pl.mu.Unlock()
	b.Notify()
	return nil
}

// send proposes a batch, or queries the epoch if the batch has no writes. It returns the table's
// result.
func (pl *partitionLeader) send(ctx context.Context, b *store.Batch) ([]byte, error) {
	command := b.Command(pl.epoch)
	if command == nil {
		result, err := pl.client.Query(ctx, nil)
		return result.Data, err
	}
	result, err := pl.leadership.Propose(ctx, command)
	return result.Data, err
}
