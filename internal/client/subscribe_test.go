package client

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/raftpb"
)

func TestSubscribeRepeatsALostCommand(t *testing.T) {
	f := actortest.NewScattered(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Apply(1, "a", "b", "c")
	var isLost atomic.Bool
	f.Remoting.Fault = func(p *actortest.Parcel) int {
		if m, ok := p.Message().(*raftpb.Applied); ok && m.Number == 2 && !isLost.Swap(true) {
			return 0
		}
		return 1
	}
	c := clientOf(f, Config{}, 1)
	defer c.Close()
	var mu sync.Mutex
	var got []string
	pid := f.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		mu.Lock()
		defer mu.Unlock()
		switch m := ctx.Message().(type) {
		case *actor.Started:
			c.Subscribe(ctx, &raftpb.Subscribe{FromIndex: 1})
		case *raftpb.SubscriptionStarted:
			got = append(got, "started")
		case *raftpb.Applied:
			got = append(got, fmt.Sprintf("%d %s", m.Number, m.Command))
		}
	}))
	defer f.System.Root.Stop(pid)
	want := []string{"started", "1 a", "2 b", "3 c"}
	actortest.Await(t, "four messages", func() bool {
		f.Settle()
		mu.Lock()
		defer mu.Unlock()
		return len(got) >= len(want)
	})
	if !isLost.Load() || !slices.Equal(got, want) {
		t.Errorf("got %q (with a loss: %v), want %q", got, isLost.Load(), want)
	}
}

func TestSubscribeEndsWithTheReasonOfItsError(t *testing.T) {
	gap := &raftpb.CompactedError{Requested: 5, FirstAvailable: 9}
	tooLarge := reject.New(raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED, "large").Err()
	for name, c := range map[string]struct {
		err    error
		reason raftpb.SubscriptionEnded_Reason
		resume uint64
	}{
		"gap":         {gap, raftpb.SubscriptionEnded_SNAPSHOT, 9},
		"other group": {otherGroupError{}, raftpb.SubscriptionEnded_SNAPSHOT, 0},
		"too large":   {tooLarge, raftpb.SubscriptionEnded_TOO_LARGE, 5},
		"closed":      {ErrClosed, raftpb.SubscriptionEnded_STOPPED, 5},
	} {
		got := (&actorSubscription{source: &appliedStream{next: 5}}).ended(c.err)
		if got.Reason != c.reason || got.ResumeIndex != c.resume || got.Detail != c.err.Error() {
			t.Errorf("%s: got %v, want %v at %d", name, got, c.reason, c.resume)
		}
	}
}
