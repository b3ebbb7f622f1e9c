package client

import (
	"context"
	"slices"
	"testing"

	"example.com/raftactor/actor/machine"
)

// withAndWithoutBursts runs a test with single requests, and with bursts.
func withAndWithoutBursts(t *testing.T, test func(*testing.T, *burstFixture)) {
	for name, from := range map[string]int{"single requests": 1000, "bursts": 0} {
		t.Run(name, func(t *testing.T) {
			f := newBurstFixture(t, nil)
			f.client.burstFrom = from
			test(t, f)
		})
	}
}

func TestAResultOfABurstWaitsForEarlierCommandsOnlyUntilItsContextEnds(t *testing.T) {
	withAndWithoutBursts(t, func(t *testing.T, f *burstFixture) {
		earlier := f.propose("earlier")[0]
		f.Run()
		f.client.commands.oldest.first.Answered.Store(true) // its reply is lost
		ctx, cancel := context.WithCancel(t.Context())
		later := f.Proposes(ctx, f.client, "later")
		f.Pass(2)
		f.ExpectCommands(f.leader, "opens", "earlier", "later")
		cancel()
		f.Pass(2)
		if earlier.Ended != 0 || later.Ended != 1 || later.Err != nil {
			t.Errorf("got %+v and %+v, want only the result of the later command", earlier, later)
		}
	})
}

// An endingContext is canceled just after the next call of Err, once isEnding is set.
type endingContext struct {
	context.Context
	cancel   func()
	isEnding bool
}

func (c *endingContext) Err() error {
	if c.isEnding {
		defer c.cancel()
	}
	return c.Context.Err()
}

func TestCallbacksKeepTheirOrderIfAContextEndsDuringTheSearch(t *testing.T) {
	withAndWithoutBursts(t, func(t *testing.T, f *burstFixture) {
		ctx := new(endingContext)
		ctx.Context, ctx.cancel = context.WithCancel(t.Context())
		var ended []string
		for _, command := range numbered(3) {
			done := func(machine.Result, error) { ended = append(ended, command) }
			if err := f.client.ProposeAsync(ctx, []byte(command), done); err != nil {
				t.Fatal(err)
			}
			f.Run() // the next command begins another burst
		}
		ctx.isEnding = true
		for len(ended) < 3 {
			f.Clock.Advance(clientTick)
			f.Run()
		}
		if !slices.Equal(ended, numbered(3)) {
			t.Errorf("got the callbacks %v, want them in the order of the commands", ended)
		}
	})
}
