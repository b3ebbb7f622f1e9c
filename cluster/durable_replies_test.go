package raftcluster

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// requestIn returns nil for a message that is no request to a partition.
func requestIn(message any) *wire.Request {
	request, _ := actor.UnwrapEnvelopeMessage(message).(*wire.Request)
	return request
}

func dropAcknowledgements(message any, deliver func(any)) {
	if requestIn(message).GetAcknowledgement() == nil {
		deliver(message)
	}
}

// expectStoredBelow waits for the acknowledgements, and checks the replicas of all processes.
func (e *estate) expectStoredBelow(bytes int64) {
	e.Helper()
	time.Sleep(time.Second)
	for _, n := range e.running() {
		if got := n.provider.Status(e.Context()).StoredBytes; got >= bytes {
			e.Errorf("the replicas take %d bytes, want less than %d", got, bytes)
		}
	}
}

// commitIndex returns the commit index of the only partition.
func (e *estate) commitIndex() uint64 {
	m := e.machines[0]
	member := m.System.NewLocalPID(raft.Name("test.durable.0-of-1", 1))
	client := raft.NewClient(m.System, member)
	defer client.Close()
	time.Sleep(time.Second)
	status, err := client.Status(e.Context(), member)
	if err != nil {
		e.Fatal(err)
	}
	return status.CommitIndex
}

func TestALargeReplyLeavesTheReplicasWhenItsCallerHasIt(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		e.call("ann", fmt.Sprint("grow ", largeStateBytes))
		for _, n := range append(e.running(), e.client()) {
			if _, err := n.call("ann", "add 1"); err != nil {
				e.Fatal(err)
			}
		}
		e.expectStoredBelow(2 * largeStateBytes)
	})
}

func TestALateAttemptOfAnAcknowledgedCallHasNoEffect(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		e.call("ann", fmt.Sprint("grow ", largeStateBytes))
		leader, caller := e.leaderOf("ann"), e.client()
		late := make(chan *actor.MessageEnvelope, 8)
		caller.meddle.Store(new(func(message any, deliver func(any)) {
			if requestIn(message).GetCall().GetDeadline() != 0 {
				late <- message.(*actor.MessageEnvelope)
			}
			deliver(message)
		}))
		if _, err := caller.call("ann", "add 1"); err != nil {
			e.Fatal(err)
		}
		e.expectStoredBelow(2 * largeStateBytes)
		attempt := <-late
		repeat := func() {
			for _, n := range e.running() {
				n.ActorSystem.Root.Send(n.ActorSystem.NewLocalPID("raftcluster-durable"), attempt)
			}
			e.expectAccount("ann", 1, strings.Repeat("x", largeStateBytes))
		}
		repeat()
		e.stop(leader)
		e.leaderOf("ann")
		repeat()
	})
}

// The retry of a read is stored, too.
func TestTheReplyToARetryIsAcknowledged(t *testing.T) {
	for script, balance := range map[string]int{"add 1": 1, "": 0} {
		simulateOnePartition(t, func(e *estate) {
			e.call("ann", fmt.Sprint("grow ", largeStateBytes))
			caller := e.client()
			var isLost atomic.Bool
			e.meddle(func(message any, deliver func(any)) {
				reply, _ := actor.UnwrapEnvelopeMessage(message).(*wire.Reply)
				if reply.GetOutcome() == nil || isLost.Swap(true) {
					deliver(message)
				}
			})
			if got, err := caller.call("ann", script); err != nil || got.Balance != balance {
				e.Errorf("got %d and %v, want %d", got.Balance, err, balance)
			}
			e.expectStoredBelow(2 * largeStateBytes)
		})
	}
}

func TestAcknowledgementsShareTheCommandsOfLaterCalls(t *testing.T) {
	const calls = 20
	for name, c := range map[string]struct {
		stateBytes                 int
		script                     string
		commands, acknowledgements uint64
	}{
		"small replies": {900, "add 1", calls, 0},
		"large reads":   {largeStateBytes, "", 0, 0},
		"large replies": {largeStateBytes, "add 1", calls + 1, calls},
	} {
		t.Run(name, func(t *testing.T) {
			simulateOnePartition(t, func(e *estate) {
				e.call("ann", fmt.Sprint("grow ", c.stateBytes))
				caller, before := e.client(), e.commitIndex()
				var sent atomic.Uint64
				caller.meddle.Store(new(func(message any, deliver func(any)) {
					if requestIn(message).GetAcknowledgement() != nil {
						sent.Add(1)
					}
					deliver(message)
				}))
				for range calls {
					if _, err := caller.call("ann", c.script); err != nil {
						e.Fatal(err)
					}
				}
				commands := e.commitIndex() - before
				if commands != c.commands || sent.Load() != c.acknowledgements {
					e.Errorf("got %d commands and %d acknowledgements, want %d and %d",
						commands, sent.Load(), c.commands, c.acknowledgements)
				}
			})
		})
	}
}

func TestRepliesWithoutAnAcknowledgementFillTheBudgetUntilTheirDeadline(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.limitMemory(e.machines[0], 4<<20)
		caller := e.client()
		caller.meddle.Store(new(dropAcknowledgements))
		e.call("ann", "add 1; grow 200000")
		for range 5 {
			if _, err := caller.call("ann", "add 1"); err != nil { // each reply has the state
				e.Fatal(err)
			}
		}
		_, err := caller.call("bob", "add 1")
		if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), "replies") {
			e.Errorf("got %v, want a refusal that blames the replies", err)
		}
		time.Sleep(patience + 5*time.Second)
		e.call("bob", "add 1")
	})
}

// The manual's recipe for erasing data relies on this, because it begins with a rolling restart.
func TestANewLeaderRemovesTheExpiredRepliesOfAnIdlePartition(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		e.call("ann", fmt.Sprint("grow ", largeStateBytes))
		leader, caller := e.leaderOf("ann"), e.client()
		caller.meddle.Store(new(dropAcknowledgements))
		if _, err := caller.call("ann", "add 1", cluster.WithTimeout(5*time.Second)); err != nil {
			e.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		e.stop(leader)
		e.expectStoredBelow(2 * largeStateBytes)
	})
}
