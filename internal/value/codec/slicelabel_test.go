package codec

import (
	"bytes"
	"cmp"
	"io"
	"net"
	"reflect"
	"strings"
	"testing"

	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/schema"
)

// isOneSlice reports whether two slices that are not empty have the same memory.
func isOneSlice[T any](a, b []T) bool { return len(a) == len(b) && &a[0] == &b[0] }

type scoreboard struct{ Scores, Shown []int }

func newScoreboard(scores ...int) scoreboard { return scoreboard{scores, scores} }

func TestASliceInTwoPlacesStaysOneSlice(t *testing.T) {
	type points []int
	type match struct {
		Scores     []int
		Named      points
		Behind, At *[]int
		InEntry    table[string, scoreboard]
		InMaps     []map[string][]int
		Data, Copy []byte
		From, To   net.IP
	}
	scores, data, ip := make([]int, 2, 8), []byte("tea"), net.ParseIP("::1")
	pointer := new(scores)
	state := &match{
		scores, scores, pointer, pointer, tableOf(map[string]scoreboard{"a": {Shown: scores}}),
		[]map[string][]int{{"a": scores, "b": {0, 0}}},
		data, data, ip, ip,
	}
	for way, got := range map[string]*match{
		"a snapshot": restored(t, state).(*match), "a clone": clone.Of(state),
	} {
		var inEntry []int
		for _, value := range got.InEntry.stored().Entries {
			inEntry = schema.PointerTo[scoreboard](value).Shown
		}
		for i, other := range [][]int{got.Named, *got.Behind, inEntry, got.InMaps[0]["a"]} {
			if !isOneSlice(got.Scores, other) || cap(other) != len(other) {
				t.Errorf("%s has split slice %d, or has left room for an append", way, i)
			}
		}
		if !isOneSlice(got.Data, got.Copy) || !isOneSlice(got.From, got.To) || got.Behind != got.At {
			t.Errorf("%s has split the bytes or the pointer", way)
		}
		if isOneSlice(got.Scores, got.InMaps[0]["b"]) || isOneSlice(got.Scores, scores) {
			t.Errorf("%s has joined two slices", way)
		}
	}
}

func TestOnlyASliceWithTheSameMemoryGetsALabel(t *testing.T) {
	roles, empty, sizeless := []string{"read", "write"}, make([]int, 0, 4), make([]struct{}, 2)
	for _, state := range []any{
		&[][]string{roles, roles[:1], roles[1:]}, &[][]int{empty, empty, {}, {}},
		&[][]struct{}{sizeless, sizeless},
	} {
		if data := snapshot(t, state); bytes.Contains(data, []byte(sliceOpener)) {
			t.Errorf("got %q, want no label", data)
		}
	}
	const want = "[[\"read\"]\n\r \t\n,[\"read\",\"write\"],[\"read\"]\n\r \t\n]"
	if got := snapshot(t, &[][]string{roles[:1], roles, roles[:1]}); string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAGoMapJoinsOnlyTheSlicesOfEachEntryOfACollection(t *testing.T) {
	type boards = table[int, scoreboard]
	state := &[2]boards{
		tableOf(map[int]scoreboard{1: newScoreboard(1), 2: newScoreboard(2)}),
		tableOf(map[int]scoreboard{1: newScoreboard(3)}),
	}
	var got [2]map[int]scoreboard
	must(t, decode(bytes.NewReader(snapshot(t, state)), &got, false))
	for i, b := range []scoreboard{got[0][1], got[0][2], got[1][1]} {
		if !isOneSlice(b.Scores, b.Shown) || b.Scores[0] != i+1 {
			t.Errorf("board %d: got %v, want one slice with %d", i, b, i+1)
		}
	}
}

func TestASliceWhoseTypeHasChangedIsNotJoined(t *testing.T) {
	var got struct {
		Scores []int8
		Shown  []float64
	}
	must(t, decode(bytes.NewReader(snapshot(t, new(newScoreboard(3)))), &got, false))
	if got.Scores[0] != 3 || got.Shown[0] != 3 {
		t.Errorf("got %v, want 3 twice", got)
	}
}

func TestAnIncompleteLabelOfASliceIsAnError(t *testing.T) {
	for _, data := range []string{"[[1]\n\r \t", "[[1]\n\r \t,[1]\n]"} {
		wantError(t, decode(strings.NewReader(data), new([][]int), false), "incomplete label")
	}
}

func TestAKeptFieldKeepsItsSharedSlices(t *testing.T) {
	type newer struct {
		Known scoreboard
		Inner struct{ List, Added, Again []int }
	}
	type older struct {
		Known scoreboard
		Inner struct{ List []int }
	}
	state := new(newer)
	state.Inner.List, state.Inner.Added = []int{1}, []int{2}
	state.Inner.Again = state.Inner.Added
	got, err := throughOlder(state, func(o *older) { o.Known = newScoreboard(o.Inner.List...) })
	must(t, err)
	if !isOneSlice(got.Inner.Added, got.Inner.Again) || got.Inner.Added[0] != 2 ||
		!isOneSlice(got.Known.Shown, got.Inner.List) || got.Inner.List[0] != 1 {
		t.Errorf("got %v, want one slice with 1, and one with 2", got)
	}
}

// BenchmarkSlices has states of 100,000 entries, whose slices are their own or one constant.
func BenchmarkSlices(b *testing.B) {
	type user struct {
		Name  string
		Roles []string
	}
	roles := []string{"read", "write"}
	for kind, rolesOf := range map[string]func() []string{
		"own":      func() []string { return []string{"read", "write"} },
		"constant": func() []string { return roles },
	} {
		var ordered table[int, user]
		plain := map[int]user{}
		for i := range 100_000 {
			plain[i] = user{"someone@example.com", rolesOf()}
			ordered.set(i, plain[i])
		}
		for name, state := range map[string]any{kind + "/Map": &ordered, kind + "/map": &plain} {
			captureAnd := func(use func(*Image) error) error {
				m, err := capture(state, attachNothing)
				if err != nil {
					return err
				}
				defer m.Release()
				return use(m)
			}
			run(b, name+"/pause", 0, func() error {
				return captureAnd(func(*Image) error { return nil })
			})
			run(b, name+"/snapshot", 0, func() error {
				return captureAnd(func(m *Image) error {
					return cmp.Or(m.Verify(io.Discard), ignoring(m.WriteTo(io.Discard)))
				})
			})
			data, t := snapshot(b, state), reflect.TypeOf(state).Elem()
			run(b, name+"/restore", len(data), func() error {
				return decode(bytes.NewReader(data), reflect.New(t).Interface(), false)
			})
		}
	}
}
