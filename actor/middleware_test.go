package raft

import (
	"context"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/actortest"
)

// Proto.Actor puts every message of a context with sender middleware into an envelope.
func TestTheApplicationMayHaveMiddleware(t *testing.T) {
	sender := func(next actor.SenderFunc) actor.SenderFunc {
		return func(ctx actor.SenderContext, to *actor.PID, envelope *actor.MessageEnvelope) {
			envelope.SetHeader("trace", "1")
			next(ctx, to, envelope)
		}
	}
	receiver := func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) { next(ctx, envelope) }
	}
	// Tracing packages add middleware to all actors like this, and some to their children.
	toAll := func(more ...actor.PropsOption) actor.SpawnMiddleware {
		more = append(more, actor.WithSenderMiddleware(sender), actor.WithReceiverMiddleware(receiver))
		return func(next actor.SpawnFunc) actor.SpawnFunc {
			return func(
				system *actor.ActorSystem, id string, props *actor.Props, ctx actor.SpawnerContext,
			) (*actor.PID, error) {
				return next(system, id, props.Clone(more...), ctx)
			}
		}
	}
	withChildren := toAll(actor.WithSpawnMiddleware(toAll()))
	for name, add := range map[string]func(root *actor.RootContext){
		"of senders":             func(root *actor.RootContext) { root.WithSenderMiddleware(sender) },
		"of actors":              func(root *actor.RootContext) { root.WithSpawnMiddleware(toAll()) },
		"of actors and children": func(root *actor.RootContext) { root.WithSpawnMiddleware(withChildren) },
		"of all": func(root *actor.RootContext) {
			root.WithSenderMiddleware(sender).WithSpawnMiddleware(withChildren)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			system := actortest.QuietSystem()
			add(system.Root)
			useEverything(t, actortest.NewRealGroupIn(t, system, 3))
		})
	}
}

// useEverything has a group do all that a client can ask for.
func useEverything(t *testing.T, g *actortest.RealGroup) {
	ctx := actortest.Within(t, 20*time.Second)
	leader := g.Leader()
	follower := leader%3 + 1
	c := clientOfGroup(g, follower, leader)
	if _, err := c.Ready(ctx, g.PIDs[leader]); err != nil { // the founding is over
		t.Fatal(err)
	}
	for name, ask := range map[string]func() error{
		"Propose": func() error { _, err := c.Propose(ctx, []byte("x")); return err },
		"ProposeAsync": func() error {
			done := make(chan error, 1)
			err := c.ProposeAsync(ctx, []byte("x"), func(_ Result, err error) { done <- err })
			if err != nil {
				return err
			}
			return <-done
		},
		"Query":      func() error { _, err := c.Query(ctx, nil); return err },
		"QueryLocal": func() error { _, err := c.QueryLocal(ctx, nil, 1); return err },
		"Ready":      func() error { _, err := c.Ready(ctx, g.PIDs[follower]); return err },
		"Status":     func() error { _, err := c.Status(ctx, g.PIDs[follower]); return err },
		"Health":     func() error { return Health(ctx, g.System, g.PIDs[leader]) },
		"TakeSnapshot": func() error {
			_, err := c.TakeSnapshot(ctx, g.PIDs[follower])
			return err
		},
		"AddMember": func() error { return c.AddMember(ctx, 4, "") },
		"Applied": func() error {
			if _, err := c.Propose(ctx, []byte("x")); err != nil {
				return err
			}
			for _, err := range c.Applied(ctx, 1) {
				return err
			}
			return context.Cause(ctx)
		},
	} {
		if err := ask(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := c.TransferLeadership(ctx, follower); err != nil {
		t.Errorf("TransferLeadership: %v", err)
	}
	g.Stop(follower)
	if _, err := c.Propose(ctx, []byte("x")); err != nil {
		t.Errorf("Propose, when the member that the client knows has stopped: %v", err)
	}
}
