package codec

import (
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/value/codec/schema"
)

// Types as programs have them.

// A phase has names, which it cannot parse.
type phase int

func (p phase) MarshalText() ([]byte, error) {
	return []byte([]string{"waiting", "running"}[p]), nil
}

type secret string

func (secret) MarshalJSON() ([]byte, error) { return []byte(`"***"`), nil }

// A folded loses the case of its letters.
type folded string

func (f folded) MarshalText() ([]byte, error) { return []byte(strings.ToLower(string(f))), nil }

func (f *folded) UnmarshalText(text []byte) error {
	*f = folded(text)
	return nil
}

// An order adds a computed field.
type order struct {
	Price, Count int
	Notes        []string
}

func (o order) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{
		"Price": o.Price, "Count": o.Count, "Total": o.Price * o.Count,
		"Notes": append([]string{}, o.Notes...),
	})
}

// A set writes its elements in a random order.
type set struct{ has map[string]bool }

func (s set) MarshalJSON() ([]byte, error) { return json.Marshal(slices.Collect(maps.Keys(s.has))) }

func (s *set) UnmarshalJSON(data []byte) error {
	var all []string
	err := json.Unmarshal(data, &all)
	*s = setOf(all...)
	return err
}

func setOf(all ...string) set {
	s := set{map[string]bool{}}
	for _, name := range all {
		s.has[name] = true
	}
	return s
}

// A catalog has a cache, which decoding drops.
type catalog struct {
	Names []string
	mu    sync.Mutex
	cache map[string]int `raftactor:"cache"`
}

func (c *catalog) UnmarshalJSON(data []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	type plain catalog
	return json.Unmarshal(data, (*plain)(c))
}

// An account loses its password, and cannot be encoded without its methods.
type account struct {
	Password string
	logins   int
}

func (a account) MarshalJSON() ([]byte, error)     { return json.Marshal(a.logins) }
func (a *account) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &a.logins) }

// A family restores the pointers to parents.
type family struct {
	Parent   *family
	Children []*family
}

func (f *family) MarshalJSON() ([]byte, error) {
	return json.Marshal(append([]*family{}, f.Children...))
}

func (f *family) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, &f.Children)
	for _, child := range f.Children {
		child.Parent = f
	}
	return err
}

type date struct{ time.Time }

type link struct{ Next *link }

func listOf(length int) (head *link) {
	for range length {
		head = &link{head}
	}
	return head
}

// A chain is a link that marshals itself.
type chain struct{ Next *chain }

func (c chain) MarshalJSON() ([]byte, error) {
	type plain chain
	return json.Marshal(plain(c))
}

type wrapper struct {
	wrapperspb.StringValue
	Balance int
	count   int
}

type pointerWrapper struct {
	*wrapperspb.StringValue
	Balance int
}

// Base is exported, so that it can be embedded by a pointer.
type Base struct {
	ID   int    `json:"id,omitempty"`
	Note string `json:",omitzero"`
}

type hidden struct{ Depth int8 }

type derived struct {
	*Base
	hidden
	Ratio float32 `json:"ratio,string"`
}

// The functions of a program with fixed zones.
var (
	plainSettings    = Settings{Zones: ZonesFixed}
	marshalCommand   = plainSettings.MarshalCommand
	unmarshalLenient = plainSettings.UnmarshalLenient
)

func capture(state any, found func(schema.Collection)) (*Image, error) {
	return plainSettings.Capture(state, OriginOld, found)
}

func decode(r io.Reader, state any, lenient bool) error {
	_, err := plainSettings.Decode(r, state, lenient)
	return err
}

// asCommand returns the command that the apply function gets, if the leader accepts it.
func asCommand(t failer, value any) any {
	t.Helper()
	data, err := marshalCommand(value)
	must(t, err)
	must(t, UnmarshalProposed(data, zeroLike(value)))
	got := zeroLike(value)
	must(t, plainSettings.UnmarshalCommand(data, got, OriginNew))
	return got
}

// asResult returns the result that the caller gets.
func asResult(t failer, value any) any {
	t.Helper()
	data, err := Default{}.Marshal(value)
	must(t, err)
	got := zeroLike(value)
	must(t, unmarshalLenient(data, got))
	return got
}
