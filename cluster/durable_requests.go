package raftcluster

import (
	"context"
	"errors"
	"fmt"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/durable"
	"example.com/raftactor/cluster/internal/routing"
)

// errNoPID is the result of Cluster.Get for a durable grain.
var errNoPID = errors.New("a durable grain has no PID to offer: use Cluster.Request")

// beginDurable sends the request to the partition of a durable grain, instead of to the owner of a
// shard.
func (r *request) beginDurable() (err error) {
	if routing.WantsPID(r.message) {
		return r.fail(ErrNotDelivered, errNoPID)
	}
	r.stopTimeout()
	r.call, err = r.provider.durable.Begin(r.parent, r.from, r.kind, r.identity, r.message,
		r.deadline-clock.Now())
	if err != nil {
		return r.fail(ErrNotDelivered, err)
	}
	return nil
}

func (r *request) awaitDurable() (any, error) {
	response, err := r.call.Await(r.provider.running)
	switch {
	case err == nil:
		return response, nil
	case errors.Is(err, durable.ErrOrdinary):
		if r.keepsHeaders && r.headers == nil {
			r.headers = r.call.Header()
		}
		r.call, r.timeout = nil, nil
		return r.do()
	case errors.Is(err, ErrDiscarded):
		return nil, fmt.Errorf("raftcluster: grain %q of kind %q: %w", r.identity, r.kind, err)
	case errors.Is(err, context.Canceled):
		err = fmt.Errorf("%w: %w", errClosed, err)
	}
	if errors.Is(err, durable.ErrInDoubt) {
		return nil, r.fail(ErrUnknown, err)
	}
	return nil, r.fail(ErrNotDelivered, err)
}

// DropMessage removes a message or a reminder that fails in its durable grain. id is the ID of a
// [FailedMessage]. The error matches [ErrDiscarded] if the message is already gone, or if its grain
// is working on it. A periodic reminder ends for good: see [Provider.SkipTick].
func (p *Provider) DropMessage(ctx context.Context, id string) error {
	err := errUnconfigured
	if p.cluster != nil {
		err = p.durable.Drop(ctx, id)
	}
	if err != nil {
		return fmt.Errorf("raftcluster: dropping the message %q: %w", id, err)
	}
	return nil
}

// SkipTick is like [Provider.DropMessage], but a periodic reminder loses only its failing tick, and
// continues with its next tick.
func (p *Provider) SkipTick(ctx context.Context, id string) error {
	err := errUnconfigured
	if p.cluster != nil {
		err = p.durable.Skip(ctx, id)
	}
	if err != nil {
		return fmt.Errorf("raftcluster: skipping the tick %q: %w", id, err)
	}
	return nil
}
