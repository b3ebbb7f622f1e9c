package codec

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// eachSlice calls visit for the slices with memory in a generated value, in the same order for
// equal values. It does so before it visits their elements, and visit may replace them.
func eachSlice(v reflect.Value, visit func(reflect.Value)) {
	p := schema.PlanOf(v.Type())
	if p.Kind == reflect.Slice && v.Len() > 0 && p.Elem.Type.Size() > 0 {
		visit(v)
	}
	switch {
	case p.Kind == reflect.Pointer && !v.IsNil():
		eachSlice(v.Elem(), visit)
	case p.IsOwn:
	case p.Kind == reflect.Struct:
		for i := range v.NumField() {
			eachSlice(schema.FieldOf(v, i), visit)
		}
	case p.Kind == reflect.Slice || p.Kind == reflect.Array:
		for i := range v.Len() {
			eachSlice(v.Index(i), visit)
		}
	case p.Kind == reflect.Map:
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int {
			return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b))
		})
		for _, key := range keys {
			value := schema.Addressable(v.MapIndex(key))
			eachSlice(value, visit)
			v.SetMapIndex(key, value)
		}
	}
}

// sliceNumbers numbers the slices of a state. Those with the same memory have one number.
func sliceNumbers(state any) (numbers []int) {
	known := map[trail.Reference]int{}
	eachSlice(reflect.ValueOf(state), func(v reflect.Value) {
		id := trail.Reference{Type: v.Type().Elem(), Address: v.Pointer(), Length: v.Len()}
		known[id] = cmp.Or(known[id], len(known)+1)
		numbers = append(numbers, known[id])
	})
	return numbers
}

// stateWithSharedSlices draws a state in which some slices are earlier ones, or parts of those.
func stateWithSharedSlices(t *rapid.T) any {
	g := generator{T: t, isWild: true}
	state := g.valueOf(reflect.ArrayOf(3, g.anyType(3)))
	earlier := map[reflect.Type][]reflect.Value{}
	eachSlice(state, func(v reflect.Value) {
		if all := earlier[v.Type()]; len(all) > 0 && pick(g, true, false) {
			v.Set(all[rapid.IntRange(0, len(all)-1).Draw(t, "")])
		}
		if p := schema.PlanOf(v.Type()); p.Elem.IsBare && !p.IsOwn && pick(g, false, false, true) {
			v.SetLen(1)
		}
		earlier[v.Type()] = append(earlier[v.Type()], schema.Addressable(v))
	})
	return state.Interface()
}

func TestRandomStatesKeepTheirSharedSlices(t *testing.T) {
	states, sharing := rapid.Custom(stateWithSharedSlices), 0
	for round := range sampletest.Rounds(t, 5000) {
		state := states.Example(round)
		want := sliceNumbers(state)
		if len(want) > 0 && slices.Max(want) < len(want) {
			sharing++
		}
		m, err := capture(state, attachNothing) // this takes a copy if it can
		must(t, err)
		var data bytes.Buffer
		must(t, cmp.Or(m.Verify(io.Discard), ignoring(m.WriteTo(&data))))
		m.Release()
		if atOnce := snapshot(t, state); !bytes.Equal(data.Bytes(), atOnce) {
			t.Fatalf("round %d: got %q from a copy, want %q", round, data.Bytes(), atOnce)
		}
		buffered := zeroLike(state)
		must(t, decode(&data, buffered, false))
		for _, again := range []any{buffered, restored(t, state)} {
			if got := sliceNumbers(again); !slices.Equal(got, want) || !reflect.DeepEqual(again, state) {
				t.Fatalf("round %d: got the slices %v from %q, want %v", round, got,
					snapshot(t, state), want)
			}
		}
	}
	if sharing == 0 {
		t.Error("no state has shared a slice")
	}
}
