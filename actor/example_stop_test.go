package raft_test

import (
	"context"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// stopGracefully stops a member of Spawn when it has answered its requests. The actors that send to
// this member must have stopped doing so. Those at other members can go on.
func stopGracefully(ctx context.Context, system *actor.ActorSystem, member *actor.PID) error {
	defer func() { _ = system.Root.StopFuture(member).Wait() }()
	client := raft.NewClient(system, member)
	defer client.Close()
	for ; ; time.Sleep(time.Millisecond) {
		status, err := client.Status(ctx, member)
		if err != nil {
			return err
		}
		k := slices.IndexFunc(status.Members, func(m *raft.MemberInfo) bool {
			return m.Voter && m.Id != status.Id && m.Contact == raft.MemberInfo_REACHABLE
		})
		if status.Role == raft.Status_LEADER && k >= 0 {
			// A leader would get further commands from its followers.
			if err := client.TransferLeadership(ctx, raft.ID(status.Members[k].Id)); err != nil {
				return err
			}
		} else if status.Queues.Requests+status.Queues.Pending == 0 {
			return nil
		}
	}
}

// Stopping a raft actor is immediate, so its commands in flight get an unknown outcome. To avoid
// that, transfer its leadership, and wait until it has no pending requests.
func ExampleSpawn_gracefulStop() {
	system := newSystem()
	members := spawnThree(system)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client := raft.NewClient(system, members...)
	defer client.Close()
	if err := client.TransferLeadership(ctx, 1); err != nil {
		log.Fatal(err)
	}

	var results []func() (any, error)
	for _, member := range slices.Repeat(members, 100) {
		request := &raft.Propose{Command: []byte("increment")}
		results = append(results, system.Root.RequestFuture(member, request, time.Minute).Result)
	}
	fmt.Println(stopGracefully(ctx, system, members[0]))

	applied := 0
	for _, result := range results {
		reply, _ := result()
		if _, ok := reply.(*raft.Proposed); ok {
			applied++
		}
	}
	fmt.Println(applied, "commands are applied")
	stop(system, members[1:])
	// Output:
	// <nil>
	// 300 commands are applied
}
