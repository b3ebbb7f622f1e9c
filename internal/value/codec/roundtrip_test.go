package codec

import (
	"bytes"
	"container/list"
	"encoding/gob"
	"encoding/json"
	"math/big"
	"net"
	"net/netip"
	"net/url"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// A boxed stores its content with encoding/json, and a forgetful does not store it.
type (
	boxed[T any]     struct{ content T }
	forgetful[T any] struct{ content T }
)

func (b *boxed[T]) MarshalJSON() ([]byte, error)    { return json.Marshal(&b.content) }
func (b *boxed[T]) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &b.content) }
func (*forgetful[T]) MarshalJSON() ([]byte, error)  { return []byte("0"), nil }
func (*forgetful[T]) UnmarshalJSON([]byte) error    { return nil }

func box[T any](content T) *boxed[T]        { return &boxed[T]{content} }
func forget[T any](content T) *forgetful[T] { return &forgetful[T]{content} }

// A preset forgets its limit, which a constructor sets.
type preset struct{ limit int }

func (preset) MarshalText() ([]byte, error)  { return nil, nil }
func (p *preset) UnmarshalText([]byte) error { p.limit = 1000; return nil }

// A dateOnly loses its hours.
type dateOnly time.Time

func (d dateOnly) MarshalText() ([]byte, error) {
	return time.Time(d).AppendFormat(nil, time.DateOnly), nil
}

func (d *dateOnly) UnmarshalText(text []byte) error {
	t, err := time.Parse(time.DateOnly, string(text))
	*d = dateOnly(t)
	return err
}

// An address is a URL with the usual methods.
type address struct{ url *url.URL }

func (a address) MarshalText() ([]byte, error) { return a.url.MarshalBinary() }

func (a *address) UnmarshalText(text []byte) (err error) {
	a.url, err = url.Parse(string(text))
	return err
}

func TestAChangeOfAHiddenPartFailsSnapshotsAndCommands(t *testing.T) {
	waiting, counted, registry := list.New(), new(forgetful[atomic.Int64]), new(forgetful[sync.Map])
	waiting.PushBack(1)
	counted.content.Add(1)
	registry.content.Store("a", 1)
	third := new(big.Float).SetPrec(200).Quo(big.NewFloat(1), big.NewFloat(3))
	for want, value := range map[string]any{
		"[bool].content":            forget(true),
		"[*int].content":            forget(new(0)),
		"time.Time].content":        forget(time.Unix(5, 0)),
		"big.Int].content":          forget(big.NewInt(5)),
		"big.Float].content":        forget(third),
		"netip.Addr].content":       forget(netip.IPv6Loopback()),
		"list.List].content":        forget(waiting),
		"StringValue].content":      forget(wrapperspb.String("a")),
		"Int64].content":            counted,
		"sync.Map].content":         registry,
		"must keep its type":        box[any](5),
		".content[].hidden":         box([]struct{ Shown, hidden int }{{1, 0}, {1, 2}}),
		"preset.limit":              &preset{500},
		"codec.dateOnly comes back": new(dateOnly(time.Unix(5, 0))),
		"codec.preset":              &map[preset]int{{500}: 1},
		".content comes":            new(tableOf(map[int]*forgetful[[1]string]{1: forget([1]string{"a"})})),
	} {
		_, errState := write(Settings{}, value, OriginNew)
		wantError(t, errState, want, "comes back changed")
		_, errCommand := marshalCommand(value)
		wantError(t, errCommand, "comes back changed")
	}
}

// A circle has many layouts for one content, and so has tagged its fields.
type circle struct {
	slots [3]int `raftactor:"cache"`
	head  int    `raftactor:"cache"`
}

func (r circle) MarshalJSON() ([]byte, error) {
	return json.Marshal(append(r.slots[r.head:], r.slots[:r.head]...))
}

func (r *circle) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &r.slots) }

// An eager replaces a nil map by an empty one.
type eager struct{ counts map[string]int }

func (e eager) MarshalJSON() ([]byte, error) { return json.Marshal([]any{e.counts}) }

func (e *eager) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, &[]any{&e.counts})
	if e.counts == nil {
		e.counts = map[string]int{}
	}
	return err
}

