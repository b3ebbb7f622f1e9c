package clone

import (
	"encoding/json"
	"math/big"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

type copiedPart struct {
	Tags  []string
	Count *int
}

type copiedCommand struct {
	copiedPart
	At      time.Time
	Address netip.Addr
	Raw     json.RawMessage
	Bytes   []byte
	Empty   []int
	Nil     []int
	Parts   []copiedPart
	Pair    [2]*copiedPart
	Labels  map[string]string
	None    map[string]int
	Nested  map[int]map[string]copiedPart
}

func newCopiedCommand() *copiedCommand {
	part := func() copiedPart { return copiedPart{append(make([]string, 0, 5), "a"), new(7)} }
	return &copiedCommand{
		copiedPart: part(), At: time.Unix(1, 2).UTC(), Address: netip.IPv6Loopback(),
		Raw: json.RawMessage("{}"), Bytes: []byte("abc"), Empty: []int{},
		Parts: []copiedPart{part(), {}}, Pair: [2]*copiedPart{new(part())},
		Labels: map[string]string{"a": "b"},
		Nested: map[int]map[string]copiedPart{1: {"a": part(), "b": part()}, 2: nil, 3: {}},
	}
}

// overwrite clears all memory that a value can reach through its exported fields.
func overwrite(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			overwrite(v.Elem())
		}
	case reflect.Struct:
		for field, part := range v.Fields() {
			if field.IsExported() || field.Anonymous {
				overwrite(part)
			}
		}
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range v.Seq2() {
			overwrite(element)
		}
		if v.Kind() == reflect.Map {
			v.Clear()
		}
	}
	if v.CanSet() {
		v.SetZero()
	}
}

func TestACopyEqualsItsOriginalAndSharesNothingWithIt(t *testing.T) {
	c := NewCopier(reflect.TypeFor[copiedCommand](), false)
	original, got := newCopiedCommand(), new(copiedCommand)
	if c.Copy(got, original); !reflect.DeepEqual(got, original) {
		t.Errorf("got %+v, want %+v", got, original)
	}
	if !c.IsExact() || cap(got.Tags) != 5 || cap(got.Nested[1]["b"].Tags) != 5 {
		t.Errorf("got the capacity %d, want an exact copy with 5", cap(got.Tags))
	}
	overwrite(reflect.ValueOf(got))
	if want := newCopiedCommand(); !reflect.DeepEqual(original, want) {
		t.Errorf("the original has changed with its copy: got %+v, want %+v", original, want)
	}
}

func TestACopyOfACodecsValueHasNoPartOfItsInput(t *testing.T) {
	input := []byte("abcdef")
	var got [][]byte
	NewCopier(reflect.TypeFor[[][]byte](), true).Copy(&got, &[][]byte{input[:0], input[:2]})
	if got[0] == nil || cap(got[0]) != 0 || string(got[1]) != "ab" || cap(got[1]) != 2 {
		t.Errorf("got %q with capacities %d and %d, want 0 and 2", got, cap(got[0]), cap(got[1]))
	}
}

type (
	internedName struct{ Entry *string }
	splitNames   struct{ Names []string }
	copiedTree   struct{ Children []copiedTree }
)

func (*internedName) UnmarshalText([]byte) error { return nil }
func (*splitNames) UnmarshalText([]byte) error   { return nil }

func TestACopierAcceptsOnlyTypesThatItCanCopy(t *testing.T) {
	const none, inexact, exact = "no copier", "an inexact copier", "an exact copier"
	for name, c := range map[string]struct {
		value    any
		hasCodec bool
		want     string
	}{
		"a pointer":           {&copiedPart{}, false, exact},
		"a Codec's scalars":   {[2]string{}, true, exact},
		"a Codec's slice":     {[]string{}, true, inexact},
		"a Codec's pointer":   {copiedPart{}, true, none},
		"a method's slice":    {[]splitNames{}, false, inexact},
		"a method's pointer":  {[]internedName{}, false, none},
		"an unexported slice": {big.Int{}, false, none},
		"an embedded pointer": {struct{ *copiedPart }{}, false, none},
		"a message":           {&wrapperspb.StringValue{}, false, none},
		"a recursive type":    {copiedTree{}, false, none},
		"an interface":        {struct{ Err error }{}, true, none},
		"a pointer in a key":  {map[*int]int{}, false, none},
		"a channel":           {struct{ C chan int }{}, true, none},
	} {
		got := none
		if copier := NewCopier(reflect.TypeOf(c.value), c.hasCodec); copier != nil {
			got = map[bool]string{true: exact, false: inexact}[copier.IsExact()]
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
