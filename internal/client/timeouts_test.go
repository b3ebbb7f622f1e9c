package client

import (
	"context"
	"testing"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
)

// A finished command stays in the list until its callback runs. The results behind it still show
// that the group advances.
func TestACommandKeepsItsGraceWhileCallbacksLagBehindResults(t *testing.T) {
	for _, each := range []time.Duration{progressTime / 5, 3 * progressTime / 2} {
		t.Run(each.String(), func(t *testing.T) { testGraceWithSlowCallbacks(t, each) })
	}
}

func testGraceWithSlowCallbacks(t *testing.T, callbackTime time.Duration) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, func(*request.Request) *request.Reply { return nil })
	client := clientOf(f, Config{NoSession: true}, 1)
	defer client.Close()
	answer := func(k int) {
		if k < len(s.Requests) {
			s.Requests[k].Answer(f.System, *actortest.Applied)
		}
	}
	first := f.Proposes(t.Context(), client, "shows progress")
	f.Settle()
	answer(0)
	const count = 12
	for k := 1; k <= count; k++ {
		if err := client.ProposeAsync(t.Context(), nil, func(machine.Result, error) {
			f.Clock.Advance(callbackTime)
			answer(k + 2)
		}); err != nil {
			t.Fatal(err)
		}
	}
	f.Settle()
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	last := &actortest.Promise{}
	done := func(_ machine.Result, err error) { last.Ended, last.Err = last.Ended+1, err }
	call := Call{Context: ctx, Done: done, HasDefaultTimeout: true}
	if err := client.startOrdered(call, longWait); err != nil {
		t.Fatal(err)
	}
	f.Settle()
	cancel() // the grace begins
	answer(1)
	answer(2)
	if f.End(last); first.Err != nil || last.Err != nil {
		t.Errorf("got %v and %v, although a result has arrived every %v", first.Err, last.Err,
			callbackTime)
	}
}
