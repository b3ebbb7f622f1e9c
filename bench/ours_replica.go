package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// ourReplica is one member of the first group, and of the idle ones; or only a client.
type ourReplica struct {
	home    *home
	number  raft.ID
	pids    []*actor.PID // one per group
	client  *raft.Client
	machine *ourMachine
}

// lead has leadership transferred until it is here.
func (r *ourReplica) lead(ctx context.Context) error {
	for ctx.Err() == nil {
		status, err := r.client.Status(ctx, r.pids[0])
		if err == nil && status.Role == raft.Status_LEADER {
			return nil
		}
		try, cancel := context.WithTimeout(ctx, 2*time.Second)
		err = r.client.TransferLeadership(try, r.number)
		cancel()
		if err != nil {
			pause(ctx, 10*time.Millisecond)
		}
	}
	return fmt.Errorf("replica %d does not lead: %w", r.number, ctx.Err())
}

func (r *ourReplica) propose(ctx context.Context, command []byte) error {
	_, err := r.client.Propose(ctx, command)
	return err
}

func (r *ourReplica) write(ctx context.Context, command []byte) (uint64, error) {
	result, err := r.client.Propose(ctx, command)
	return uint64(result.Term), err
}

func (r *ourReplica) read(ctx context.Context) error {
	_, err := r.client.Query(ctx, nil)
	return err
}

func (r *ourReplica) tally() tally { return r.machine.look() }

func (r *ourReplica) stop() error {
	var faults []error
	if r.client != nil {
		r.client.Close()
	}
	for _, pid := range r.pids {
		faults = append(faults, r.home.system.Root.StopFuture(pid).Wait())
	}
	return errors.Join(append(faults, r.home.leave())...)
}
