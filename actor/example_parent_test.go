package raft_test

import (
	"fmt"
	"log"
	"os"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

type parent struct {
	store  raft.Store
	member *actor.PID
	done   chan struct{}
}

func (p *parent) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		p.spawn(ctx)
	case *actor.Stopping, *actor.Restarting:
		p.member = nil // the Terminated that follows needs no successor
	case *actor.Terminated:
		if m.Who.Equal(p.member) {
			p.spawn(ctx)
		}
	case *raft.Proposed:
		fmt.Printf("count %s\n", m.Result)
		if string(m.Result) == "1" {
			ctx.Stop(p.member)
		} else {
			ctx.Stop(ctx.Self())
		}
	case *actor.Stopped:
		close(p.done)
	}
}

func (p *parent) spawn(ctx actor.Context) {
	member, err := raft.Spawn(ctx, raft.Config{
		Group: "counter", ID: 1, Members: []raft.Member{{ID: 1}},
		Store: p.store, Transport: raft.NewMemoryTransport(),
	}, func() raft.Machine { return &counter{} })
	if err != nil {
		log.Fatal(err)
	}
	p.member = member
	ctx.Request(member, &raft.Propose{})
}

// A parent stops its member after the first command, and spawns it again with the same store.
func ExampleSpawn_child() {
	dir, err := os.MkdirTemp("", "counter")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	store, err := persist.Open(dir, persist.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close() // after the member has stopped
	done := make(chan struct{})
	newSystem().Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
		return &parent{store: store, done: done}
	}))
	<-done
	// Output:
	// count 1
	// count 2
}
