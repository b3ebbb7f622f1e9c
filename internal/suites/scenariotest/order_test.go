package scenariotest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// pipelineLength is the number of commands of one sender.
const pipelineLength = 8

// startPipelines has several senders use each value of one group, while a fault or an operation
// begins. No sender waits for a result, and the ledger checks that the commands of each are applied
// in the order of its calls.
func (s *scenario) startPipelines() {
	for _, r := range replicasOf(s.groups[rand.N(len(s.groups))], s.all) {
		s.episode.callers.Go(r.submitInOrder)
		s.episode.callers.Go(r.askInOrder)
	}
}

// pipeline calls send for each command of a new sender. send calls isSent when the value has the
// command, and returns its result. Some commands are refused, and some contexts end early.
func (r *replica) pipeline(
	method string, timeouts []time.Duration,
	send func(ctx context.Context, c command, isSent func()) (digest, error),
) {
	sender, spread := int(r.group.clock.Add(1)), time.Millisecond<<rand.N(10)
	var calls, sending sync.WaitGroup
	for range pipelineLength {
		c := command{Value: int(r.group.clock.Add(1)), Sender: sender}
		c.IsInvalid = !r.program.scenario.isCalm && rand.N(8) == 0
		sending.Add(1)
		calls.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), timeouts[rand.N(len(timeouts))])
			defer cancel()
			_ = r.record(ctx, method, c.Value, func() (digest, error) {
				return send(ctx, c, sending.Done)
			})
		})
		sending.Wait()
		if rand.N(2) == 0 {
			time.Sleep(rand.N(spread))
		}
	}
	calls.Wait()
}

func (r *replica) submitInOrder() {
	r.pipeline("Submit", timeouts, func(ctx context.Context, c command, isSent func()) (digest, error) {
		p := r.Submit(ctx, c)
		isSent()
		return digestOf(p.Result())
	})
}

// askInOrder also checks the order of the callbacks.
func (r *replica) askInOrder() {
	root := r.run.system.Root
	sender := root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if turn, ok := ctx.Message().(func(actor.Context)); ok {
			turn(ctx)
		}
	}))
	defer root.Stop(sender)
	answered := 0 // owned by the actor
	ask := func(ctx context.Context, c command, isSent func()) (digest, error) {
		outcome := make(chan func() (digest, error), 1)
		root.Send(sender, func(turn actor.Context) {
			r.Ask(turn, c, func(result receipt, err error) {
				if c.Value < answered {
					r.program.scenario.report("order: %v calls back for %d after %d", r, c.Value, answered)
				}
				answered = c.Value
				outcome <- func() (digest, error) { return result.digest, err }
			})
		})
		isSent()
		select {
		case result := <-outcome:
			return result()
		case <-ctx.Done():
			return digest{}, fmt.Errorf("%w: %w", raft.ErrUnknown, ctx.Err())
		}
	}
	r.pipeline("Ask", []time.Duration{3 * time.Second}, ask)
}