func TestCorrectTypesNeedNoTag(t *testing.T) {
	type guarded struct {
		mu   sync.Mutex
		once *sync.Once
		N    int
	}
	locked := box(&guarded{once: new(sync.Once), N: 1})
	locked.content.mu.Lock()
	emptied := list.New()
	emptied.Remove(emptied.PushBack(1))
	now := time.Now()
	for name, value := range map[string]any{
		"numbers":          box([]*big.Rat{big.NewRat(2, 4), new(big.Rat), nil}),
		"a zero with room": box(new(big.Int).Sub(big.NewInt(5), big.NewInt(5))),
		"a float":          box(big.NewFloat(0.1)),
		"addresses":        box([]netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), {}}),
		"a short IP":       box(net.IP{10, 0, 0, 1}),
		"a URL":            &address{&url.URL{Scheme: "a", User: url.User("b"), Host: "c", Path: "d e"}},
		"times":            box([]*time.Time{&now, &now, new(now.In(berlin(t))), {}}),
		"a message":        box(wrapperspb.String("a")),
		"locks":            locked,
		"an empty list":    forget(emptied),
		"an empty map":     forget(map[int]int{}),
		"a float in any":   box[any](map[string]any{"a": 1.5}),
		"raw JSON":         box([]json.RawMessage{[]byte(`{"a": 1}`), nil}),
		"a nil map":        new(eager),
		"a set":            new(setOf("a", "b", "c")),
		"a tagged layout":  &circle{[3]int{1, 2, 3}, 1},
	} {
		_, errState := write(Settings{}, value, OriginNew)
		if _, errCommand := marshalCommand(value); errState != nil || errCommand != nil {
			t.Errorf("%s: got %v and %v", name, errState, errCommand)
		}
	}
	if got := restored(t, &circle{[3]int{1, 2, 3}, 1}).(*circle); got.slots != [3]int{2, 3, 1} {
		t.Errorf("got %v", got)
	}
}

func TestATaggedCacheNeedsNoMethods(t *testing.T) {
	type totals struct {
		Items []int
		sum   func() int `raftactor:"cache"`
	}
	s := tableOf(map[int]totals{1: {[]int{1}, func() int { return 1 }}})
	must(t, checkType[table[int, totals]]("state"))
	got := restored(t, &s).(*table[int, totals]).stored().all[0].value
	if len(got.Items) != 1 || got.sum != nil || clone.IsSafe(reflect.TypeFor[totals]()) {
		t.Errorf("got %+v, or a Map would clone the cache", got)
	}
}

func TestAnOriginalFindsWhatACodecLoses(t *testing.T) {
	type state struct {
		Limit       *int
		First, Last *link
		Tags        []string
		cache       int `raftactor:"cache"`
	}
	shared := listOf(2)
	for want, s := range map[string]*state{
		"":                   {Limit: new(1), First: shared, Tags: []string{}, cache: 1},
		"state.Limit comes":  {Limit: new(0)},
		"state.Last is in t": {First: shared, Last: shared},
	} {
		original, err := RecordState(s)
		must(t, err)
		var data bytes.Buffer
		must(t, gob.NewEncoder(&data).Encode(s))
		*s = state{}
		must(t, gob.NewDecoder(&data).Decode(s))
		if err := original.Check(s); want == "" {
			must(t, err)
		} else {
			wantError(t, err, want)
		}
	}
}

// A hiddenList writes only its length.
type hiddenList struct{ head *link }

func (l hiddenList) MarshalJSON() ([]byte, error) {
	length := 0
	for at := l.head; at != nil; at = at.Next {
		length++
	}
	return json.Marshal(length)
}

func (l *hiddenList) UnmarshalJSON(data []byte) error {
	var length int
	err := json.Unmarshal(data, &length)
	l.head = listOf(length)
	return err
}

func TestADeepStateIsReadButNotWritten(t *testing.T) {
	const levels = trail.WrittenDepthMax + 2
	_, err := write(Settings{}, listOf(levels), OriginNew)
	wantError(t, err, "deeper than 20000 levels: use a slice")
	stored := strings.Repeat(`{"Next":`, levels) + "null" + strings.Repeat("}", levels)
	must(t, decode(strings.NewReader(stored), new(link), false))

	_, err = write(Settings{}, &hiddenList{listOf(levels)}, OriginNew)
	must(t, err)
	short, long := &hiddenList{listOf(levels)}, &hiddenList{listOf(levels + 1)}
	original, err := RecordState(short)
	must(t, err)
	wantError(t, original.Check(long), "comes back changed")
}

// A copy would take memory for each level, before the encoder could refuse the state.
func TestADeepStateIsEncodedWithoutACopy(t *testing.T) {
	capture := func(levels int) (*Image, error) {
		return Settings{}.Capture(listOf(levels), OriginNew, func(schema.Collection) {})
	}
	_, err := capture(trail.WrittenDepthMax + 2)
	wantError(t, err, "deeper than 20000 levels")

	image, err := capture(trail.StackDepthMax)
	must(t, err)
	defer image.Release()
	var got strings.Builder
	_, err = image.WriteTo(&got)
	must(t, err)
	if levels := strings.Count(got.String(), `"Next"`); levels < trail.StackDepthMax-1 {
		t.Errorf("got %d levels, want %d", levels, trail.StackDepthMax)
	}
}
