package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"
	_ "time/tzdata"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/alloctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// A failer is a *testing.T or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func must(t failer, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want an error with %q", err, part)
		}
	}
}

func snapshot(t failer, state any) []byte {
	t.Helper()
	m, err := capture(state, nil)
	must(t, err)
	defer m.Release()
	must(t, m.Verify(io.Discard))
	var b bytes.Buffer
	n, err := m.WriteTo(&b)
	if must(t, err); n != int64(b.Len()) {
		t.Fatalf("WriteTo returned %d, and wrote %d bytes", n, b.Len())
	}
	return b.Bytes()
}

// readable writes the notes in a snapshot as <text>, and leaves out the marks of fields.
func readable(data []byte) string {
	data = regexp.MustCompile("\n\r[\r\n][ \t]+\n").ReplaceAllFunc(data, func(n []byte) []byte {
		text, _ := newDecoder(n, "", stateRules).note(syntax.Note(n[:len(syntax.NoteExact)]))
		return []byte("<" + string(text) + ">")
	})
	return strings.NewReplacer("\t", "", "\r", "").Replace(string(data))
}

// These states were stored as plain JSON from the start, and keep that form.
func TestAStateWithoutExtendedFormsIsPlainJSON(t *testing.T) {
	type state struct {
		Number        json.Number
		Quoted        json.Number `json:",string"`
		Counts        [2]*int
		First, Second *string `json:",string"`
		Zoned, Named  *time.Time
		Order         order
	}
	count, name, noon := new(0), new("ann"), time.Date(2027, 3, 27, 12, 0, 0, 0, time.UTC)
	s := &state{
		Counts: [2]*int{count, count}, First: name, Second: name, Order: order{2, 3, nil},
		Zoned: new(noon.In(berlin(t))), Named: new(noon.In(time.FixedZone("CET", 3600))),
	}
	var old state
	if must(t, json.Unmarshal(snapshot(t, s), &old)); *old.Second != "ann" || !old.Zoned.Equal(noon) {
		t.Errorf("encoding/json reads %+v", old)
	}
	got := restored(t, s).(*state)
	if !reflect.DeepEqual(got, s) || got.First != got.Second || got.Counts[0] != got.Counts[1] {
		t.Errorf("got %+v, want %+v", got, s)
	}
	const one = "1\n\r\r" + "  \t   \t\t" + "  \t   \t " + "  \t   \t " + "\n"
	if number := json.Number("2"); decode(strings.NewReader(one), &number, false) != nil || number != "" {
		t.Errorf("got %q from stored data", number)
	}
	wantError(t, decode(strings.NewReader(one[:9]), new(json.Number), false), "incomplete note")
}

func hashOf(t failer, state any) uint64 {
	t.Helper()
	sum, err := Hash(state, nil)()
	must(t, err)
	return sum
}

func zeroLike(v any) any { return reflect.New(reflect.TypeOf(v).Elem()).Interface() }

// restored returns a state after a snapshot, which Diff and Hash must find the same.
func restored(t failer, state any) any {
	t.Helper()
	data, again := snapshot(t, state), zeroLike(state)
	must(t, decode(iotest.OneByteReader(bytes.NewReader(data)), again, false))
	if path := Diff(state, again); path != "" {
		t.Fatalf("%s differs after %.300q", path, data)
	}
	if a, b := hashOf(t, state), hashOf(t, again); a != b {
		t.Fatalf("got the hash %x after %.300q, want %x", b, data, a)
	}
	return again
}

func berlin(t failer) *time.Location {
	zone, err := loadZone("Europe/Berlin")
	must(t, err)
	return zone
}

type omitting struct {
	List  []int           `json:",omitempty"`
	Float float64         `json:",omitempty"`
	Raw   json.RawMessage `json:"raw"`
}

