package ours

import (
	"context"
	"errors"

	"example.com/raftactor"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// These contenders have the commands of raftactor-json, and differ from it in their callers.
var (
	// Follower proposes at a member that does not lead.
	Follower = contender.Follower(Name, JSON.Start)
	// Deadline gives each call a timeout.
	Deadline = contender.WithDeadlines(Name, JSON.Start)
	// Connected proposes at a client of raftactor.Connect. No other library has a client.
	Connected = contender.Contender{
		Name: Name + "-client", Kinds: []workload.Kind{workload.InProcesses}, IsVariant: true,
		Form: tally.FormJSON, Entry: contender.AtClient, Start: startWithClient,
	}
)

// A clientReplica is a member whose load goes to a client of raftactor.Connect in its process.
type clientReplica struct {
	contender.Replica
	client *raftactor.Value[tally.Tally, tally.JSONCommand, uint64]
}

func startWithClient(p contender.Plan) ([]contender.Replica, error) {
	replicas, err := JSON.Start(p)
	if err != nil || p.Here[0] != 1 {
		return replicas, err
	}
	options := raftactor.Options{Insecure: true, Logger: newLogger(p)}
	client, err := raftactor.Connect(NewSystem(), groupName(0), p.Members[1].Address, options,
		applyJSON)
	if err != nil {
		return nil, errors.Join(err, replicas[0].Stop())
	}
	return []contender.Replica{clientReplica{replicas[0], client}}, nil
}

func (r clientReplica) Propose(ctx context.Context, command []byte) error {
	_, err := r.client.Propose(ctx, tally.NewJSONCommand(command))
	return err
}

func (r clientReplica) Stop() error {
	return errors.Join(r.client.Close(context.Background()), r.Replica.Stop())
}
