package ours

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/internal/platform/retry"
)

// replica is one member of the first group, and of the idle ones; or only a client.
type replica struct {
	home    *home
	number  raft.ID
	pids    []*actor.PID // one per group
	client  *raft.Client
	machine *Machine
}

func (r *replica) Lead(ctx context.Context) error {
	status := func(ctx context.Context) (*raft.Status, error) {
		return r.client.Status(ctx, r.pids[0])
	}
	return transferHere(ctx, status, func(ctx context.Context) error {
		return r.client.TransferLeadership(ctx, r.number)
	})
}

// transferHere repeats a transfer of the leadership until the status is that of a leader.
func transferHere(
	ctx context.Context, status func(context.Context) (*raft.Status, error),
	transfer func(context.Context) error,
) error {
	for ctx.Err() == nil {
		if s, err := status(ctx); err == nil && s.Role == raft.Status_LEADER {
			return nil
		}
		try, cancel := context.WithTimeout(ctx, 2*time.Second)
		err := transfer(try)
		cancel()
		if err != nil {
			retry.Sleep(ctx, 10*time.Millisecond)
		}
	}
	return fmt.Errorf("the replica does not lead: %w", ctx.Err())
}

func (r *replica) Propose(ctx context.Context, command []byte) error {
	_, err := r.client.Propose(ctx, command)
	return err
}

func (r *replica) Write(ctx context.Context, command []byte) (uint64, error) {
	result, err := r.client.Propose(ctx, command)
	return uint64(result.Term), err
}

func (r *replica) Read(ctx context.Context) error {
	_, err := r.client.Query(ctx, nil)
	return err
}

func (r *replica) Tally() tally.Tally { return r.machine.Tally() }

func (r *replica) Stop() error {
	var faults []error
	if r.client != nil {
		r.client.Close()
	}
	for _, pid := range r.pids {
		faults = append(faults, r.home.system.Root.StopFuture(pid).Wait())
	}
	return errors.Join(append(faults, r.home.leave())...)
}
