package codec

import (
	"math/big"
	"net/netip"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A Scope embeds its parent.
type Scope struct {
	*Scope
	Name string
}

// A Loop inherits nothing but itself.
type Loop struct{ *Loop }

func (*Loop) MarshalText() ([]byte, error) { return nil, nil }
func (*Loop) UnmarshalText([]byte) error   { return nil }

func TestCheck(t *testing.T) {
	for want, err := range map[string]error{
		"codec.Scope, which embeds itself": Check[Scope]("state"),
		"codec.Loop, which embeds itself":  Check[Loop]("state"),
		"[].n, which is not exported":      Check[table[int, struct{ n int }]]("state"),
		"is of kind interface":             Check[[]any]("command"),
		"use *big.Int in maps":             Check[map[int]big.Int]("state"),
	} {
		wantError(t, err, want)
	}
	for name, err := range map[string]error{
		"a wrapper":  Check[*wrapper]("command"),
		"messages":   Check[table[string, *wrapperspb.StringValue]]("state"),
		"marshalers": Check[map[phase][]secret]("state"),
		"a cache":    Check[catalog]("state"),
		"embedded":   Check[derived]("result"),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

type migrating struct{ Users Ledger }

func (*migrating) UnmarshalJSON([]byte) error { return nil }

func TestWarnings(t *testing.T) {
	type ordinary struct {
		At      time.Time
		Address netip.Addr
		Users   table[string, *big.Int]
		Total   *big.Int
		Orders  table[int, *struct{ Billing, Shipping *put }]
	}
	type indexed struct {
		ByID table[int, *put]
		Heap []*put
	}
	type handler struct {
		wrapperspb.StringValue
		Handle func()
	}
	for want, got := range map[string][]string{
		"[].Password can marshal but not": Warnings[map[int]struct{ Password secret }]("result"),
		"loses its field Handle":          Warnings[*handler]("state"),
		"ByID has pointers that other":    Warnings[indexed]("state"),
		"[] has pointers that other": Warnings[struct {
			ByOwner map[int]table[int, []*put]
			ByTag   map[int]table[int, []*put]
		}]("state"),
		"writes wait": Warnings[migrating]("state"),
	} {
		if len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want one with %q", got, want)
		}
	}
	if got := append(Warnings[ordinary]("state"), Warnings[wrapper]("state")...); got != nil {
		t.Errorf("got %q, want none", got)
	}
}
