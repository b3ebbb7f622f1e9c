package codec

import (
	"encoding/json"
	"errors"
	"math/big"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/value/codec/schema"
)

// A Scope embeds its parent.
type Scope struct {
	*Scope
	Name string
}

// A Loop inherits nothing but itself.
type Loop struct {
	*Loop
	*netip.Addr
}

// A stamped inherits the methods of a time, and a signed declares its own.
type (
	stamped[T any] struct {
		time.Time
		By T
	}
	signed[T any] stamped[T]
)

func (signed[T]) MarshalJSON() ([]byte, error) { return nil, nil }
func (*signed[T]) UnmarshalJSON([]byte) error  { return nil }

// A parsed can only be decoded.
type parsed struct{ n int }

func (p *parsed) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &p.n) }

func TestEachRefusalNamesARemedy(t *testing.T) {
	type point struct{ X, Y int }
	type twice struct {
		Base
		ID int `json:"id"`
	}
	type skipped struct {
		N int `json:"-"`
	}
	type handler struct {
		wrapperspb.StringValue
		Handle func()
	}
	for want, err := range map[string]error{
		"handler.Handle, which JSON cannot store: remove it":       checkType[*handler]("state"),
		"parsed.n, which no method encodes: declare":               checkType[[]parsed]("command"),
		"codec.Scope, which embeds itself: give that field a name": checkType[Scope]("state"),
		"codec.Loop, which embeds itself: give":                    checkType[Loop]("state"),
		"[].n, which is not exported: export it":                   checkType[table[int, struct{ n int }]]("state"),
		"[key].n, which is not exported":                           checkType[map[struct{ n int }]int]("state"),
		`.N, which has the tag json:"-": remove the tag`:           checkType[skipped]("state"),
		"is of kind interface: use a struct":                       checkType[[]any]("command"),
		"is of kind chan: keep it outside":                         checkType[chan int]("state"),
		"is of kind complex64: use two floats":                     checkType[complex64]("state"),
		"has keys of type codec.point: use strings":                checkType[map[point]int]("command"),
		"has keys of type *int: use strings":                       checkType[map[*int]int]("state"),
		`the JSON name "id": give one of them another name`:        checkType[twice]("state"),
		"inherits the encoding of time.Time: give that field":      checkType[stamped[int]]("command"),
		"inherits the encoding of codec.signed[int]": checkType[struct {
			signed[int]
			n int
		}]("state"),
	} {
		wantError(t, err, want, "Options.Codec")
	}
}

// accepts checks that a type is accepted as a state, and that a value of it survives.
func accepts[S any](t *testing.T, state S) {
	t.Helper()
	must(t, checkType[S]("state"))
	if got := *restored(t, &state).(*S); !reflect.DeepEqual(got, state) {
		t.Errorf("got %+v, want %+v", got, state)
	}
}

func TestTypesThatSnapshotsRestoreAreAccepted(t *testing.T) {
	type point struct{ X, Y int }
	type metadata struct {
		_           struct{}
		noCopy      [0]func()
		Labels      map[string]string `json:"labels,omitempty"`
		Annotations map[string]string `json:"annotations,omitempty"`
	}
	accepts(t, metadata{Labels: map[string]string{}, noCopy: [0]func(){}})
	accepts(t, map[int]big.Int{1: *big.NewInt(7)})
	accepts(t, map[point]map[bool]map[float64]int{{1, 2}: {true: {0.5: 1}}, {}: nil})
	accepts(t, stamped[string]{time.Unix(5, 0).UTC(), "ann"})
	for name, err := range map[string]error{
		"a wrapper":   checkType[*wrapper]("command"),
		"messages":    checkType[table[string, *wrapperspb.StringValue]]("state"),
		"marshalers":  checkType[map[phase][]secret]("state"),
		"a cache":     checkType[catalog]("state"),
		"embedded":    checkType[derived]("result"),
		"own methods": checkType[struct{ signed[func()] }]("command"),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	var command map[int]big.Int
	data, err := marshalCommand(&map[int]big.Int{1: *big.NewInt(7)})
	if must(t, errors.Join(err, UnmarshalProposed(data, &command))); new(command[1]).Int64() != 7 {
		t.Errorf("got %v from %s", command, data)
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
		Number  json.Number
		Raw     json.RawMessage
		Orders  table[int, *struct{ Billing, Shipping *put }]
	}
	type indexed struct {
		ByID table[int, *put]
		Heap []*put
	}
	for want, got := range map[string][]string{
		"[].Password can marshal but not": warningsOf[map[int]struct{ Password secret }]("result"),
		"ByID has pointers that other":    warningsOf[indexed]("state"),
		"[] has pointers that other": warningsOf[struct {
			ByOwner map[int]table[int, []*put]
			ByTag   map[int]table[int, []*put]
		}]("state"),
		"keep large Maps apart": warningsOf[table[int, struct {
			Tags set
			Keys Ledger
		}]]("state"),
		"writes wait": warningsOf[migrating]("state"),
	} {
		if len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want one with %q", got, want)
		}
	}
	if got := append(warningsOf[ordinary]("state"), warningsOf[wrapper]("state")...); got != nil {
		t.Errorf("got %q, want none", got)
	}
}

func checkType[T any](role string) error     { return schema.Check(reflect.TypeFor[T](), role) }
func warningsOf[T any](role string) []string { return Warnings(reflect.TypeFor[T](), role) }
