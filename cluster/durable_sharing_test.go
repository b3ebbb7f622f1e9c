package raftcluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
)

// deployAccounts replaces the code of the accounts.
func (e *estate) deployAccounts(kind *cluster.Kind) {
	e.deploy(release{[]string{"account"}, []*cluster.Kind{kind}}, e.machines...)
}

// expectDiscarded makes a call that must fail with a remedy.
func (e *estate) expectDiscarded(identity, script, remedy string) {
	e.Helper()
	_, err := e.running()[0].call(identity, script)
	if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), remedy) {
		e.Errorf("%s: got %v, want a discarded turn with %q", identity, err, remedy)
	}
}

// sharedAccesses orders the accesses of two grains to one account for the race detector, which
// ignores the order of fake time.
var sharedAccesses sync.Mutex

// receive is the code of an account whose state is a, which it clears when it stops.
func (a *account) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		Keep(ctx, a)
	case *actor.Stopping:
		time.Sleep(time.Second)
		sharedAccesses.Lock()
		defer sharedAccesses.Unlock()
		*a = account{}
	case *wrapperspb.StringValue:
		a.run(ctx, m.Value, func(string) { // the step "charge" clears the notes
			sharedAccesses.Lock()
			defer sharedAccesses.Unlock()
			a.Notes = nil
		})
		ctx.Respond(wrapperspb.String(fmt.Sprintf(`{"Balance":%d}`, a.Balance)))
	}
}

func sharedAccountKind() *cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromFunc(new(account).receive))
}

func TestASecondGrainCannotKeepTheSameVariable(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deployAccounts(sharedAccountKind())
		e.call("ann", "add 100")
		e.expectDiscarded("bob", "add 1", "actor.PropsFromProducer")
		time.Sleep(2 * time.Second)
		e.expectAccount("ann", 100)
	})
}

func TestATurnIsDiscardedIfASecondGrainHasUsedItsVariable(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deployAccounts(sharedAccountKind())
		e.call("ann", "add 100")
		var calls sync.WaitGroup
		calls.Go(func() { e.expectDiscarded("ann", "sleep 2s; charge; add 1", "the same variable") })
		time.Sleep(100 * time.Millisecond)
		e.expectDiscarded("bob", "", "the same variable")
		calls.Wait()
		e.expectAccount("ann", 100)
	})
}

func TestGrainsMayKeepOneVariableOneAfterTheOther(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deployAccounts(sharedAccountKind())
		e.call("ann", "add 100; stop")
		time.Sleep(time.Millisecond)
		e.call("bob", "add 1")
		time.Sleep(2 * time.Second) // a Stopping of ann would now have cleared the variable
		e.expectAccount("bob", 1)
		e.expectDiscarded("bob", "add 1; panic", "as asked")
		e.expectAccount("bob", 1)
	})
}

func TestAPoolMayReuseTheVariableOfAStoppingGrain(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		pool := make(chan *account, 1)
		pool <- new(account)
		e.deployAccounts(cluster.NewKind("account", actor.PropsFromProducer(func() actor.Actor {
			state := <-pool
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(*actor.Stopping); ok {
					pool <- state
				}
				state.receive(ctx)
			})
		})))
		for round := range 2 {
			for amount, identity := range []string{"ann", "bob", "cy"} {
				got := e.call(identity, fmt.Sprint("add ", amount+1, "; stop")).Balance
				if want := (round + 1) * (amount + 1); got != want {
					e.Errorf("%s: got %d, want %d", identity, got, want)
				}
			}
		}
	})
}

// A basket has each kind of reference.
type basket struct {
	Count   int
	Map     map[string]int
	Inner   struct{ Pointer *int }
	List    []int
	Tree    raftactor.Map[string, int]
	Message structpb.Struct
	Quotas  map[int]*int
	Limits  []*int
}

// basketKind returns accounts that copy the references of a new template into a new state. They
// call change for the text "change", and count each call.
func basketKind(change func(*basket)) *cluster.Kind {
	template := &basket{Map: map[string]int{}, List: make([]int, 2, 8)}
	template.Inner.Pointer, template.Message.Fields = new(1), map[string]*structpb.Value{}
	template.Tree.Set("tea", 1)
	template.Quotas, template.Limits = map[int]*int{}, []*int{new(1), new(2)}
	for k := range 40 {
		template.Quotas[k] = new(k)
	}
	start := func(ctx actor.Context, b *basket) {
		if Keep(ctx, b); b.Count == 0 {
			b.Map, b.Inner, b.List = template.Map, template.Inner, template.List
			b.Tree, b.Message.Fields = template.Tree, template.Message.Fields
			b.Quotas, b.Limits = maps.Clone(template.Quotas), slices.Clone(template.Limits)
		}
	}
	return kindWith("account", start, func(_ actor.Context, b *basket, text string) account {
		if b.Count++; text == "change" {
			change(b)
		}
		return account{Balance: b.Count}
	})
}

