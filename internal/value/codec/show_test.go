package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math"
	"math/big"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/internal/value/codec/internal/carts"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/show"
)

// shown returns what show.State writes, which must be printable JSON however the input is divided.
func shown(t *testing.T, data []byte) string {
	t.Helper()
	var whole, pieces strings.Builder
	if err := show.State(&whole, bytes.NewReader(data)); err != nil {
		t.Fatalf("got %v for %q", err, data)
	}
	must(t, show.State(&pieces, iotest.OneByteReader(bytes.NewReader(data))))
	text := whole.String()
	if !json.Valid([]byte(text)) || !utf8.ValidString(text) || printable.Line(text) != text {
		t.Fatalf("got %q for %q, want printable JSON", text, data)
	}
	if pieces.String() != text {
		t.Fatalf("got %q in pieces, and %q at once", pieces.String(), text)
	}
	return text
}

func snapshotOfNewGroup(t *testing.T, state any) []byte {
	t.Helper()
	m, err := plainSettings.Capture(state, OriginNew, nil)
	must(t, err)
	defer m.Release()
	var b bytes.Buffer
	_, err = m.WriteTo(&b)
	must(t, err)
	return b.Bytes()
}

func TestShowSpellsEachExtendedForm(t *testing.T) {
	type point struct{ X, Y int }
	noon, shared := time.Date(2027, 3, 27, 12, 0, 0, 0, time.UTC), &point{1, 2}
	for want, state := range map[string]any{
		`{"$bytes":"aWT+"}`:                 new("id\xfe"),
		`["NaN","+Inf","-Inf"]`:             &[]float64{math.NaN(), math.Inf(1), math.Inf(-1)},
		`[null,null,null]`:                  &[]**[]int{nil, new(*[]int), new(new([]int))},
		`{"P":"swordfish"}`:                 &struct{ P secret }{"swordfish"},
		`{"{\"$bytes\":\"/w==\"}":1,"a":2}`: &map[string]int{"\xff": 1, "a": 2},
		`{"{\"X\":1,\"Y\":2}":true}`:        &map[point]bool{{1, 2}: true},
		`{"0":1}`:                           &map[phase]int{0: 1},
		`[{"X":1,"Y":2},{"X":1,"Y":2}]`:     &[]*point{shared, shared},
		`"0.1"`:                             big.NewFloat(0.1),
		`[{"a":[1]},"ew=="]`:                &[]json.RawMessage{[]byte("{\"a\":\n\r\n [1]}"), []byte("{")},
		`"\u001b[2J\u007f\u009b\u202eé"`:    new("\x1b[2J\x7f\u009b\u202eé"),
		`"<a & b>\"\\\n"`:                   new("<a & b>\"\\\n"),
		"[\"\ufffd\ufffd\U0001f600\"]":      new(json.RawMessage("[\"\xff\\ud83d\\ud83d\\ude00\"]")),

		`"2027-03-27T13:00:00+01:00"`:     new(noon.In(berlin(t))),
		`{"2027-03-27T13:00:00+01:00":1}`: &map[time.Time]int{noon.In(berlin(t)): 1},
		`{"Seconds":1806148800,"Nanoseconds":0,"Zone":"CET","Offset":3601}`: new(
			noon.In(time.FixedZone("CET", 3601))),

		`["CgFh"]`:                             &[]*wrapperspb.StringValue{wrapperspb.String("a")},
		`{"StringValue":"CgFh","Balance":7}`:   &pointerWrapper{wrapperspb.String("a"), 7},
		`[{"Message":"","Blanks":[".Items"]}]`: &[]*carts.OpenCart{{Items: map[string]int64{}}},
	} {
		for _, data := range [][]byte{snapshot(t, state), snapshotOfNewGroup(t, state)} {
			if got := shown(t, data); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
}

func TestShowGivesValidJSONForRandomStates(t *testing.T) {
	states := rapid.Custom(func(t *rapid.T) any {
		g := generator{T: t, isWild: true}
		v := g.valueOf(g.anyType(3))
		twice := reflect.New(reflect.ArrayOf(2, v.Type())) // so that the state has labels
		twice.Elem().Index(0).Set(v)
		twice.Elem().Index(1).Set(v)
		type entry struct {
			Times  map[time.Time]**float64
			Phases map[[2]phase]json.RawMessage
		}
		var entries map[string]entry
		g.fill(reflect.ValueOf(&entries).Elem())
		return pick(g, v.Interface(), twice.Interface(), any(new(tableOf(entries))))
	})
	for round := range sampletest.Rounds(t, 3000) {
		shown(t, snapshotOfNewGroup(t, states.Example(round)))
	}
}

// Without extended forms, a snapshot is JSON itself, and must keep its meaning.
func TestShowKeepsTheValuesOfRandomStates(t *testing.T) {
	forValues(t, sampletest.Rounds(t, 3000), true, func(t *testing.T, state any) {
		data := snapshot(t, state)
		var got, want any
		if text := shown(t, data); json.Unmarshal(data, &want) == nil {
			if must(t, json.Unmarshal([]byte(text), &got)); !reflect.DeepEqual(got, want) {
				t.Fatalf("got %s for %q", text, data)
			}
		}
	})
}

func TestShowSpellsAReferenceAsThePathOfItsValue(t *testing.T) {
	type rung struct {
		Number      int
		Left, Right *rung
	}
	ladderOf := func(height int) (top *rung) {
		for n := range height {
			top = &rung{n, top, top}
		}
		return top
	}
	state := tableOf(map[string][]*rung{"a": {nil, ladderOf(40)}, "b": {ladderOf(50)}})
	var whole any
	must(t, json.Unmarshal([]byte(shown(t, snapshot(t, &state))), &whole))
	at := func(path ...any) map[string]any {
		v := whole
		for _, step := range path {
			if name, ok := step.(string); ok {
				v = v.(map[string]any)[name]
			} else {
				v = v.([]any)[int(step.(float64))]
			}
		}
		return v.(map[string]any)
	}
	for height, r := range map[float64]map[string]any{40: at("a", 1.0), 50: at("b", 0.0)} {
		for ; r["Right"] != nil; height-- {
			r = at(r["Right"].(map[string]any)["$ref"].([]any)...)
			if r["Number"] != height-2 {
				t.Fatalf("got the rung %v, want %v", r["Number"], height-2)
			}
		}
		if height != 1 {
			t.Errorf("%v rungs are missing", height-1)
		}
	}
}

func TestShowWritesNothingOfDataThatIsNotJSON(t *testing.T) {
	for name, data := range map[string]string{
		"nothing":                "",
		"text":                   "set a 1",
		"a counter":              "\x00\x00\x00\x00\x00\x00\x00\x07",
		"protobuf with a string": "\n\x01a",
		"protobuf with a number": " 1",
		"two values":             `{"a":1}{"a":2}`,
		"the start of JSON":      `{"a":[` + strings.Repeat("1,", 100_000),
		"a control character":    "\"\x01\"",
		"a wrong escape":         `"\x"`,
		"a key in a key":         `{!{!1:0}:0}`,
		"a reference to nothing": `[*]`,
	} {
		var out strings.Builder
		if err := show.State(&out, strings.NewReader(data)); !errors.Is(err, show.ErrForeign) ||
			out.Len() > 0 {
			t.Errorf("%s: got %v and %q, want only ErrForeign", name, err, out.String())
		}
		if must(t, show.Raw(&out, strings.NewReader(data))); out.String() != data {
			t.Errorf("%s: got the bytes %q", name, out.String())
		}
	}
}

func TestShowRawGivesPlainProtobufForAMessage(t *testing.T) {
	for _, size := range []int{0, 1, 100, (1<<20)*3/4 - 9, 3 * (1 << 20)} {
		state := wrapperspb.String(strings.Repeat("a", size))
		want, err := proto.Marshal(state)
		must(t, err)
		data := snapshotOfNewGroup(t, state)
		if err := show.State(io.Discard, bytes.NewReader(data)); err != show.ErrMessage {
			t.Errorf("%d bytes: got %v, want ErrMessage", size, err)
		}
		var got bytes.Buffer
		if must(t, show.Raw(&got, bytes.NewReader(data))); !bytes.Equal(got.Bytes(), want) {
			t.Errorf("got %d bytes, want %d of protobuf", got.Len(), len(want))
		}
	}
	const embedding = "\x00" + `!{"Message":"CgFh","Balance":7}`
	if got := shown(t, []byte(embedding)); got != embedding[2:] {
		t.Errorf("got %s for a struct that embeds a type named Message", got)
	}
}

func TestShowReportsTheErrorsOfItsReaderAndWriter(t *testing.T) {
	broken := errors.New("broken")
	large := `["` + strings.Repeat("a", 2*(1<<20)) + `"]`
	for _, show := range []func(io.Writer, io.Reader) error{show.State, show.Raw} {
		for _, start := range []string{"", "12", `{"a":`, "\x00" + `!{"Message":"`} {
			in := io.MultiReader(strings.NewReader(start), iotest.ErrReader(broken))
			if err := show(io.Discard, in); err != broken {
				t.Errorf("got %v after %q, want the reader's error", err, start)
			}
		}
		full := writerFunc(func([]byte) error { return broken })
		if err := show(full, strings.NewReader(large)); err != broken {
			t.Errorf("got %v, want the writer's error", err)
		}
	}
}

func TestShowAllocatesLittleForALargeState(t *testing.T) {
	const size = 16 << 20
	for name, data := range map[string]string{
		"one string":   `"` + strings.Repeat("a", size) + `"`,
		"many entries": "{" + strings.Repeat(`"k":{"a":[1,""]},`, size/17) + `"z":0}`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		must(t, show.State(io.Discard, strings.NewReader(data)))
		runtime.ReadMemStats(&after)
		if got := after.TotalAlloc - before.TotalAlloc; got > size/2 {
			t.Errorf("%s: allocated %d bytes for a state of %d", name, got, size)
		}
	}
}

func TestAppendShownAcceptsOnlyWhatACommandOrAResultMayContain(t *testing.T) {
	embedding, err := marshalCommand(&pointerWrapper{wrapperspb.String("a"), 7})
	must(t, err)
	for command, want := range map[string]string{
		"{\"a\": 0\t}\r":  `{"a":0}`,
		string(embedding): `{"StringValue":"CgFh","Balance":7}`,
		`!true`:           "",
		`#"NaN"`:          `"NaN"`,
		`[#"/w=="]`:       `[{"$bytes":"/w=="}]`,
		`{"a":1} and 2`:   "",
		strings.Repeat("[", trail.CommandDepthMax+1) + strings.Repeat("]", trail.CommandDepthMax+1): "",
	} {
		got, ok := show.Append([]byte("> "), []byte(command))
		if string(got) != "> "+want || ok != (want != "") {
			t.Errorf("%.40q: got %q and %t, want %q", command, got, ok, want)
		}
	}
}

// FuzzShow checks that all output is printable JSON, and that show.State rejects no JSON.
func FuzzShow(f *testing.F) {
	f.Add([]byte(`{"Table":{!#"/w==":&null,"a":#"NaN"},"Phases":{!!0:!"\u00e9"}}`))
	f.Add([]byte(strings.ReplaceAll("\r\t"+`{"L":[{"S":"a"}@,*@]}`, "@", "\n\r\n  \t\t   \t\n")))
	f.Fuzz(func(t *testing.T, data []byte) {
		isJSON := json.Valid(data) && data[0] > ' '
		if len(data) < 1000 && (isJSON || show.State(io.Discard, bytes.NewReader(data)) == nil) {
			shown(t, data)
		}
	})
}