// The bytes are the format: states that were stored with them must open for ever.
func TestStatesSurvive(t *testing.T) {
	noon := time.Date(2027, 3, 27, 12, 0, 0, 5, time.UTC)
	for want, state := range map[string]any{
		`[!1,!7]`:                     &[]phase{1, 7},
		`{!!0:1}`:                     &map[phase]int{0: 1},
		`{"P":!"swordfish"}`:          &struct{ P secret }{"swordfish"},
		`["a",!"B"]`:                  &[]folded{"a", "B"},
		`{!#"/w==":#"aWT+"}`:          &map[string]string{"\xff": "id\xfe"},
		`[#"+Inf",#"-Inf"]`:           &[]float32{float32(math.Inf(1)), float32(math.Inf(-1))},
		`[0<#"">,1e3]`:                &[]json.Number{"", "1e3"},
		`{"List":[],"Float":-0}`:      &omitting{List: []int{}, Float: math.Copysign(0, -1)},
		`{"raw":{"a": "<"}}`:          &omitting{Raw: []byte(`{"a": "<"}`)},
		`[!null,!"",!"ew==",!"IDE="]`: &[]json.RawMessage{nil, {}, []byte("{"), []byte(" 1")},
		`[null,&null,&&null]`:         &[]**[]int{nil, new(*[]int), new(new([]int))},
		`{"id":0,"Note":"","Depth":1,"ratio":"0.5"}`: &derived{&Base{}, hidden{1}, 0.5},
		`{"::1":"10.0.0.1"}`: &map[netip.Addr]netip.Addr{
			netip.IPv6Loopback(): netip.MustParseAddr("10.0.0.1"),
		},
		`[1267650600228229401496703205376]`: &[]*big.Int{
			new(big.Int).Lsh(big.NewInt(1), 100),
		},
		`"0.1"<!"AQoAAAA1/////czMzMzMzNAA">`: big.NewFloat(0.1),

		`{"2027-03-27T12:00:00.000000005Z":true}`: &map[time.Time]bool{noon: true},
		`"2027-03-27T13:00:00.000000005+01:00"`:   new(noon.In(fixedZone("", 3600))),

		`"2027-03-27T13:00:00.000000005+01:00"<Europe/Berlin>`: new(noon.In(berlin(t))),
		`!{"Seconds":1806148800,"Nanoseconds":5,"Zone":"CET","Offset":3601}`: new(
			noon.In(time.FixedZone("CET", 3601))),
		`!{"Time":"2027-03-27T13:00:00.000000005+01:00"<Europe/Berlin>}`: &date{
			noon.In(berlin(t)),
		},
		`{"Count":3,"Notes":[],"Price":2,"Total":6}`:                                      &order{2, 3, []string{}},
		`{"Count":3,"Notes":[],"Price":2,"Total":6}<!{"Price":2,"Count":3,"Notes":null}>`: &order{2, 3, nil},
	} {
		if got := readable(snapshot(t, state)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if again := restored(t, state); !reflect.DeepEqual(again, state) {
			t.Errorf("%s: got %+v, want %+v", want, again, state)
		}
		isExtended := strings.ContainsAny(regexp.MustCompile("<[^<]*>").ReplaceAllString(want, ""), "!#&")
		if json.Valid(snapshot(t, state)) == isExtended {
			t.Errorf("%s: an older member must reject extended forms, and no others", want)
		}
	}
}

func TestStatesWithoutEqualitySurvive(t *testing.T) {
	document := strings.Repeat("[", 20_000) + strings.Repeat("]", 20_000)
	parent := &family{}
	parent.Children = []*family{{Parent: parent, Children: []*family{}}}
	for name, state := range map[string]any{
		"NaN":            new(math.NaN()),
		"a far year":     new(time.UnixMilli(1 << 50).UTC()),
		"a local one":    new(time.UnixMilli(1 << 50)),
		"now":            new(time.Now()),
		"local keys":     &map[time.Time]int{time.Unix(5, 0): 1},
		"keys in a zone": &map[time.Time]int{time.Unix(5, 0).In(berlin(t)): 1},
		"a random order": new(setOf(strings.Split("abcdefghijklmnop", "")...)),
		"a cache":        &catalog{Names: []string{"a"}, cache: map[string]int{"a": 0}},
		"parents":        &parent,
		"a document":     new(json.RawMessage(document)),
		"two marshalers": &struct {
			time.Time
			netip.Addr
		}{time.Unix(5, 0), netip.IPv6Loopback()},
	} {
		t.Run(name, func(t *testing.T) {
			restored(t, state)
			holder := reflect.New(reflect.MapOf(reflect.TypeFor[int](), reflect.TypeOf(state)))
			holder.Elem().Set(reflect.MakeMap(holder.Type().Elem()))
			holder.Elem().SetMapIndex(reflect.ValueOf(1), reflect.ValueOf(state))
			restored(t, holder.Interface())
		})
	}
}

func TestMessagesSurvive(t *testing.T) {
	blanks := func() *structpb.Struct {
		empty := &structpb.Struct{Fields: map[string]*structpb.Value{}}
		return &structpb.Struct{Fields: map[string]*structpb.Value{
			"empty": structpb.NewStructValue(empty),
			"nil":   structpb.NewStructValue(&structpb.Struct{}),
			"list":  structpb.NewListValue(&structpb.ListValue{Values: []*structpb.Value{nil}}),
			"none":  nil,
		}}
	}
	check := func(s *structpb.Struct) {
		t.Helper()
		if f := s.Fields; f["empty"].GetStructValue().Fields == nil || f["none"] != nil ||
			f["nil"].GetStructValue().Fields != nil || f["list"].GetListValue().Values[0] != nil {
			t.Errorf("got %v", s)
		}
	}
	check(restored(t, blanks()).(*structpb.Struct))
	check(*restored(t, new(blanks())).(**structpb.Struct))
	check(clone.Of(blanks()))
	inTable := new(tableOf(map[int]*structpb.Struct{1: blanks()}))
	check(restored(t, inTable).(*table[int, *structpb.Struct]).stored().all[0].value)
	restored(t, new(tableOf(map[int]*wrapperspb.Int32Value{1: wrapperspb.Int32(7), 2: {}, 3: nil})))

	var none *structpb.Struct
	if again := restored(t, &none).(**structpb.Struct); none != nil || *again != nil {
		t.Errorf("got %v, and the original is %v: want nil", *again, none)
	}
}

func TestStructAroundAMessageKeepsItsFields(t *testing.T) {
	w := &wrapper{Balance: 100, count: 2}
	w.Value = "a"
	if got := restored(t, w).(*wrapper); got.Balance != 100 || got.count != 2 || got.Value != "a" {
		t.Errorf("got %+v", got)
	}
	restored(t, &pointerWrapper{})
	restored(t, &pointerWrapper{wrapperspb.String("a"), 0})
	data, err := marshalCommand(&w)
	must(t, err)
	var command *wrapper
	if must(t, UnmarshalProposed(data, &command)); Diff(w, command) != "" {
		t.Errorf("got the command %+v", command)
	}
	if proto.Unmarshal(data, new(wrapperspb.StringValue)) == nil {
		t.Error("an older member would drop the other fields")
	}

	stored, err := proto.Marshal(wrapperspb.String("old"))
	must(t, err)
	var old wrapper
	if must(t, decode(bytes.NewReader(stored), &old, false)); old.Value != "old" {
		t.Errorf("got %q from stored data", old.Value)
	}
	if got := snapshot(t, &old); !bytes.Equal(got, stored) {
		t.Errorf("got %q without other fields, want %q", got, stored)
	}
}

func TestSharedPointersAndMapsStayShared(t *testing.T) {
	type state struct {
		Head, Tail *link
		ByName     map[string]*link
		A, B       map[int]int
	}
	s := state{Head: listOf(2), A: map[int]int{}}
	s.Tail, s.ByName, s.B = s.Head.Next, map[string]*link{"a": s.Head, "b": {}}, s.A
	const want = `{"Head":{"Next":{"Next":null}<1>}<2>,"Tail":{"Next":null}<1>,` +
		`"ByName":{"a":{"Next":{"Next":null}<1>}<2>,"b":{"Next":null}},"A":{}<3>,"B":{}<3>}`
	if got := readable(snapshot(t, &s)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	got := restored(t, &s).(*state)
	if got.A[1] = 1; got.Tail != got.Head.Next || got.ByName["a"] != got.Head || got.B[1] != 1 {
		t.Errorf("got %+v", got)
	}
	var client struct{ Tail link }
	must(t, decode(bytes.NewReader(snapshot(t, &s)), &client, true))
}

func TestTablesAndMapsReadEachOthersLabels(t *testing.T) {
	type queue struct{ Head, Tail *link }
	queueOf := func(length int) queue {
		head := listOf(length)
		return queue{head, head}
	}
	tables := [2]table[int, queue]{
		tableOf(map[int]queue{1: queueOf(1), 2: queueOf(2)}), tableOf(map[int]queue{1: queueOf(3)}),
	}
	got := restored(t, &tables).(*[2]table[int, queue])[0].stored().all[1].value
	var maps [2]map[int]queue
	must(t, decode(bytes.NewReader(snapshot(t, &tables)), &maps, false))
	want := [2]map[int]queue{{1: queueOf(1), 2: queueOf(2)}, {1: queueOf(3)}}
	if got.Head != got.Tail || maps[1][1].Head != maps[1][1].Tail ||
		!reflect.DeepEqual(maps, want) {
		t.Errorf("got %v and %v", got, maps)
	}

	var owner table[int, queue]
	must(t, decode(bytes.NewReader(snapshot(t, &map[int]queue{1: got, 2: got})), &owner, false))
	if all := owner.stored().all; all[0].value.Head != all[1].value.Head {
		t.Error("two entries no longer share a pointer")
	}
}

func TestLinkedTablesShareAcrossEntries(t *testing.T) {
	list := listOf(2)
	s := tableOf(map[int]*link{1: list, 2: list.Next})
	m, err := capture(&s, func(schema.Collection) { t.Error("the table was frozen") })
	must(t, err)
	m.Release()
	for _, got := range []table[int, *link]{*restored(t, &s).(*table[int, *link]), clone.Of(s)} {
		if all := got.stored().all; all[0].value.Next != all[1].value || all[0].value == list {
			t.Errorf("got %v", all)
		}
	}
}

func TestALocalTimeIsPlainJSON(t *testing.T) {
	now := time.Now()
	var old time.Time
	if must(t, json.Unmarshal(snapshot(t, &now), &old)); !old.Equal(now) {
		t.Errorf("got %v, want %v", old, now)
	}
	if got := *restored(t, &now).(*time.Time); got != now.Round(0) {
		t.Errorf("got %#v, want %#v", got, now)
	}
}

func TestDeepValuesNeedNoDeepStack(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	defer debug.SetMaxStack(debug.SetMaxStack(16 << 20))
	list := listOf(trail.WrittenDepthMax)
	if path := Diff(restored(t, list), clone.Of(list)); path != "" {
		t.Errorf("the clone differs at %s", path)
	}
	var self *chain
	for range 11_000 {
		self = &chain{self}
	}
	restored(t, self)

	_, err := marshalCommand(list)
	wantError(t, err, "deeper than 10000 levels", ".Next.Next(")
	deep := strings.Repeat(`{"Next":`, 10_000) + "null" + strings.Repeat("}", 10_000)
	must(t, Default{}.Unmarshal([]byte(deep), new(link)))
	wantError(t, Default{}.Unmarshal([]byte(`{"Next":`+deep+"}"), new(link)), "deeper than")
	brackets := bytes.Repeat([]byte("["), 1<<20)
	wantError(t, Default{}.Unmarshal(brackets, new(json.RawMessage)), "deeper than")
	type endless *endless
	wantError(t, Default{}.Unmarshal([]byte("1"), new(endless)), "deeper than")
}

func TestCyclesAreErrors(t *testing.T) {
	type (
		nested  map[string]struct{ A struct{ B []any } }
		list    []list
		endless *endless
	)
	ring, self, slice, message := listOf(3), &chain{}, make(list, 1), &structpb.ListValue{}
	ring.Next.Next.Next, self.Next, slice[0] = ring.Next, self, slice
	message.Values = []*structpb.Value{structpb.NewListValue(message)}
	m, value := nested{}, struct{ A struct{ B []any } }{}
	value.A.B = []any{m}
	m["a"] = value
	var pointer endless
	pointer = &pointer
	for name, state := range map[string]any{
		"pointers": ring, "a marshaler": self, "a slice": &slice, "a map": &m, "a message": message,
		"a message in JSON": &[]*structpb.ListValue{message}, "only a pointer": &pointer,
	} {
		_, errState := capture(state, nil)
		_, errHash := Hash(state, nil)()
		_, errCommand := marshalCommand(state)
		_, errResult := Default{}.Marshal(state)
		for _, err := range []error{errState, errHash, errCommand, errResult} {
			if !errors.Is(err, trail.ErrCycle) {
				t.Errorf("%s: got %v", name, err)
			}
		}
	}
}

func TestLossesFailWithThePath(t *testing.T) {
	_, err := capture(&map[string][]account{"ann": {{}, {Password: "x"}}}, nil)
	wantError(t, err, `["ann"][1]`, "account.Password")

	var s struct{ Users table[string, account] }
	s.Users.set("bob", account{Password: "x"})
	m, err := capture(&s, nil)
	must(t, err)
	wantError(t, m.Verify(io.Discard), `.Users["bob"]`, "account.Password")
	_, err = m.WriteTo(io.Discard)
	wantError(t, err, `.Users["bob"]`)

	// The two keys differ only in the address of their zone.
	key := func() time.Time { return time.Unix(0, 0).In(time.FixedZone("", 90*60)) }
	m, err = capture(&struct{ Due map[time.Time]int }{map[time.Time]int{key(): 1, key(): 2}}, nil)
	must(t, err)
	wantError(t, m.Verify(io.Discard), "reading back", ".Due")

	_, err = capture(&map[string]*wrapperspb.StringValue{"job": wrapperspb.String("\xff")}, nil)
	wantError(t, err, `["job"]`, "UTF-8")
}

func TestTablesAndMapsReadEachOther(t *testing.T) {
	type with[M any] struct {
		Set   M
		Empty M `json:",omitzero"`
	}
	plain := map[string]struct{}{"b": {}, "a": {}, "\xff": {}}
	before := with[map[string]struct{}]{plain, map[string]struct{}{}}
	after := with[table[string, struct{}]]{Set: tableOf(plain)}
	var toTable with[table[string, struct{}]]
	must(t, decode(bytes.NewReader(snapshot(t, &before)), &toTable, false))
	var toMap with[map[string]struct{}]
	must(t, decode(bytes.NewReader(snapshot(t, &after)), &toMap, false))
	if Diff(&toTable, &after) != "" || !reflect.DeepEqual(toMap, before) {
		t.Errorf("got %v and %v", toTable, toMap)
	}
	must(t, decode(strings.NewReader(`{"Set":null}`), &toTable, false))
}

type Ledger = table[int, string]

func TestTablesStandAnywhere(t *testing.T) {
	type state struct {
		Ledger
		Pointer *Ledger
		InMap   map[string]Ledger
		InTable table[float64, Ledger]
	}
	must(t, checkType[state]("state"))
	ledger := func() Ledger { return tableOf(map[int]string{10: "b", 9: "a"}) }
	s := state{
		ledger(), new(ledger()),
		map[string]Ledger{"a": ledger(), "b": {}},
		tableOf(map[float64]Ledger{0.5: ledger()}),
	}
	const entries = `{"9":"a","10":"b"}`
	want := `{"Ledger":@,"Pointer":@,"InMap":{"a":@,"b":{}},"InTable":{"0.5":@}}`
	plain, err := Default{}.Marshal(restored(t, &s))
	must(t, err)
	if want = strings.ReplaceAll(want, "@", entries); string(plain) != want {
		t.Errorf("got %s, want %s", plain, want)
	}
	clone := clone.Of(s)
	clone.InTable.stored().all[0].value.set(9, "changed")
	if got, want := Diff(&s, &clone), "codec.state.InTable[0.5][9]"; got != want {
		t.Errorf("got the difference %q, want %q", got, want)
	}
}

func TestImageKeepsItsMoment(t *testing.T) {
	var s struct {
		Count int
		Table table[int, string]
	}
	for s.Count = 0; s.Count < 20_000; s.Count++ {
		s.Table.set(s.Count, "value")
	}
	want, wantSum := snapshot(t, &s), hashOf(t, &s)
	m, err := capture(&s, nil)
	must(t, err)
	sum := Hash(&s, nil)
	if s.Table.set(0, "later"); hashOf(t, &s) == wantSum {
		t.Error("Hash did not notice a change in a table")
	}
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			var got []byte
			_, err := m.WriteTo(writerFunc(func(data []byte) error {
				if got = append(got, data...); len(data) > 2*syntax.ChunkBytes {
					return errors.New("a large piece")
				}
				return nil
			}))
			err = errors.Join(err, m.Verify(io.Discard))
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("got %.50s, %v", got, err)
			}
		})
	}
	readers.Wait()
	if _, err := m.WriteTo(writerFunc(func([]byte) error { return io.ErrClosedPipe })); err == nil {
		t.Error("a failed write is no error")
	}
	m.Release()
	if got, err := sum(); got != wantSum || err != nil || s.Table.stored().frozen.Load() != 0 {
		t.Errorf("got %x, %v and %d frozen, want %x", got, err, s.Table.stored().frozen.Load(), wantSum)
	}
}

