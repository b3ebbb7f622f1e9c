package dragonboat

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/statemachine"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
)

// forwardTimeout is that of a command on a follower. It is short, because a command that
// the library has forwarded to a dead leader ends only with its timeout.
const forwardTimeout = 500 * time.Millisecond

// A host is a NodeHost with a shard for each group.
type host struct {
	nodeHost *dragonboat.NodeHost
	number   uint64
}

func shardOf(group int) uint64 { return loadShard + uint64(group) }

func openHost(p contender.Plan) (contender.Host, error) {
	newCounter := func(uint64, uint64) statemachine.IStateMachine { return new(counter) }
	nodeHost, err := startNodeHost(p, p.Here[0], nil, newCounter)
	return &host{nodeHost, p.Here[0]}, err
}

func (h *host) Write(ctx context.Context, group int) error {
	timeout := forwardTimeout
	if leads, _, _ := h.Leads(ctx, group); leads { // Propose has the same errors
		timeout = requestTimeout
	}
	command, err := json.Marshal(tally.GroupCommand(group))
	if err != nil {
		return err
	}
	request, err := h.nodeHost.Propose(h.nodeHost.GetNoOPSession(shardOf(group)), command, timeout)
	if err != nil {
		return err
	}
	defer request.Release()
	return await(ctx, request)
}

func (h *host) Count(ctx context.Context, group int) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	answer, err := h.nodeHost.SyncRead(ctx, shardOf(group), nil)
	if err != nil {
		return 0, err
	}
	return answer.(uint64), nil
}

func (h *host) Leads(_ context.Context, group int) (bool, uint64, error) {
	leader, term, known, err := h.nodeHost.GetLeaderID(shardOf(group))
	return known && leader == h.number, term, err
}

// A counter is the state machine of a shard.
type counter uint64

func (c *counter) Update(entry statemachine.Entry) (statemachine.Result, error) {
	if _, _, err := tally.FormJSON.Decode(entry.Cmd); err != nil {
		return statemachine.Result{}, err
	}
	*c++
	return statemachine.Result{Value: uint64(*c)}, nil
}

func (c *counter) Lookup(any) (any, error) { return uint64(*c), nil }

func (c *counter) SaveSnapshot(
	to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{},
) error {
	_, err := fmt.Fprint(to, *c)
	return err
}

func (c *counter) RecoverFromSnapshot(
	from io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{},
) error {
	_, err := fmt.Fscan(from, c)
	return err
}

func (c *counter) Close() error { return nil }
