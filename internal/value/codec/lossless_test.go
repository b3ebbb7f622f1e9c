package codec

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

func TestOnlyPlainTypesAreLossless(t *testing.T) {
	type Point struct{ X, Y float64 }
	type account struct {
		Owner  string `json:"owner,omitempty"`
		Tags   []string
		Limits map[string]int
		Home   *Point
		Photo  []byte
	}
	type chain struct{ Next *chain }
	type renamed struct {
		Old int
		New int `json:"Old"`
	}
	for name, c := range map[string]struct {
		collection any
		want       bool
	}{
		"strings":        {map[string]string{}, true},
		"structs":        {map[int]account{}, true},
		"pointers":       {map[int]*account{}, true},
		"float keys":     {map[float64]int{}, false},
		"own keys":       {map[folded]int{}, false},
		"own values":     {map[int][]folded{}, false},
		"times":          {map[int]struct{ At time.Time }{}, true},
		"raw JSON":       {map[int]json.RawMessage{}, false},
		"messages":       {map[int]*wrapperspb.StringValue{}, false},
		"interfaces":     {map[int]any{}, false},
		"chains":         {map[int]chain{}, false},
		"shared values":  {map[int][]*Point{}, false},
		"hidden fields":  {map[int]struct{ A, b int }{}, false},
		"equal names":    {map[int]renamed{}, false},
		"embedded types": {map[int]struct{ Point }{}, false},
		"omitted structs": {map[int]struct {
			At Point `json:",omitzero"`
		}{}, false},
	} {
		if got := hasLosslessEntries(schema.PlanOf(reflect.TypeOf(c.collection))); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestLosslessEntriesPassTheCheckThatTheySkip(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type entry struct{ key, value reflect.Value }
	entries := rapid.Custom(func(t *rapid.T) entry {
		g := generator{T: t, isWild: true}
		return entry{g.valueOf(pick(g, keyTypes...)).Elem(), g.valueOf(g.anyType(3)).Elem()}
	})
	checked := 0
	for round := range sampletest.Rounds(t, 20000) {
		e := entries.Example(round)
		p := schema.PlanOf(reflect.MapOf(e.key.Type(), e.value.Type()))
		if !hasLosslessEntries(p) {
			continue
		}
		checked++
		c := (&frozen{plan: p, mode: modeState, depthMax: trail.WrittenDepthMax}).newEntryCodec("")
		must(t, c.encode(e.key, e.value))
		if err := c.check(e.key, e.value); err != nil {
			t.Fatalf("round %d: %#v: %#v: %v", round, e.key, e.value, err)
		}
	}
	if checked == 0 {
		t.Error("no generated type is lossless")
	}
}
