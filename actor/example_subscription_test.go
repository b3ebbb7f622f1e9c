package raft_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A loop over the applied commands: first the earlier ones, then the new ones. Leaving the loop
// ends the subscription.
func ExampleClient_Applied() {
	system := newSystem()
	members := spawnThree(system)
	client := raft.NewClient(system, members...)
	defer client.Close()
	ctx := context.Background()
	for _, command := range []string{"one", "two", "three"} {
		if _, err := client.Propose(ctx, []byte(command)); err != nil {
			log.Fatal(err)
		}
	}

	for command, err := range client.Applied(ctx, 1) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(string(command.Data))
		if string(command.Data) == "three" {
			break
		}
	}
	stop(system, members)
	// Output:
	// one
	// two
	// three
}

// The log has only the newest commands. The error for an earlier index has the first one that is
// available. The machine has the earlier state.
func ExampleCompactedError() {
	system := newSystem()
	member, err := raft.Spawn(system.Root, raft.Config{
		Group:         "counter",
		ID:            1,
		Members:       []raft.Member{{ID: 1}},
		Store:         raft.NewMemoryStore(),
		Transport:     raft.NewMemoryTransport(),
		RetainEntries: -1, // a snapshot leaves nothing of the log
	}, func() raft.Machine { return &counter{} })
	if err != nil {
		log.Fatal(err)
	}
	client := raft.NewClient(system, member)
	defer client.Close()
	ctx := context.Background()
	propose := func(command string) {
		if _, err := client.Propose(ctx, []byte(command)); err != nil {
			log.Fatal(err)
		}
	}
	propose("one")
	if _, err := client.TakeSnapshot(ctx, member); err != nil {
		log.Fatal(err)
	}
	propose("two")

	from := raft.Index(1)
	for from != 0 {
		for command, err := range client.Applied(ctx, from) {
			if gap, ok := errors.AsType[*raft.CompactedError](err); ok {
				fmt.Println("a gap from", gap.Requested)
				from = gap.FirstAvailable
				break
			}
			if err != nil {
				log.Fatal(err)
			}
			fmt.Println(string(command.Data))
			from = 0
			break
		}
	}
	stop(system, []*actor.PID{member})
	// Output:
	// a gap from 1
	// two
}

// An actor follows the commands through a client, which continues at a different member when the
// first one stops.
func ExampleClient_Subscribe() {
	system := newSystem()
	members := spawnThree(system)
	client := raft.NewClient(system, members...)
	defer client.Close()
	seen := make(chan string, 2)
	follower := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			client.Subscribe(ctx, &raft.Subscribe{FromIndex: 1})
		case *raft.Applied:
			seen <- string(m.Command)
		case *raft.SubscriptionEnded:
			log.Print(m.Reason, ": ", m.Detail)
			ctx.Stop(ctx.Self())
		}
	}))

	propose := func(command string) {
		if _, err := client.Propose(context.Background(), []byte(command)); err != nil {
			log.Fatal(err)
		}
	}
	propose("one")
	fmt.Println(<-seen)
	stop(system, members[:1]) // two of three are enough
	propose("two")
	fmt.Println(<-seen)
	stop(system, append([]*actor.PID{follower}, members[1:]...))
	// Output:
	// one
	// two
}

// A subscriber that names a credit renews it itself. At most ten commands wait in its mailbox.
func ExampleGrantCredit() {
	system := newSystem()
	members := spawnThree(system)
	client := raft.NewClient(system, members...)
	defer client.Close()
	for i := range 100 {
		if _, err := client.Propose(context.Background(), fmt.Append(nil, i)); err != nil {
			log.Fatal(err)
		}
	}

	last := make(chan string, 1)
	follower := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Request(members[0], &raft.Subscribe{FromIndex: 1, Credit: 10})
		case *raft.Applied:
			if m.Number%5 == 0 {
				ctx.Request(members[0], &raft.GrantCredit{UpTo: m.Number + 10})
			}
			if m.Number == 100 {
				last <- string(m.Command)
			}
		}
	}))
	fmt.Println("the last is", <-last)
	stop(system, append([]*actor.PID{follower}, members...))
	// Output: the last is 99
}
