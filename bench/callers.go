package main

import (
	"context"
	"errors"

	"example.com/raftactor"
)

// These contenders have the commands of raftactor-json, and take them elsewhere than at the leader.
// hashicorp/raft forwards no commands, and no other library has a client.
var (
	openFollower = follower(ownName, openJSON.start)
	etcdFollower = follower(etcd.name, etcdVariant{form: formJSON, forwards: true}.start)

	etcdAsyncFollower = follower(etcdAsync.name,
		etcdVariant{isAsync: true, form: formJSON, forwards: true}.start)
	dragonboatFollower = follower("dragonboat-tan", dragonboatJSON.start)

	openClient = contender{
		name: ownName + "-client", kinds: []kind{inProcesses}, isVariant: true,
		form: formJSON, entry: atClient, start: startWithClient,
	}
)

func follower(library string, start func(plan) ([]replica, error)) contender {
	return contender{
		name: library + "-follower", kinds: []kind{inProcesses}, isVariant: true,
		form: formJSON, entry: atFollower, start: start,
	}
}

// A clientReplica is a member whose load goes to a client of raftactor.Connect in its process.
type clientReplica struct {
	replica
	client *raftactor.Value[tally, jsonCommand, uint64]
}

func startWithClient(p plan) ([]replica, error) {
	replicas, err := openJSON.start(p)
	if err != nil || p.here[0] != 1 {
		return replicas, err
	}
	options := raftactor.Options{Insecure: true, Logger: newOurLogger(p)}
	client, err := raftactor.Connect(newSystem(), ourGroup(0), p.members[1].address, options,
		applyJSON)
	if err != nil {
		return nil, errors.Join(err, replicas[0].stop())
	}
	return []replica{clientReplica{replicas[0], client}}, nil
}

func (r clientReplica) propose(ctx context.Context, command []byte) error {
	_, err := r.client.Propose(ctx, newJSONCommand(command))
	return err
}

func (r clientReplica) stop() error {
	return errors.Join(r.client.Close(context.Background()), r.replica.stop())
}
