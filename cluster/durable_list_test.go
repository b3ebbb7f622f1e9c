package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// open gives so many accounts the balance of their number, and stops them.
func (e *estate) open(count int) (balances map[string]int) {
	balances = map[string]int{}
	var script strings.Builder
	for k := 1; k <= count; k++ {
		balances[fmt.Sprint(k)] = k
		fmt.Fprintf(&script, "tell %d add %[1]d, stop;", k)
	}
	e.call("teller", script.String())
	time.Sleep(time.Second)
	return balances
}

func TestAClientListsAllGrainsThroughAFailoverAndStartsNone(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		want := e.open(2500)
		long := strings.Repeat("ü", 500)
		for _, identity := range []string{"", "large", "larger", long} {
			e.call(identity, "add 1; grow 200000; after 1h r add 1")
			want[identity] = 1
		}
		e.call("reminded", "after 1h a add 1; after 1h b add 1")
		want["reminded"] = 0
		var starts atomic.Int64
		e.onStart(func(actor.Context) { starts.Add(1) })
		got := map[string]int{}
		for g, err := range Grains[account](e.Context(), e.client().provider, "account") {
			if _, isKnown := got[g.Identity]; err != nil || isKnown {
				e.Fatalf("got %q and %v", g.Identity, err)
			}
			if got[g.Identity] = g.State.Balance; len(got) == 100 {
				e.crash(e.machines[0])
			}
		}
		if !maps.Equal(got, want) || starts.Load() != 0 {
			e.Errorf("got %d grains and %d starts, want %d grains", len(got), starts.Load(),
				len(want))
		}
	})
}

func TestTheLoopOverAListMayDeleteItsGrains(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		count := len(e.open(2100))
		for g, err := range Grains[account](e.Context(), e.running()[0].provider, "account") {
			if err != nil {
				e.Fatal(err)
			}
			e.call(g.Identity, "delete")
			count--
		}
		if left := e.partitions()[0].Grains; count != 0 || left != 0 {
			e.Errorf("%d grains were not listed, and %d are left", count, left)
		}
	})
}

func TestAListHasNoStateThatMayBeLost(t *testing.T) {
	simulateOnePartition(t, func(e *estate) {
		leader := e.leaderOf("ann")
		leader.Silence()
		go func() { _, _ = leader.node.call("ann", "add 1") }()
		time.Sleep(10 * time.Millisecond)
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		if got := errorsOf[account](ctx, leader.node, "account"); len(got) != 1 ||
			!errors.Is(got[0], context.DeadlineExceeded) {
			e.Errorf("got %v, want a timeout", got)
		}
	})
}

func errorsOf[S any](ctx context.Context, n *node, kind string) (all []error) {
	for _, err := range Grains[S](ctx, n.provider, kind) {
		all = append(all, err)
	}
	return all
}

func TestTheErrorsOfAListNameTheirCause(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.call("ann", "note a")
		e.call("bob", "add 1")
		ctx, n := e.Context(), e.running()[0]
		for want, got := range map[string][]error{
			`grain "ann" of kind "account".*Notes.* <nil>`: errorsOf[struct{ Balance int }](ctx, n,
				"account"),
			`kind "acount": no member has this kind`: errorsOf[account](ctx, n, "acount"),
			"invalid UTF-8":                          errorsOf[account](ctx, n, "\xff"),
			"is of kind chan":                        errorsOf[chan int](ctx, n, "account"),
		} {
			if !regexp.MustCompile(want).MatchString(fmt.Sprint(got)) {
				e.Errorf("got %v, want %q", got, want)
			}
		}
		e.stop(e.machines...)
		if got := errorsOf[account](ctx, n, "account"); len(got) != 1 ||
			!errors.Is(got[0], errClosed) {
			e.Errorf("got %v, want %v", got, errClosed)
		}
	})
}

// With this, a program finds the idle grains that would not start.
func TestTheListNamesAFieldThatMayHaveMoved(t *testing.T) {
	type address struct{ City, Zip string }
	type customer struct{ Address address }
	_, err := decodeGrain[customer]("customer", "a", []byte(`{"Note":"x","Address":{"City":"y"}}`))
	if err == nil || !strings.Contains(err.Error(), "Note") {
		t.Errorf("got %v, want an error that names the field Note", err)
	}
}
