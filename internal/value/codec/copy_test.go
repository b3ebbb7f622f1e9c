package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
	"pgregory.net/rapid"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

func attachNothing(schema.Collection) {}

// erase zeroes all memory that a state can reach, as commands might.
func erase(state any) {
	var all []reflect.Value
	schema.Walk(reflect.ValueOf(state).Elem(), func(v reflect.Value) bool {
		if v.Kind() == reflect.Slice {
			all = append(all, v.Slice(0, v.Len()))
		} else if v.Kind() == reflect.Map {
			all = append(all, schema.Addressable(v))
		} else if v.Kind() == reflect.Pointer && !v.IsNil() {
			all = append(all, v.Elem())
		}
		return false
	})
	for _, v := range all {
		if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
			v.Clear()
		} else {
			v.SetZero()
		}
	}
	reflect.ValueOf(state).Elem().SetZero()
}

// checkCopyOf checks that a member's image and hash of a state equal those that are made at once,
// even if change is called in between. It reports whether the state was copied.
func checkCopyOf(t *testing.T, state any, change func()) (isCopied bool) {
	t.Helper()
	want, wantHash := snapshotOfNewGroup(t, state), hashOf(t, state)
	image, err := plainSettings.Capture(state, OriginNew, attachNothing)
	must(t, err)
	defer image.Release()
	sum := Hash(state, attachNothing)
	change()
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			var got bytes.Buffer
			_, err := image.WriteTo(&got)
			if err != nil || !bytes.Equal(got.Bytes(), want) {
				t.Errorf("got %.1000q, %v, want %.1000q", got.Bytes(), err, want)
			}
		})
	}
	readers.Wait()
	if got, err := sum(); err != nil || got != wantHash {
		t.Errorf("got the hash %x, %v, want %x", got, err, wantHash)
	}
	return image.encodeCopy != nil
}

// largeState returns a pointer to a struct with large Go maps: in a field, in a small map and in an
// element of a slice.
func (g generator) largeState() reflect.Value {
	key, elem := pick(g, typesOf("", 0, uint16(0))...), g.anyType(2)
	large := reflect.MapOf(key, elem)
	inElement := reflect.StructOf([]reflect.StructField{{Name: "In", Type: large}})
	state := reflect.New(reflect.StructOf([]reflect.StructField{
		{Name: "Large", Type: large, Tag: `json:",omitempty"`},
		{Name: "Outer", Type: reflect.MapOf(reflect.TypeFor[string](), large)},
		{Name: "List", Type: reflect.SliceOf(inElement)},
		{Name: "Other", Type: elem},
	})).Elem()
	newLarge := func() reflect.Value {
		m := reflect.MakeMap(large)
		for i := range clone.MapEntriesMin + 1 {
			k, v := reflect.ValueOf(i*37%101-9), reflect.Zero(elem)
			if key.Kind() == reflect.String {
				k = reflect.ValueOf(fmt.Sprint("key-", k))
			}
			if i < 4 {
				v = g.valueOf(elem).Elem()
			}
			if m.SetMapIndex(k.Convert(key), v); i == 0 && pick(g, false, false, true) {
				state.Field(3).Set(v) // shared with the entry
			}
		}
		return m
	}
	state.Field(0).Set(newLarge())
	state.Field(1).Set(reflect.MakeMap(state.Field(1).Type()))
	state.Field(1).SetMapIndex(reflect.ValueOf("a"), newLarge())
	state.Field(2).Set(reflect.MakeSlice(state.Field(2).Type(), 1, 1))
	state.Field(2).Index(0).Field(0).Set(pick(g, newLarge(), newLarge(), state.Field(0)))
	return state.Addr()
}

func TestACopyOfARandomStateHasItsBytesAndItsHash(t *testing.T) {
	states := rapid.Custom(func(t *rapid.T) any {
		g := generator{T: t, isWild: rapid.Bool().Draw(t, ""), isUsual: rapid.Bool().Draw(t, "")}
		return g.largeState().Interface()
	})
	rounds, copied := 0, 0
	for round := range sampletest.Rounds(t, 1000) {
		state := states.Example(round)
		if rounds++; checkCopyOf(t, state, func() { erase(state) }) {
			copied++
		}
		if t.Failed() {
			t.Fatalf("round %d: %T", round, state)
		}
	}
	if copied < rounds/2 {
		t.Errorf("%d of %d states were copied", copied, rounds)
	}
}

func TestACopyKeepsTwoIndexesOfTheSameRecords(t *testing.T) {
	type user struct{ Balance int }
	state := &struct {
		ByID   map[int]*user
		ByName map[string]*user
	}{map[int]*user{}, map[string]*user{}}
	for id := range 2 * clone.MapEntriesMin {
		state.ByID[id] = &user{id}
		state.ByName[fmt.Sprint("user", id)] = state.ByID[id]
	}
	if !checkCopyOf(t, state, func() { erase(state) }) {
		t.Error("the state was not copied")
	}
}

