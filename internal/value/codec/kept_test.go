package codec

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

type (
	olderItem struct{ Count int }
	newerItem struct {
		Count int
		Gift  string
	}
	cartOf[I any] struct {
		Inline   I
		Pointer  *I
		Pointers []*I
		ByName   map[string]I
		List     []I
	}
	olderCart = cartOf[olderItem]
	newerCart = cartOf[newerItem]
)

var keptSettings = Settings{Zones: ZonesFixed, KeepsUnknownFields: true}

// throughOlder has an older program read and change a state, and returns what the newer one finds.
func throughOlder[O, N any](state *N, change func(*O)) (*N, error) {
	s, kept, older, again := keptSettings, new(KeptFields), new(O), new(N)
	data, err := kept.Encode(s, state)
	if err = errors.Join(err, kept.Decode(s, data, older)); err != nil {
		return nil, err
	}
	change(older)
	for range 2 {
		if data, err = kept.Encode(s, older); err != nil {
			return nil, err
		}
	}
	return again, errors.Join(kept.Verify(s, data, older), kept.Decode(s, data, again))
}

func fullCart() *newerCart {
	shared := &newerItem{2, "b"}
	return &newerCart{
		Inline: newerItem{1, "a"}, Pointer: shared, Pointers: []*newerItem{{3, "c"}, shared},
		ByName: map[string]newerItem{"x": {4, "d"}, "y": {5, "e"}}, List: []newerItem{{Count: 6}},
	}
}

func rearrange[I any](c *cartOf[I]) {
	c.Pointer, c.Pointers = c.Pointers[0], c.Pointers[1:]
	delete(c.ByName, "x")
}

func TestUnknownFieldsStayWithTheirStructs(t *testing.T) {
	got, err := throughOlder(fullCart(), func(c *olderCart) {
		rearrange(c)
		c.Pointer.Count = 11
	})
	want := fullCart()
	rearrange(want)
	want.Pointer.Count = 11
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}

