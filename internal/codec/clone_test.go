package codec

import (
	"io"
	"math/big"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

func TestCloneSharesNothingThatChanges(t *testing.T) {
	type value struct {
		number  *big.Int
		names   set
		boxed   any
		lists   [1][]int
		message *wrapperspb.BytesValue
		a, b    *link
		address netip.Addr
		at      time.Time
		err     error
	}
	build := func() value {
		ring := &link{}
		ring.Next = ring
		return value{
			big.NewInt(5), setOf("a"),
			[]int{1},
			[1][]int{{1}},
			wrapperspb.Bytes([]byte{1}), ring, ring,
			netip.MustParseAddr("10.0.0.1"), time.Unix(5, 0), io.EOF,
		}
	}
	original := build()
	c := Clone(original)
	if c.a != c.b || c.a.Next != c.a || c.a == original.a || c.address != original.address ||
		c.at != original.at || c.err != io.EOF || c.number.Int64() != 5 {
		t.Errorf("got %+v", c)
	}
	c.number.SetInt64(6)
	c.names.has["b"], c.boxed.([]int)[0], c.lists[0][0], c.message.Value[0] = true, 2, 2, 2
	want := build()
	if original.message.Value[0] != 1 {
		t.Error("the message is shared")
	}
	if original.message, want.message = nil, nil; !reflect.DeepEqual(original, want) {
		t.Errorf("the original has become %+v", original)
	}
}

func TestHasReferences(t *testing.T) {
	type flat struct {
		Name    string
		At      [2]time.Time
		Address netip.Addr
	}
	if HasReferences[flat]() || HasReferences[string]() {
		t.Error("got references in a type without any")
	}
	if !HasReferences[set]() || !HasReferences[Ledger]() || !HasReferences[[1]big.Int]() {
		t.Error("got no references in a type with some")
	}
}