func TestDecodeReportsTheErrorOfItsReader(t *testing.T) {
	for input, state := range map[string]any{
		`{"a":"b`: new(map[string]string), `12`: new(int), "\n\x01a": new(wrapperspb.StringValue),
	} {
		r := io.MultiReader(strings.NewReader(input), iotest.ErrReader(io.ErrClosedPipe))
		if err := decode(r, state, false); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%q: got %v", input, err)
		}
	}
}

func TestVerifyLeavesNoGarbageForStringsAndBytes(t *testing.T) {
	type entry struct {
		Name  string
		Value []byte
		Count int `json:",string"` // without it, the type would need no check
	}
	var s table[string, entry]
	for i := range 10_000 {
		s.set(fmt.Sprintf("key-%05d", i), entry{"name", []byte("value"), 0})
	}
	m, err := capture(&s, nil)
	must(t, err)
	defer m.Release()
	if got := alloctest.PerRun(1, func() { must(t, m.Verify(io.Discard)) }); got > 1000 {
		t.Errorf("got %.0f allocations for 10,000 entries, want a few", got)
	}
}

func TestVerifyCanBePausedAndEndedBetweenEntries(t *testing.T) {
	var s table[int, folded]
	for i := range 1000 {
		s.set(i, folded(strings.Repeat("x", 1000)))
	}
	m, err := capture(&s, nil)
	must(t, err)
	defer m.Release()
	errStop, writes := errors.New("stop"), 0
	err = m.Verify(writerFunc(func(data []byte) error {
		if writes++; len(data) > 0 || writes == 10 {
			return errStop
		}
		return nil
	}))
	if !errors.Is(err, errStop) || writes != 10 {
		t.Errorf("got %v after %d writes, want the error of the tenth empty one", err, writes)
	}
}
