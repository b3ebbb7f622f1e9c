package raftcluster

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func accountsWithoutKeep(e *estate, beforeEach func(actor.Context, *account)) {
	e.deployAccounts(kindWith("account", func(actor.Context, *account) {},
		func(ctx actor.Context, a *account, script string) account {
			beforeEach(ctx, a)
			a.run(ctx, script, nil)
			return *a
		}))
}

func TestAGrainWithoutKeepAcknowledgesNothing(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		accountsWithoutKeep(e, func(actor.Context, *account) {})
		e.expectDiscarded("ann", "add 100", "with new(struct{}) if it has no state")
	})
}

func TestAGrainThatDeletesItselfNeedsNoKeep(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		accountsWithoutKeep(e, func(ctx actor.Context, _ *account) { Delete(ctx) })
		e.expectAccount("ann", 0)
	})
}

func TestAGrainMayCallKeepForItsFirstMessage(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		accountsWithoutKeep(e, Keep)
		e.call("ann", "add 100; stop")
		e.expectAccount("ann", 100)
	})
}

// A card has methods that forget isFrozen, and set a default limit.
type card struct {
	limit    int
	isFrozen bool
}

func (c card) MarshalJSON() ([]byte, error) { return json.Marshal(c.limit) }

func (c *card) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, &c.limit)
	if c.limit == 0 {
		c.limit = 10
	}
	return err
}

func TestATurnIsDiscardedIfItsStateWouldComeBackChanged(t *testing.T) {
	type game struct {
		White  int
		ToMove *int
	}
	type text = wrapperspb.StringValue
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for remedy, r := range map[string]release{
		"isFrozen comes back changed": releaseWith(func(c *card) { *c = card{1, true} }),
		"store an index or a key":     releaseWith(func(g *game) { g.ToMove = &g.White }),
		"UTF-8":                       releaseWith(func(s *text) { s.Value = "\xff" }),
		"comes back changed": releaseWith(func(m *map[time.Time]int) {
			*m = map[time.Time]int{
				noon.In(time.FixedZone("", 5400)): 1, noon.In(time.FixedZone("", 5400)): 2,
			}
		}),
	} {
		t.Run(remedy, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				e.deploy(r, e.machines...)
				e.call("ann", "")
				e.expectDiscarded("ann", "change", remedy)
			})
		})
	}
}

func TestCheckStateFindsAFieldThatIsAlwaysLost(t *testing.T) {
	type wrapper struct {
		*wrapperspb.Int64Value
		Wake chan int
	}
	if err := CheckState[wrapper](); err == nil || !strings.Contains(err.Error(), "Wake") {
		t.Errorf("got %v, want an error about Wake", err)
	}
}

func TestAZeroStateNeedsNoRoundTrip(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deploy(releaseWith(func(c *card) { c.limit = 5 - c.limit }), e.machines...)
		for _, want := range []int{5, 0} {
			if e.call("ann", "change"); storedState[card](e).limit != want {
				e.Errorf("got %v, want the limit %d", storedState[card](e), want)
			}
		}
	})
}

func TestANewGrainWithEmptyContainersNeedsNoRoundTrip(t *testing.T) {
	type wallet struct {
		Card  card
		Coins map[string]int
	}
	start := func(ctx actor.Context, w *wallet) {
		if Keep(ctx, w); w.Coins == nil {
			w.Coins = map[string]int{}
		}
	}
	raise := func(_ actor.Context, w *wallet, text string) account {
		w.Card.limit += len(text)
		return account{Balance: w.Card.limit}
	}
	simulateAlone(t, func(e *estate) {
		e.deployAccounts(kindWith("account", start, raise))
		e.expectAccount("ann", 0)
		if e.call("ann", "open"); storedState[wallet](e).Card.limit != 4 {
			e.Errorf("got %v, want the limit 4", storedState[wallet](e))
		}
	})
}

// A visitCount rises each time that it is decoded.
type visitCount struct{ count int }

func (v visitCount) MarshalJSON() ([]byte, error) { return json.Marshal(v.count) }

func (v *visitCount) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, &v.count)
	v.count++
	return err
}

func TestAStoredStateThatFailsACheckCanBeReadAndCorrected(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deploy(releaseWith(func(s *[]int) { *s = []int{7} }), e.machines...)
		e.call("ann", "fill")
		e.deployAccounts(kindWith("account", Keep,
			func(_ actor.Context, s *[]visitCount, text string) account {
				if text == "clear" {
					*s = nil
				}
				return account{Balance: len(*s)}
			}))
		e.expectAccount("ann", 1)
		e.call("ann", "clear")
		if got := storedState[[]int](e); got != nil {
			e.Errorf("got %v, want no state", got)
		}
	})
}

func TestAGrainDoesNotStartWithAMovedFieldAtZero(t *testing.T) {
	type wallet struct {
		Credit int `json:",omitempty"`
	}
	type before struct {
		wallet
		Wallet struct{}
	}
	simulateAlone(t, func(e *estate) {
		e.deploy(releaseWith(func(s *before) { s.Credit = 100 }), e.machines...)
		e.call("ann", "pay in")
		e.deploy(releaseWith(func(*struct{ Wallet wallet }) {}), e.machines...)
		e.expectDiscarded("ann", "", `declares "Credit"`)
	})
}
