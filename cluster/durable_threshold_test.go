package raftcluster

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

// threshold is the size at which the replicas of a process with a budget are in danger.
func threshold(budget int64) int64 {
	return max(budget*9/4+16<<20, ceiling(budget)+budget/4+8<<20)
}

// ceiling is a size that replicas may always reach with turns that add no data.
func ceiling(budget int64) int64 { return budget*3/2 + 16<<20 }

func TestAtTheThresholdOnlyTurnsThatNeedMemoryAreRefused(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateWith(t, 1, statesOnDisk, func(e *estate) {
		const stateBytes = 200_000
		e.limitMemory(e.machines[0], 4*budget)
		for _, identity := range []string{"ann", "bob", "cy"} {
			e.call(identity, fmt.Sprint("add 1000; grow ", stateBytes))
		}
		e.call("small", "add 1")
		caller := e.client()
		caller.meddle.Store(new(dropAcknowledgements))
		var err error
		for k := 0; err == nil && k < 200; k++ {
			_, err = caller.call("ann", "add 1")
		}
		if stored := storedBytes(e); !errors.Is(err, ErrDiscarded) ||
			!strings.Contains(err.Error(), "most of it is replies") ||
			stored > threshold(budget) || stored < ceiling(budget)-budget {
			e.Fatalf("got %v with %d bytes, want a refusal near the threshold", err, stored)
		}
		script := "delete; tell ann " + strings.Repeat("x", stateBytes)
		if _, err := caller.call("cy", script); !errors.Is(err, ErrDiscarded) {
			e.Errorf("a deletion with a large message: got %v, want %v", err, ErrDiscarded)
		}

		caller.meddle.Store(new(func(message any, deliver func(any)) {
			if call := requestIn(message).GetCall(); call != nil {
				call.IsRepeated = true
			}
			dropAcknowledgements(message, deliver)
		}))
		mustAccept := func(identity, script string) {
			if _, err := caller.call(identity, script); err != nil {
				e.Fatalf("%q at %s: %v", script, identity, err)
			}
		}
		mustAccept("small", "add 1")
		for storedBytes(e) < threshold(budget) {
			mustAccept("ann", "") // the outcome of a retry is stored
		}
		if _, err := caller.call("small", "add 1"); !errors.Is(err, ErrDiscarded) {
			e.Errorf("beyond the threshold: got %v, want %v", err, ErrDiscarded)
		}
		mustAccept("bob", "")
		mustAccept("bob", "delete")
		time.Sleep(patience + 5*time.Second)
		e.call("ann", "add 1")
	})
}

// The writes in flight exceed the threshold, but each replaces the one before it.
func TestBelowTheBudgetABurstOfCallsIsAccepted(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateWith(t, 3, onePartition, func(e *estate) {
		const draftBytes = 400_000
		for _, m := range e.machines {
			e.limitMemory(m, 4*budget)
		}
		e.onText("save", func(ctx actor.Context) {
			Remind(ctx, "publish", time.Hour, wrapperspb.String(strings.Repeat("x", draftBytes)))
			Tell(ctx, "account", "bob", wrapperspb.String("add 1"))
		})
		e.call("ann", "save")
		count := int(2 * threshold(budget) / draftBytes)
		e.callAtOnce(count, "ann", "save")
		e.awaitAccount("bob", count+1)
	})
}

func TestAtAFullBudgetABurstOfOverwritesIsAccepted(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulateWith(t, 3, onePartition, func(e *estate) {
		const stateBytes, replyBytes = 400_000, 2000
		for _, m := range e.machines {
			e.limitMemory(m, 4*budget)
		}
		var document string
		e.account.set(func(ctx actor.Context) bool {
			if cluster.GetClusterIdentity(ctx).Identity != "document" {
				return true
			}
			switch ctx.Message().(type) {
			case *actor.Started:
				Keep(ctx, &document)
			case *wrapperspb.StringValue:
				document = rand.Text() + strings.Repeat("x", stateBytes)
				ctx.Respond(wrapperspb.String("{}" + strings.Repeat(" ", replyBytes)))
			}
			return false
		})
		e.call("document", "edit")
		e.call("ann", fmt.Sprintf("tell bob grow %d; tell cy grow %[1]d", stateBytes))
		e.machines[0].node.awaitProblem(e.T, "so they cannot grow")
		e.callAtOnce(int(threshold(budget)/stateBytes), "document", "edit")
	})
}

// callAtOnce makes concurrent calls that succeed.
func (e *estate) callAtOnce(count int, identity, script string) {
	e.Helper()
	var calls sync.WaitGroup
	var failures atomic.Int64
	for range count {
		calls.Go(func() {
			if _, err := e.running()[0].call(identity, script); err != nil {
				failures.Add(1)
			}
		})
	}
	if calls.Wait(); failures.Load() > 0 {
		e.Fatalf("%d of %d calls have failed, want none", failures.Load(), count)
	}
}

// A state on disk may grow in a process whose memory is full, whichever process leads.
func TestEachReplicaIsJudgedByItsOwnOption(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, isFullOnDisk := range []bool{true, false} {
		o := onePartition
		o.StatesOnDisk = !isFullOnDisk
		simulateWith(t, 3, o, func(e *estate) {
			e.awaitHealth()
			e.call("ann", "grow 1000")
			for k := range 11 {
				e.call("bob", fmt.Sprint("after 1h ", k, " ", strings.Repeat("x", 100_000)))
			}
			full := e.besides(e.leaderOf("ann"))
			full.options.StatesOnDisk, full.options.Raft.Priority = isFullOnDisk, -1
			e.stop(full)
			full.memoryLimit = 4 * budget
			e.start(full)
			full.node.awaitProblem(e.T, "so they cannot grow")
			if _, err := e.running()[0].call("ann", "grow 1000"); (err == nil) != isFullOnDisk {
				e.Errorf("got %v; the full process has its states on disk: %t", err, isFullOnDisk)
			}
		})
	}
}

// The leader has no limit, and the turns take much less time than the pause between two reports.
func TestABurstOfDeletionsStopsAtTheThresholdOfAFollower(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const count, stateBytes = 300, 100_000
	o := onePartition
	o.StatesOnDisk = true
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		for k := range count {
			e.call("sender", fmt.Sprintf("tell %d grow %d", k, stateBytes))
		}
		small := e.besides(e.leaderOf("sender"))
		small.options.Raft.Priority = -1
		e.limitMemory(small, 4*budget)
		e.onText("archive", func(ctx actor.Context) {
			Tell(ctx, "account", "archive", wrapperspb.String(strings.Repeat("x", stateBytes)))
			Delete(ctx)
		})
		script := "tell archive sleep 5s"
		for k := range count {
			script += fmt.Sprintf("; tell %d archive", k)
		}
		e.call("sender", script)
		time.Sleep(4 * time.Second) // for two retries
		stored := small.node.provider.Status(e.Context()).StoredBytes
		if stored < ceiling(budget)/2 || stored > threshold(budget) {
			e.Errorf("got %d bytes, want about %d", stored, threshold(budget))
		}
		time.Sleep(2 * time.Minute)
		e.expectStoredBelow(budget)
	})
}
