package codec

import (
	"encoding/json"
	"math"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// comparedBytes returns what members compare for a result, or "error".
func comparedBytes(t *testing.T, value any) string {
	t.Helper()
	data, isPlain, err := MarshalResult(nil, value)
	must(t, err)
	plain, err := MarshalPlain(nil, value)
	if isPlain && (err != nil || string(plain) != string(data)) {
		t.Fatalf("%s counts as plain, but the plain bytes are %s, %v", data, plain, err)
	}
	if err != nil {
		return "error"
	}
	return string(plain)
}

// A validated has only an unmarshal method.
type validated struct{ Mean float64 }

func (v *validated) UnmarshalJSON(data []byte) error {
	type plain validated
	return json.Unmarshal(data, (*plain)(v))
}

// A verbatim is its own text.
type verbatim string

func (v verbatim) MarshalText() ([]byte, error) { return []byte(v), nil }

func (v *verbatim) UnmarshalText(text []byte) error {
	*v = verbatim(text)
	return nil
}

func TestAResultArrivesAlthoughPlainJSONLosesIt(t *testing.T) {
	type patch struct {
		Due *time.Time `json:",omitzero"`
	}
	cut, port := "Grüße"[:3], netip.AddrPortFrom(netip.Addr{}, 80)
	for name, c := range map[string]struct {
		value    any
		compared string // as in release 0.12
	}{
		"infinity":                   {&[]float32{float32(math.Inf(-1))}, "error"},
		"a cut text":                 {&map[string]string{cut: cut}, "error"},
		"a cut text with a method":   {new(verbatim(cut)), "error"},
		"a late year":                {new(time.Date(12000, 1, 1, 0, 0, 0, 0, time.UTC)), "error"},
		"an empty RawMessage":        {&json.RawMessage{}, "error"},
		"past an unmarshal method":   {&validated{math.Inf(1)}, "error"},
		"a pointer to the zero time": {&patch{new(time.Time)}, `{}`},
		"a port alone":               {&map[netip.AddrPort]netip.AddrPort{port: port}, `{"":""}`},
		"an invalid prefix": {
			new(netip.PrefixFrom(netip.MustParseAddr("10.0.0.1"), 64)), `"invalid Prefix"`,
		},
	} {
		if got := asResult(t, c.value); !reflect.DeepEqual(got, c.value) {
			t.Errorf("%s: got %v, want %v", name, got, c.value)
		}
		if got := comparedBytes(t, c.value); got != c.compared {
			t.Errorf("%s: members compare %s, want %s", name, got, c.compared)
		}
	}
}

func TestAMessageWithACutTextArrivesAsAResult(t *testing.T) {
	cut := "Grüße"[:3]
	want := &structpb.Struct{Fields: map[string]*structpb.Value{
		cut: structpb.NewListValue(&structpb.ListValue{Values: []*structpb.Value{
			structpb.NewStringValue(cut), structpb.NewStringValue(`"\x`), structpb.NewBoolValue(true),
		}}),
	}}
	if got := asResult(t, &want).(**structpb.Struct); !proto.Equal(*got, want) {
		t.Errorf("got %v, want %v", *got, want)
	}
	inner := asResult(t, &[]*wrapperspb.StringValue{{Value: cut}}).(*[]*wrapperspb.StringValue)
	if got := (*inner)[0].Value; got != cut {
		t.Errorf("within JSON, got %q, want %q", got, cut)
	}
	data, err := Default{}.Marshal(&want)
	must(t, err)
	if UnmarshalProposed(data, new(*structpb.Struct)) == nil {
		t.Error("the leader accepts this form in a command, which older members cannot read")
	}
}

// A redacted hides its password from callers.
type redacted struct {
	Name, Password string
	Score          float64
}

func (r redacted) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"Name": r.Name, "Score": r.Score})
}

func TestAResultNeverBypassesAMarshalMethod(t *testing.T) {
	got := asResult(t, &redacted{Name: "Grüße"[:3], Password: "swordfish"})
	if want := (&redacted{Name: "Gr\ufffd"}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	_, err := Default{}.Marshal(&redacted{Password: "swordfish", Score: math.NaN()})
	wantError(t, err, "MarshalJSON of codec.redacted", "NaN")
}

func TestAnInvalidAddressIsKeptOrRefused(t *testing.T) {
	port := netip.AddrPortFrom(netip.Addr{}, 8080)
	prefix := netip.PrefixFrom(netip.MustParseAddr("10.0.0.1"), 64)
	for _, value := range []any{&port, &prefix, &map[netip.AddrPort]bool{port: true, {}: false}} {
		if got := restored(t, value); !reflect.DeepEqual(got, value) {
			t.Errorf("got %v, want %v", got, value)
		}
		_, err := marshalCommand(value)
		wantError(t, err, "check it with IsValid")
	}
	decode := func(into any) error { return json.Unmarshal([]byte(`""`), into) }
	wantError(t, CheckCommand(&port, decode), "comes back changed")
	wantError(t, UnmarshalProposed([]byte(`":8080"`), new(netip.AddrPort)), "IP")
}
