//go:build goexperiment.jsonv2

package codec

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"math"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"uuid"

	"pgregory.net/rapid"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/schema"
)

// A maybe has only the methods of encoding/json/v2, and no exported field.
type maybe[T any] struct {
	value T
	isSet bool
}

func (m maybe[T]) IsZero() bool { return !m.isSet }

func (m maybe[T]) MarshalJSONTo(e *jsontext.Encoder) error {
	if !m.isSet {
		return e.WriteToken(jsontext.String("none"))
	}
	return jsonv2.MarshalEncode(e, []T{m.value})
}

func (m *maybe[T]) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	if d.PeekKind() != '[' {
		return d.SkipValue()
	}
	var all [1]T
	err := jsonv2.UnmarshalDecode(d, &all)
	*m = maybe[T]{all[0], true}
	return err
}

// An openMoney has the same methods, but can be stored by its field.
type openMoney struct{ Cents int }

func (m openMoney) MarshalJSONTo(e *jsontext.Encoder) error { return jsonv2.MarshalEncode(e, m.Cents) }

func (m *openMoney) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	return jsonv2.UnmarshalDecode(d, &m.Cents)
}

// A serial and a grade have AppendText in place of MarshalText.
type (
	serial struct{ number int }
	grade  int
)

func (s serial) AppendText(b []byte) ([]byte, error) { return fmt.Appendf(b, "no%d", s.number), nil }
func (l grade) AppendText(b []byte) ([]byte, error)  { return serial{int(l)}.AppendText(b) }

func (s *serial) UnmarshalText(text []byte) (err error) {
	digits, ok := strings.CutPrefix(string(text), "no")
	if s.number, err = strconv.Atoi(digits); !ok {
		return fmt.Errorf("%q is no serial", text)
	}
	return err
}

func (l *grade) UnmarshalText(text []byte) error {
	var s serial
	err := s.UnmarshalText(text)
	*l = grade(s.number)
	return err
}

// A bill leaves only its decoding to encoding/json, and a receipt only its encoding.
type (
	bill struct {
		Totals totals `json:",embed"`
		Tip    openMoney
		Price  int `json:"price_€"`
	}
	receipt struct {
		Totals totals `json:",embed"`
	}
	totals struct{ Net, Gross int }
)

func (b *bill) UnmarshalJSON(data []byte) error {
	type plain bill
	return json.Unmarshal(data, (*plain)(b))
}

func (r receipt) MarshalJSON() ([]byte, error) {
	type plain receipt
	return json.Marshal(plain(r))
}

// A spot has a hidden field, a new marshal method, and a classic unmarshal method.
type spot struct {
	X int
	y int
}

func (s spot) MarshalJSONTo(e *jsontext.Encoder) error {
	return jsonv2.MarshalEncode(e, map[string]int{"left": s.X, "top": s.y})
}

func (s *spot) UnmarshalJSON(data []byte) error {
	var fields map[string]int
	err := json.Unmarshal(data, &fields)
	*s = spot{fields["left"], fields["top"]}
	return err
}

type (
	seats      struct{ maybe[int] }
	otherSeats struct{ count int }
)

func (s otherSeats) MarshalJSONTo(e *jsontext.Encoder) error { return jsonv2.MarshalEncode(e, s.count) }

func (s *otherSeats) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	return jsonv2.UnmarshalDecode(d, &s.count)
}

func TestNewMethodsKeepWhatFieldsWouldLose(t *testing.T) {
	type entry struct {
		Seats maybe[int] `json:",omitzero"`
		Price openMoney
	}
	for want, value := range map[string]any{
		`[[7],"none"]`:                      &[]maybe[int]{{7, true}, {}},
		`[7]`:                               &seats{maybe[int]{7, true}},
		`{"Seats":[0],"Price":{"Cents":5}}`: &entry{maybe[int]{0, true}, openMoney{5}},
		`{"no1":"no2"}`:                     &map[serial]serial{{1}: {2}},
		`{"no3":"no4"}`:                     &map[grade]grade{3: 4},
		`{"left":1,"top":2}`:                &spot{1, 2},
		`{"Net":1,"Gross":2,"Tip":3,"price_€":4}`: &bill{totals{1, 2}, openMoney{3}, 4},
	} {
		for _, role := range []string{"state", "command", "result"} {
			must(t, schema.Check(reflect.TypeOf(value).Elem(), role))
			if got := Warnings(reflect.TypeOf(value).Elem(), role); got != nil {
				t.Errorf("%T: got %q, want no warning", value, got)
			}
		}
		if got, _ := (Default{}).Marshal(value); string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
		for _, got := range []any{restored(t, value), asCommand(t, value), asResult(t, value)} {
			if !reflect.DeepEqual(got, value) {
				t.Errorf("got %+v, want %+v", got, value)
			}
		}
	}
	if want := (&receipt{totals{1, 2}}); !reflect.DeepEqual(asResult(t, want), want) {
		t.Errorf("got %+v, want %+v", asResult(t, want), want)
	}
}

