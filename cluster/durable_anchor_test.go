package raftcluster

import (
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A carelessAccount replaces the pointer to its state at the texts "reset" and "delete".
type carelessAccount struct {
	state *account
	// copiesState makes it use a copy of its state from the start.
	copiesState bool
}

func (a *carelessAccount) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.state = new(account)
		if Keep(ctx, a.state); a.copiesState {
			a.state = new(*a.state)
		}
	case *wrapperspb.StringValue:
		switch m.Value {
		case "reset":
			a.state = new(account)
		case "delete":
			a.state = &account{Balance: -1}
			Delete(ctx)
		default:
			a.state.run(ctx, m.Value, nil)
		}
		ctx.Respond(wrapperspb.String(fmt.Sprintf(`{"Balance":%d}`, a.state.Balance)))
	}
}

func carelessKind(copiesState bool) *cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromProducer(func() actor.Actor {
		return &carelessAccount{copiesState: copiesState}
	}))
}

func TestAGrainMayReplaceItsStateOnlyIfItDeletesItself(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deployAccounts(carelessKind(false))
		e.call("ann", "add 100")
		e.expectDiscarded("ann", "reset", "*p = T{}")
		e.expectAccount("ann", 100)
		e.call("ann", "delete")
		e.expectAccount("ann", 0)
	})
}

func TestAGrainThatUsesACopyOfItsStateCanStillReadIt(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.call("ann", "add 100")
		e.deployAccounts(carelessKind(true))
		e.expectAccount("ann", 100)
		e.expectDiscarded("ann", "add 1", "its changes would be lost")
		e.expectAccount("ann", 100)
	})
}
