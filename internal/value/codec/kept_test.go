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
	again, _, err := doubtsThroughOlder(state, change)
	return again, err
}

// doubtsThroughOlder also returns the doubts of the older program.
func doubtsThroughOlder[O, N any](state *N, change func(*O)) (_ *N, doubts Doubts, _ error) {
	s, kept, older, again := keptSettings, new(KeptFields), new(O), new(N)
	data, err := kept.Encode(s, state)
	if err = errors.Join(err, kept.Decode(s, data, older)); err != nil {
		return nil, doubts, err
	}
	doubts = kept.Doubts
	change(older)
	for range 2 {
		if data, err = kept.Encode(s, older); err != nil {
			return nil, doubts, err
		}
		doubts.Misplaced = errors.Join(doubts.Misplaced, kept.Doubts.Misplaced)
	}
	return again, doubts, errors.Join(kept.Decode(s, data, new(O)), kept.Decode(s, data, again))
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
		c.Inline.Count, c.Pointer.Count, c.ByName["y"] = 10, 11, olderItem{12}
	})
	want := fullCart()
	rearrange(want)
	want.Inline.Count, want.Pointer.Count, want.ByName["y"] = 10, 11, newerItem{12, "e"}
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
	got, err := throughOlder(cart, func(c *olderCart) {
		c.Pointers[0], c.List[0], c.List[1] = c.Pointer, c.List[1], c.List[0]
	})
	if err != nil || got.Pointers[0].Gift != "b" {
		t.Errorf("got %+v and %v, want the gift b", got, err)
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
	state := &struct{ Item newerItem }{newerItem{1, "a"}}
	got, err := throughOlder(state, func(o *older) { o.Item.Count-- })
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
	_, doubts, err := doubtsThroughOlder(&gifted{1, 2, 0}, func(*padded) {})
	if err != nil || !strings.Contains(fmt.Sprint(doubts.Misplaced), `"Gift"`) {
		t.Errorf("beside a default: got %v and %v, want a doubt about the gift", doubts, err)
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
