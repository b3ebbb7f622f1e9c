package codec

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/internal/carts"
	"example.com/raftactor/internal/value/codec/schema"
)

func TestOnlyMethodsMakeAValueReferToItself(t *testing.T) {
	for typ, want := range map[reflect.Type]bool{
		reflect.TypeFor[put]():                     false,
		reflect.TypeFor[link]():                    false,
		reflect.TypeFor[time.Time]():               false,
		reflect.TypeFor[date]():                    false,
		reflect.TypeFor[folded]():                  false,
		reflect.TypeFor[*wrapperspb.StringValue](): false,
		reflect.TypeFor[*family]():                 false,
		reflect.TypeFor[[]family]():                false,
		reflect.TypeFor[family]():                  true,
		reflect.TypeFor[struct{ F [1]family }]():   true,
		reflect.TypeFor[table[string, int]]():      true,
	} {
		if got := schema.MayReferToItself(typ); got != want {
			t.Errorf("%v: got %v, want %v", typ, got, want)
		}
	}
}

// One message serves all checks, so an input must leave nothing in it that decides about the next.
func TestAMessageIsAcceptedIfTheGeneralPathDecodesIt(t *testing.T) {
	for name, message := range map[string]proto.Message{
		"flat":   wrapperspb.String("a text"),
		"open":   blankCart[carts.OpenCart](),
		"opaque": blankCart[carts.OpaqueCart](),
	} {
		t.Run(name, func(t *testing.T) {
			valid, err := proto.MarshalOptions{Deterministic: true}.Marshal(message)
			must(t, err)
			var root Root
			root.Fill(reflect.New(reflect.TypeOf(message)).Interface())
			for round := range sampletest.Rounds(t, 3000) {
				data := damaged(rand.New(rand.NewPCG(uint64(round), 0)), valid)
				into := reflect.New(root.Plan.Type).Elem()
				err := unmarshalByPlan(data, root.Plan, into, proposedRules)
				if root.Accepts(data) && err != nil {
					t.Fatalf("%q is accepted, want %v", data, err)
				}
				if !root.Accepts(valid) || !root.Value.IsNil() || proto.Size(root.spare) > 0 {
					t.Fatalf("%q has left %v and %v", data, root.Value, root.spare)
				}
			}
		})
	}
}

func TestACommandIsAcceptedWithoutAllocations(t *testing.T) {
	for name, command := range map[string]any{
		"JSON": &usualCommand{
			S: "<a>", D: []byte{1}, L: []Base{{Note: "b"}}, M: map[itemName]*float64{"c": new(0.5)},
		},
		"protobuf": new(wrapperspb.Int64(1)),
	} {
		data, err := marshalCommand(command)
		must(t, err)
		var root Root
		root.Fill(zeroLike(command))
		isAccepted := false
		allocations := testing.AllocsPerRun(100, func() { isAccepted = root.Accepts(data) })
		if !isAccepted || allocations > 0 {
			t.Errorf("%s: got %v, %v allocations, want true, 0", name, isAccepted, allocations)
		}
	}
}
