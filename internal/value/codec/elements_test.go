package codec

import (
	"bytes"
	"reflect"
	"testing"
	"testing/iotest"
	"time"

	"pgregory.net/rapid"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// encodeState returns the bytes of a state that no command waits for.
func encodeState(state any, takesQuickPath bool) ([]byte, error) {
	p, v, _ := rootOf(state)
	m := &Image{plan: p, origin: OriginNew, sharing: alias.Sharing{Linked: alias.LinkedIn(p)}}
	if !takesQuickPath {
		m.sharing.ByFields = map[reflect.Type]bool{}
	}
	defer m.Release()
	if err := m.encodePieces(v, nil, (*encoder).unprotected); err != nil {
		return nil, err
	}
	var data bytes.Buffer
	_, err := m.WriteTo(&data)
	return data.Bytes(), err
}

// compareStatePaths checks that both paths write the same bytes, and read the same state from them.
func compareStatePaths(t *testing.T, state any) {
	t.Helper()
	want, err := encodeState(state, false)
	must(t, err)
	got, err := encodeState(state, true)
	if must(t, err); !bytes.Equal(got, want) {
		t.Fatalf("got %.1000q, want %.1000q", got, want)
	}
	quick, general := zeroLike(state), zeroLike(state)
	must(t, decode(bytes.NewReader(want), quick, false))
	// Package quick never finds a whole value in the buffer of this decoder.
	must(t, decode(iotest.OneByteReader(bytes.NewReader(want)), general, false))
	if !isIdentical(reflect.ValueOf(quick).Elem(), reflect.ValueOf(general).Elem()) {
		t.Fatalf("%.1000q: got %#v, want %#v", want, quick, general)
	}
	if again, _ := encodeState(quick, false); !bytes.Equal(again, want) { // such as lost sharing
		t.Fatalf("got %.1000q from the decoded state, want %.1000q", again, want)
	}
}

// compareEntryPaths is compareStatePaths for the value of an entry of a frozen collection. It
// reports whether package quick has written the value.
func compareEntryPaths(t *testing.T, value reflect.Value) (isTaken bool) {
	t.Helper()
	key := reflect.ValueOf(new(7)).Elem()
	f := frozen{
		plan: schema.PlanOf(reflect.MapOf(key.Type(), value.Type())), mode: modeState,
		depthMax: trail.WrittenDepthMax,
	}
	quick, probe := f.newEntryCodec("1"), f.newEntryCodec("1")
	f.readBack.byFields = map[reflect.Type]bool{}
	general := f.newEntryCodec("1")
	must(t, quick.encode(key, value))
	must(t, general.encode(key, value))
	got, want := quick.encoder, general.encoder
	if !bytes.Equal(got.buf, want.buf) || (got.nonZeros == 0) != (want.nonZeros == 0) {
		t.Fatalf("got %q with %d values that are not zero, want %q with %d",
			got.buf, got.nonZeros, want.buf, want.nonZeros)
	}
	if got.labels != nil && got.labels.size != want.labels.size {
		t.Fatalf("got the size %v for the labels, want %v", got.labels.size, want.labels.size)
	}
	return probe.encoder.quickEntry(f.plan.Elem, value)
}

func TestBothPathsAgreeOnRandomStates(t *testing.T) {
	elements := rapid.Custom(func(t *rapid.T) reflect.Value {
		g := generator{T: t, isWild: rapid.Bool().Draw(t, ""), isUsual: rapid.Bool().Draw(t, "")}
		all := g.valueOf(reflect.ArrayOf(3, g.anyType(3)))
		if pick(g, false, false, true) { // the elements share their pointers and maps
			all.Elem().Index(2).Set(all.Elem().Index(0))
		}
		return all
	})
	rounds, taken := 0, 0
	for round := range sampletest.Rounds(t, 5000) {
		func() {
			all := elements.Example(round)
			defer func() {
				if t.Failed() {
					t.Logf("round %d: %#v", round, all.Elem())
				}
			}()
			compareStatePaths(t, all.Interface())
			if rounds++; compareEntryPaths(t, all.Elem().Slice(0, 3).Index(0)) {
				taken++
			}
			compareEntryPaths(t, schema.Addressable(all.Elem().Slice(0, 3)))
		}()
	}
	if taken < rounds/4 {
		t.Errorf("package quick has written %d of %d entries", taken, rounds)
	}
}

func TestBothPathsAgreeOnWhatAStateKeepsAndACommandDrops(t *testing.T) {
	type record struct {
		At      time.Time      `json:",omitzero"`
		List    []int          `json:",omitempty"`
		Set     map[string]int `json:",omitempty"`
		Text    string         `json:",omitempty"`
		Pointer **int
	}
	for name, r := range map[string]record{
		"zero":                   {},
		"zero time in a zone":    {At: time.Time{}.In(fixedZone("", 3600))},
		"local time":             {At: time.Unix(1, 0)},
		"named zone":             {At: time.Unix(1, 0).In(berlin(t))},
		"empty containers":       {List: []int{}, Set: map[string]int{}},
		"map that looks empty":   {Set: map[string]int{"a": 0}},
		"end of a longer string": {Text: t.Name()[:0]},
		"pointer to nil":         {Pointer: new(*int)},
	} {
		t.Run(name, func(t *testing.T) {
			compareStatePaths(t, &[]record{r})
			compareEntryPaths(t, reflect.ValueOf(&r).Elem())
		})
	}
}

func TestAnEntryWithSeveralPointersNeedsNoFirstPass(t *testing.T) {
	entry := reflect.ValueOf(&[]*int{new(1), new(2), new(3)}).Elem()
	key := reflect.ValueOf(new("key")).Elem()
	f := frozen{plan: schema.PlanOf(reflect.MapOf(key.Type(), entry.Type())), mode: modeState}
	c := f.newEntryCodec("1")
	must(t, c.encode(key, entry))
	if got := len(c.encoder.labels.seen); got != 0 {
		t.Errorf("a first pass has recorded %d pointers", got)
	}
}
