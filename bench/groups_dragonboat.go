package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/statemachine"
)

// dragonboatForwardTimeout is that of a command on a follower. It is short, because a command that
// the library has forwarded to a dead leader ends only with its timeout.
const dragonboatForwardTimeout = 500 * time.Millisecond

// A dragonboatHost is a NodeHost with a shard for each group.
type dragonboatHost struct {
	nodeHost *dragonboat.NodeHost
	number   uint64
}

func shardOf(group int) uint64 { return dragonboatShard + uint64(group) }

func openDragonboatHost(p plan) (host, error) {
	newCounter := func(uint64, uint64) statemachine.IStateMachine { return new(dragonboatCounter) }
	nodeHost, err := startNodeHost(p, p.here[0], nil, newCounter)
	return &dragonboatHost{nodeHost, p.here[0]}, err
}

func (h *dragonboatHost) write(ctx context.Context, group int) error {
	timeout := dragonboatForwardTimeout
	if leads, _, _ := h.leads(ctx, group); leads { // Propose has the same errors
		timeout = dragonboatTimeout
	}
	command, err := json.Marshal(groupCommand(group))
	if err != nil {
		return err
	}
	request, err := h.nodeHost.Propose(h.nodeHost.GetNoOPSession(shardOf(group)), command, timeout)
	if err != nil {
		return err
	}
	defer request.Release()
	return dragonboatWait(ctx, request)
}

func (h *dragonboatHost) count(ctx context.Context, group int) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, dragonboatTimeout)
	defer cancel()
	answer, err := h.nodeHost.SyncRead(ctx, shardOf(group), nil)
	if err != nil {
		return 0, err
	}
	return answer.(uint64), nil
}

func (h *dragonboatHost) leads(_ context.Context, group int) (bool, uint64, error) {
	leader, term, known, err := h.nodeHost.GetLeaderID(shardOf(group))
	return known && leader == h.number, term, err
}

// A dragonboatCounter is the state machine of a shard.
type dragonboatCounter uint64

func (c *dragonboatCounter) Update(entry statemachine.Entry) (statemachine.Result, error) {
	if _, _, err := formJSON.decode(entry.Cmd); err != nil {
		return statemachine.Result{}, err
	}
	*c++
	return statemachine.Result{Value: uint64(*c)}, nil
}

func (c *dragonboatCounter) Lookup(any) (any, error) { return uint64(*c), nil }

func (c *dragonboatCounter) SaveSnapshot(
	to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{},
) error {
	_, err := fmt.Fprint(to, *c)
	return err
}

func (c *dragonboatCounter) RecoverFromSnapshot(
	from io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{},
) error {
	_, err := fmt.Fscan(from, c)
	return err
}

func (c *dragonboatCounter) Close() error { return nil }