func TestACopyFreezesAndReleasesItsCollections(t *testing.T) {
	for name, isShared := range map[string]bool{"streamed": false, "with labels": true} {
		t.Run(name, func(t *testing.T) {
			state := &struct {
				Rows, Again table[int, string]
				List        []int
			}{Rows: tableOf(map[int]string{1: "a"}), List: []int{1}}
			if isShared {
				state.Again = state.Rows
			}
			if !checkCopyOf(t, state, func() { state.Rows.set(1, "b"); state.List[0]++ }) {
				t.Error("the state was not copied")
			}
			if got := state.Rows.stored().frozen.Load(); got != 0 {
				t.Errorf("%d views are left", got)
			}
		})
	}
}

func TestACopyThatIsTooDeepReleasesItsCollections(t *testing.T) {
	state := &struct {
		Rows table[int, string]
		Head *link
	}{tableOf(map[int]string{1: "a"}), listOf(trail.StackDepthMax)}
	image, err := Settings{}.Capture(state, OriginNew, func(schema.Collection) {})
	must(t, err)
	image.Release()
	if got := state.Rows.stored().frozen.Load(); got != 0 {
		t.Errorf("%d views are left", got)
	}
}

func TestAStateIsEncodedAtOnceIfItsCopyWouldBeUnsafeOrSlow(t *testing.T) {
	for name, state := range map[string]any{
		"a key with a pointer": &map[*folded]int{new(folded("a")): 1},
		"a message":            &map[int]*wrapperspb.StringValue{1: wrapperspb.String("a")},
		"a cache": &struct {
			Index map[int]int `json:"-" raftactor:"cache"`
		}{},
	} {
		if checkCopyOf(t, state, func() {}) {
			t.Errorf("%s: the state was copied", name)
		}
	}
}

func TestACopyIsVerifiedUnlessItsTypeIsLossless(t *testing.T) {
	noon := time.Date(2027, 3, 27, 12, 0, 0, 0, time.FixedZone("A", 60))
	twin := noon.In(time.FixedZone("A", 60))
	state := &map[float64]time.Time{0: noon, math.NaN(): twin}
	image, err := plainSettings.Capture(state, OriginNew, attachNothing)
	must(t, err)
	defer image.Release()
	if must(t, image.Verify(io.Discard)); len(image.pieces) == 0 {
		t.Error("a state with floats as keys was not encoded for its verification")
	}
}

func TestAStreamedCopyReportsEachFailure(t *testing.T) {
	errFull := errors.New("full")
	custom, err := time.LoadLocationFromTZData("Office", zoneWithTwoOffsets)
	must(t, err)
	for name, c := range map[string]struct {
		at      time.Time
		failure error
		want    string
	}{
		"of the writer": {time.Time{}, errFull, "full"},
		"of a zone": {time.Unix(1e9, 0).In(custom), nil, `encoding map[string]time.Time["a"]: ` +
			"unknown time zone Office: " + zoneRemedy},
	} {
		state := &map[string]time.Time{"a": c.at}
		image, err := plainSettings.Capture(state, OriginNew, attachNothing)
		must(t, err)
		_, err = image.WriteTo(writerFunc(func([]byte) error { return c.failure }))
		if image.Release(); fmt.Sprint(err) != c.want {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}

// zoneWithTwoOffsets is a file of the time zone database. Its zone moves from +00:01 to +00:02 in
// 1970.
var zoneWithTwoOffsets = []byte("TZif" + string(make([]byte, 16+12)) +
	"\x00\x00\x00\x01\x00\x00\x00\x02\x00\x00\x00\x02" + // the counts of changes, offsets, names
	"\x00\x00\x00\x01\x01" + "\x00\x00\x00\x3c\x00\x00" + "\x00\x00\x00\x78\x00\x00" + "A\x00")

// A ballot has a method that reads its map, and so must never get a stand-in.
type ballot map[int]int

func (b ballot) MarshalJSON() ([]byte, error) { return json.Marshal(map[int]int(b)) }

func TestAStateWhoseMethodReadsAMapIsNotCopied(t *testing.T) {
	state := &struct{ Votes ballot }{ballot{}}
	for n := range clone.MapEntriesMin {
		state.Votes[n] = n
	}
	if checkCopyOf(t, state, func() { erase(state) }) {
		t.Error("the state was copied")
	}
}

func TestTheEntriesOfACopysCollectionAreVerified(t *testing.T) {
	noon := time.Date(2027, 3, 27, 12, 0, 0, 0, time.FixedZone("", 3600))
	twins := map[time.Time]int{noon: 1, noon.In(new(*noon.Location())): 2}
	state := new(tableOf(map[int]map[time.Time]int{1: twins}))
	image, err := plainSettings.Capture(state, OriginNew, attachNothing)
	must(t, err)
	defer image.Release()
	if image.Verify(io.Discard) == nil {
		t.Error("got no error for an entry whose two keys would become one")
	}
}

func TestACopyReportsEachCollectionThatItFreezes(t *testing.T) {
	state, count := new(tableOf(map[int][]int{1: {1}})), 0
	image, err := plainSettings.Capture(state, OriginNew, func(schema.Collection) { count++ })
	must(t, err)
	if image.Release(); count == 0 {
		t.Error("the collection was frozen without a call of found")
	}
}