func TestGrainsCannotChangeAPartThatTheyShare(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for field, change := range map[string]func(*basket){
		"Map":     func(b *basket) { b.Map["tea"]++ },
		"Pointer": func(b *basket) { *b.Inner.Pointer++ },
		"List":    func(b *basket) { b.List[1]++ },
		"Tree":    func(b *basket) { b.Tree.Set("jam", 1) },
		"Fields":  func(b *basket) { b.Message.Fields["tea"] = structpb.NewBoolValue(true) },
		"Quotas":  func(b *basket) { *b.Quotas[33]++ },
		"Limits":  func(b *basket) { *b.Limits[1]++ },
	} {
		remedy := "the field " + field + " of the state refers to memory"
		t.Run(field+" while both are active", func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				e.deployAccounts(basketKind(change))
				e.call("ann", "")
				e.call("bob", "")
				e.expectDiscarded("ann", "change", remedy)
				e.expectDiscarded("bob", "", remedy)
				e.expectDiscarded("cy", "", remedy)
				e.expectAccount("bob", 2)
			})
		})
		t.Run(field+" before the second starts", func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				e.deployAccounts(basketKind(change))
				e.call("ann", "change")
				e.expectDiscarded("bob", "", remedy)
			})
		})
	}
}

func TestADiscardedChangeOfASharedPartReachesNoOtherGrain(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deployAccounts(basketKind(func(b *basket) { b.Map["tea"]++; panic("as asked") }))
		e.call("ann", "")
		e.call("bob", "")
		e.expectDiscarded("ann", "change", "as asked")
		e.expectDiscarded("bob", "", "its own copy")
	})
}

func TestGrainsMayShareConstantParts(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.deployAccounts(basketKind(func(b *basket) { b.Map = map[string]int{"tea": b.Count} }))
		for count, script := range []string{"", "change", "change"} {
			for _, identity := range []string{"ann", "bob"} {
				if got := e.call(identity, script).Balance; got != count+1 {
					e.Errorf("%s: got %d, want %d", identity, got, count+1)
				}
			}
		}
	})
}

func TestAPartMayPassThroughAPoolInTheMiddleOfATurn(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		pool := make(chan map[string]int, 1)
		pool <- map[string]int{}
		handle := func(_ actor.Context, items *map[string]int, text string) account {
			if text == "return" {
				clear(*items)
				pool <- *items
				*items = nil
				time.Sleep(time.Second)
				return account{}
			}
			if *items == nil {
				*items = <-pool
			}
			(*items)[text]++
			return account{Balance: len(*items)}
		}
		e.deployAccounts(kindWith("account", Keep, handle))
		e.call("ann", "tea")
		var calls sync.WaitGroup
		calls.Go(func() { e.call("ann", "return") })
		e.call("bob", "jam")
		calls.Wait()
		if got := e.call("bob", "bread").Balance; got != 2 {
			e.Errorf("got %d items, want 2", got)
		}
	})
}

func TestAnAppendToASharedArrayReachesNoOtherGrain(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		defaults := make([]string, 2, 8)
		handle := func(_ actor.Context, roles *[]string, text string) account {
			if *roles == nil {
				*roles = defaults
			}
			*roles = append(*roles, strings.Fields(text)...)
			return account{Notes: *roles}
		}
		e.deployAccounts(kindWith("account", Keep, handle))
		e.call("ann", "")
		e.call("bob", "")
		e.call("ann", "guest")
		e.call("bob", "admin root")
		e.expectDiscarded("ann", "", "its own copy")
		if got := e.call("ann", "").Notes; got[2] != "guest" {
			e.Errorf("got the roles %q, want guest", got)
		}
	})
}

// A profile gets sharedDefaults if it was stored without settings.
type profile struct {
	Calls    int
	Settings map[string]int
}

var sharedDefaults = map[string]int{}

func (p *profile) UnmarshalJSON(data []byte) error {
	type plain profile
	err := json.Unmarshal(data, (*plain)(p))
	if p.Settings == nil {
		p.Settings = sharedDefaults
	}
	return err
}

func TestGrainsCannotChangeDefaultsThatUnmarshalJSONHasShared(t *testing.T) {
	defer clear(sharedDefaults)
	simulateAlone(t, func(e *estate) {
		count := func(_ actor.Context, p *struct{ Calls int }, _ string) account {
			p.Calls++
			return account{}
		}
		e.deployAccounts(kindWith("account", Keep, count))
		e.call("ann", "")
		e.call("bob", "")
		change := func(_ actor.Context, p *profile, key string) account {
			if key != "" {
				p.Settings[key]++
			}
			return account{}
		}
		e.deployAccounts(kindWith("account", Keep, change))
		e.call("ann", "")
		e.call("bob", "")
		e.expectDiscarded("ann", "tea", "its own copy")
	})
}
