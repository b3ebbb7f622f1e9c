package producttest

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func TestAskIsSentWhileTheCallbacksOfOtherCommandsRun(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const count, each = 300, 20 * time.Millisecond // longer than the timeout of Ask
		g := newChoreGroup(t, w, 1, func(*raftactor.Options) {}, doChore)
		client := raft.NewClient(g.system, g.sender.PID())
		defer client.Close()
		m, err := raftactor.Messages[chore, int]{}.Propose(0)
		must(t, err)
		slow := func(raft.Result, error) { time.Sleep(each) }
		for range count {
			must(t, client.ProposeAsync(t.Context(), m.Command, slow))
		}
		time.Sleep(10 * each)
		outcome := make(chan error, 1)
		newProbe(g.system).do(func(ctx actor.Context) {
			client.Ask(ctx, m.Command, func(_ raft.Result, err error) { outcome <- err })
		})
		must(t, <-outcome)
	})
}