func TestUnknownFieldsKeepTheirMarksAndNotes(t *testing.T) {
	want := &struct {
		At    time.Time
		Zero  *int
		Bytes string
	}{time.Date(2026, 1, 1, 0, 0, 0, 0, time.FixedZone("CET", 3600)), new(0), "\xff"}
	got, err := throughOlder(want, func(*struct{}) {})
	if err != nil || got.At.String() != want.At.String() || got.Zero == nil || got.Bytes != want.Bytes {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}

func errorThroughOlder[O, N any](state *N, change func(*O)) error {
	_, err := throughOlder(state, change)
	return err
}

func TestUnknownFieldsThatCannotBeKeptAreAnError(t *testing.T) {
	type renamed struct {
		Count   int
		Present string `json:",omitempty"`
	}
	shared := new(1)
	for name, err := range map[string]error{
		"in a slice": errorThroughOlder(&newerCart{List: []newerItem{{1, "a"}}}, func(*olderCart) {}),
		"renamed":    errorThroughOlder(&newerItem{1, "a"}, func(*renamed) {}),
		"shared":     errorThroughOlder(&struct{ A, B *int }{shared, shared}, func(*struct{ A *int }) {}),
		"copied": errorThroughOlder(fullCart(), func(c *olderCart) {
			c.List = append(c.List, c.ByName["x"])
			delete(c.ByName, "x")
		}),
	} {
		if !errors.Is(err, ErrUnknownField) {
			t.Errorf("%s: got %v, want ErrUnknownField", name, err)
		}
	}
}

func TestACopyIsNoticedAlthoughAnotherStructGoes(t *testing.T) {
	for name, change := range map[string]func(*olderCart){
		"into a list of fixed length": func(c *olderCart) {
			c.List = append(c.List[1:], c.ByName["x"])
			delete(c.ByName, "x")
		},
		"to another key": func(c *olderCart) {
			c.ByName["z"], c.List = c.ByName["x"], nil
			delete(c.ByName, "x")
		},
		"from a shared pointer": func(c *olderCart) {
			c.ByName["z"] = *c.Pointer
			c.Pointer, c.Pointers = nil, c.Pointers[:1]
		},
	} {
		if err := errorThroughOlder(fullCart(), change); !errors.Is(err, ErrUnknownField) {
			t.Errorf("%s: got %v, want ErrUnknownField", name, err)
		}
	}
}

func TestNeitherASecondPointerNorANewIndexIsACopy(t *testing.T) {
	cart := fullCart()
	cart.List = append(cart.List, newerItem{Count: 7})
	for name, change := range map[string]func(*olderCart){
		"a second pointer": func(c *olderCart) { c.Pointers[0] = c.Pointer },
		"a new index":      func(c *olderCart) { c.List[0], c.List[1] = c.List[1], c.List[0] },
	} {
		if got, err := throughOlder(cart, change); err != nil || got.Pointer.Gift != "b" {
			t.Errorf("%s: got %+v and %v, want the gift b", name, got, err)
		}
	}
}

func TestAnOlderProgramCanClearAFieldWithOmitempty(t *testing.T) {
	type older struct {
		Count int `json:",omitempty"`
	}
	got, err := throughOlder(&newerItem{1, "a"}, func(o *older) { o.Count = 0 })
	if want := (newerItem{0, "a"}); err != nil || *got != want {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}

func TestAStructWithUnknownFieldsIsNotOmittedAsZero(t *testing.T) {
	type older struct {
		Item olderItem `json:",omitzero"`
	}
	state := &struct{ Item newerItem }{newerItem{0, "a"}}
	got, err := throughOlder(state, func(*older) {})
	if want := (newerItem{0, "a"}); err != nil || got.Item != want {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}

func TestTheErrorForARenamingNamesTheDeadFieldsAndTheRemedy(t *testing.T) {
	type next struct{ Count, Points int }
	canary := &struct{ Count, Bonus, Level int }{1, 2, 3}
	got := fmt.Sprint(errorThroughOlder(canary, func(*next) {}))
	if want := `deploy a program that declares "Bonus", "Level"`; !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A padded drops the fields that it does not know, and sets a default.
type padded struct{ Count, Limit int }

func (p *padded) UnmarshalJSON(data []byte) error {
	type plain padded
	*p = padded{Limit: 10}
	return json.Unmarshal(data, (*plain)(p))
}

func TestAFieldThatAMethodDropsIsNoticed(t *testing.T) {
	type gifted struct {
		Count, Gift int
		Limit       int `json:",omitzero"`
	}
	err := errorThroughOlder(&gifted{1, 2, 3}, func(*padded) {})
	if !errors.Is(err, ErrUnknownField) {
		t.Errorf("got %v, want ErrUnknownField", err)
	}
	err = errorThroughOlder(&gifted{1, 2, 0}, func(*padded) {})
	if !errors.Is(err, ErrUnknownField) || !strings.Contains(err.Error(), `"Gift"`) {
		t.Errorf("beside a default: got %v, want an error about the gift", err)
	}
}

// A renumbered reads the field Amount of an older program as Count, and sets a default.
type renumbered struct{ Count, Limit int }

func (r *renumbered) UnmarshalJSON(data []byte) error {
	stored := struct{ Count, Amount, Limit int }{Limit: 10}
	err := json.Unmarshal(data, &stored)
	*r = renumbered{stored.Count + stored.Amount, stored.Limit}
	return err
}

func TestAMethodThatMigratesAFieldMayRetireAnother(t *testing.T) {
	for _, data := range []string{`{"Amount":5}`, `{"Amount":5,"Retired":1}`} {
		var got renumbered
		err := new(KeptFields).Decode(keptSettings, []byte(data), &got)
		if want := (renumbered{5, 10}); err != nil || got != want {
			t.Errorf("%s: got %v and %v, want %v", data, got, err, want)
		}
	}
}

// A choice writes a zero although it is set.
type choice struct{ isSet bool }

func (c choice) MarshalJSON() ([]byte, error) {
	return []byte(map[bool]string{true: "0", false: "null"}[c.isSet]), nil
}

func (c *choice) UnmarshalJSON(data []byte) error {
	c.isSet = string(data) != "null"
	return nil
}

func TestAnOwnEncodingThatLooksLikeZeroIsKept(t *testing.T) {
	zeros := json.RawMessage(`{"a":0}`)
	want := &struct {
		Raw    json.RawMessage
		Inner  struct{ Raw json.RawMessage }
		ByName map[string]json.RawMessage
		Choice choice
	}{Raw: zeros, ByName: map[string]json.RawMessage{"x": zeros}}
	want.Inner.Raw, want.Choice.isSet = zeros, true
	got, err := throughOlder(want, func(*struct{}) {})
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}