// These are the bytes of release 0.12.
func TestATypeThatWasStoredWithoutNewMethodsKeepsItsBytes(t *testing.T) {
	for _, c := range []struct {
		value           any
		state, compared string
	}{
		{&openMoney{5}, `{"Cents":5}`, `{"Cents":5}`},
		{new(grade(4)), `!4`, `4`},
		{
			&bill{totals{1, 2}, openMoney{3}, 4},
			`!{"Totals":{"Net":1,"Gross":2},"Tip":{"Cents":3},"Price":4}`,
			`{"Totals":{"Net":1,"Gross":2},"Tip":{"Cents":3},"Price":4}`,
		},
	} {
		if got := readable(snapshot(t, c.value)); got != c.state {
			t.Errorf("got the state %s, want %s", got, c.state)
		}
		if got := comparedBytes(t, c.value); got != c.compared {
			t.Errorf("members compare %s, want %s", got, c.compared)
		}
	}
}

func TestAStructThatWouldLoseAnEmbeddedTypeWithNewMethodsIsRejected(t *testing.T) {
	type further struct {
		maybe[int]
		Note string
	}
	type ambiguous struct {
		maybe[int]
		otherSeats
	}
	wantError(t, checkType[further]("result"), "inherits the encoding", "give that field a name")
	wantError(t, schema.Check(reflect.TypeOf(ambiguous{otherSeats: otherSeats{1}}), "result"),
		"give that field a name")
}

// ordinaryTypes are the leaves of TestRandomValuesArriveUnchanged.
var ordinaryTypes = typesOf(time.Time{}, new(time.Time), uuid.UUID{}, netip.Addr{}, netip.AddrPort{},
	netip.Prefix{}, maybe[int]{}, maybe[time.Duration]{}, openMoney{}, serial{}, grade(0), bill{},
	spot{}, seats{})

func fillOrdinary(g generator, pointer any) bool {
	address := pick(g, netip.Addr{}, netip.MustParseAddr("10.0.0.1"),
		netip.MustParseAddr("::ffff:1.2.3.4"), netip.MustParseAddr("fe80::1%e]:0/%"))
	switch p := pointer.(type) {
	case *time.Time:
		zone, err := time.LoadLocation(pick(g, "UTC", "Local", "Europe/Berlin", "America/New_York",
			"Africa/Monrovia", "Asia/Kolkata", "Australia/Lord_Howe"))
		must(g, err)
		zone = pick(g, zone, zone, time.FixedZone("odd", rapid.IntRange(-5e4, 5e4).Draw(g.T, "")))
		*p = pick(g, time.Time{}, time.Unix(rapid.Int64Range(-6e9, 4e9).Draw(g.T, ""), 5)).In(zone)
	case *netip.Addr:
		*p = address
	case *netip.AddrPort:
		*p = netip.AddrPortFrom(address, pick[uint16](g, 0, 8080))
	case *netip.Prefix:
		*p = netip.PrefixFrom(address, pick(g, 0, 8, 64, 200))
	case *maybe[int]:
		*p = maybe[int]{pick(g, 0, 7), true}
	case *maybe[time.Duration]:
		*p = maybe[time.Duration]{time.Second, true}
	case *float64:
		*p = pick(g, 1.5, 1.5, math.NaN(), math.Inf(1))
	case *string:
		*p = pick(g, "Grüße", "Grüße", "Grüße"[:3])
	default:
		return false
	}
	return true
}

// A command may be refused, but only for a value that JSON cannot express.
func TestRandomValuesArriveUnchanged(t *testing.T) {
	values := rapid.Custom(func(t *rapid.T) any {
		g := generator{T: t, leaves: slices.Repeat(ordinaryTypes, 2), fillLeaf: fillOrdinary}
		return g.valueOf(g.anyType(2)).Interface()
	})
	commands := 0
	for round := range sampletest.Rounds(t, 3000) {
		value := values.Example(round)
		if schema.Check(reflect.TypeOf(value).Elem(), "state") != nil {
			t.Fatalf("round %d: %T is rejected", round, value)
		}
		arrivals := map[string]any{"state": restored(t, value), "result": asResult(t, value)}
		if _, err := marshalCommand(value); err == nil {
			arrivals["command"] = asCommand(t, value)
			commands++
		} else if !slices.ContainsFunc([]string{"UTF-8", "no number", "IsValid", "as null", "changes"},
			func(cause string) bool { return strings.Contains(err.Error(), cause) }) {
			t.Fatalf("round %d: the command %+v is refused: %v", round, value, err)
		}
		for role, got := range arrivals {
			if !slices.Equal(leavesOf(got), leavesOf(value)) {
				t.Fatalf("round %d: as a %s, got %q, want %q", round, role, leavesOf(got), leavesOf(value))
			}
		}
	}
	if commands == 0 {
		t.Error("each command was refused")
	}
}

// leavesOf lists the parts of a value that TestRandomValuesArriveUnchanged is about, unless they
// are zero. It does not use the comparisons of the codec.
func leavesOf(pointer any) (leaves []string) {
	schema.Walk(reflect.ValueOf(pointer).Elem(), func(v reflect.Value) bool {
		switch x := v.Interface().(type) {
		case time.Time:
			if !x.IsZero() {
				leaves = append(leaves, x.UTC().String())
			}
		case *time.Time:
			if x != nil {
				leaves = append(leaves, "a pointer to a time")
			}
		case netip.AddrPort, netip.Prefix, netip.Addr, uuid.UUID, int, grade, float64, string:
			if !v.IsZero() {
				leaves = append(leaves, fmt.Sprint(x))
			}
		}
		return false
	})
	slices.Sort(leaves)
	return leaves
}
