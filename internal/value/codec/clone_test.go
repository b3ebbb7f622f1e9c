package codec

import (
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/value/codec/clone"
)

func TestCloneSharesNothingThatChanges(t *testing.T) {
	type value struct {
		Number  *big.Int
		Names   map[string]bool
		Lists   [1][]int
		Message *wrapperspb.BytesValue
		A, B    *link
		Address netip.Addr
		At      time.Time
	}
	build := func() value {
		ring := &link{}
		ring.Next = ring
		return value{
			big.NewInt(5),
			map[string]bool{"a": true},
			[1][]int{{1}},
			wrapperspb.Bytes([]byte{1}),
			ring, ring, netip.MustParseAddr("10.0.0.1"), time.Unix(5, 0),
		}
	}
	original := build()
	c := clone.Of(original)
	if c.A != c.B || c.A.Next != c.A || c.A == original.A || c.Address != original.Address ||
		c.At != original.At || c.Number.Int64() != 5 || !clone.IsSafe(reflect.TypeOf(c)) {
		t.Errorf("got %+v", c)
	}
	c.Number.SetInt64(6)
	c.Names["b"], c.Lists[0][0], c.Message.Value[0] = true, 2, 2
	want := build()
	if original.Message.Value[0] != 1 {
		t.Error("the message is shared")
	}
	if original.Message, want.Message = nil, nil; !reflect.DeepEqual(original, want) {
		t.Errorf("the original has become %+v", original)
	}
}

func TestOnlyTypesThatShowAllTheirMemoryAreCloned(t *testing.T) {
	for _, typ := range typesOf(set{}, &catalog{}, &struct{ n atomic.Int64 }{}, struct{ sign *big.Int }{}, family{}, order{},
		table[int, map[int]*set]{}, struct{ Users [1]*set }{}) {
		if clone.IsSafe(typ) {
			t.Errorf("%v is cloned", typ)
		}
	}
	for _, typ := range typesOf([]account{}, []phase{}, &date{}, Ledger{}, &derived{}, &big.Rat{}) {
		if !clone.IsSafe(typ) {
			t.Errorf("%v is not cloned", typ)
		}
	}
}

func TestHasReferences(t *testing.T) {
	type flat struct {
		Name    string
		At      [2]time.Time
		Address netip.Addr
	}
	if clone.HasReferences[flat]() || clone.HasReferences[string]() {
		t.Error("got references in a type without any")
	}
	if !clone.HasReferences[set]() || !clone.HasReferences[Ledger]() ||
		!clone.HasReferences[[1]big.Int]() || !clone.HasReferences[*sync.Map]() || !clone.HasReferences[struct{ p atomic.Value }]() ||
		!clone.HasReferences[struct{ next func() int }]() {
		t.Error("got no references in a type with some")
	}
}

func TestACloneOfAMessageKeepsANegativeZero(t *testing.T) {
	if got := clone.Of(wrapperspb.Double(math.Copysign(0, -1))); !math.Signbit(got.Value) {
		t.Error("got a positive zero")
	}
}
