package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

// A shelf has a hidden field, and methods that edit it as its field Edit says.
type shelf struct {
	Edit   string
	Schema int
	Items  []int
	Name   string
	Price  float64
	At     time.Time
	Limits map[string]int
	hidden int
	queue  []int
}

type shelfFields shelf

type shelfJSON struct {
	shelfFields
	Hidden int
	Queue  []int
}

func (s shelf) MarshalJSON() ([]byte, error) {
	switch s.Edit {
	case "rounds":
		s.Price, s.At = math.Round(s.Price*100)/100, s.At.Truncate(time.Second)
	case "hides a name":
		s.Name = "***"
	case "replaces a name by a default":
		s.Name = ""
	case "omits a price":
		s.Price = 0
	}
	return json.Marshal(shelfJSON{shelfFields(s), s.hidden, s.queue})
}

func (s *shelf) UnmarshalJSON(data []byte) error {
	var x shelfJSON
	err := json.Unmarshal(data, &x)
	*s = shelf(x.shelfFields)
	switch s.hidden, s.queue = x.Hidden, x.Queue; s.Edit {
	case "sets a default", "hides a name":
		s.Schema = max(s.Schema, 1)
	case "sets a hidden default":
		s.hidden = max(s.hidden, 10)
	case "adds a key":
		s.Limits["default"] = 10
	case "sorts":
		slices.Sort(s.Items)
	case "replaces a name by a default":
		s.Name = "Derived"
	case "sorts what it hides":
		slices.Sort(s.queue)
	case "folds":
		s.Name = strings.ToLower(s.Name)
	case "forgets a name":
		s.Name = ""
	case "forgets a hidden field":
		s.hidden = 0
	case "forgets an item":
		s.Items = s.Items[1:]
	}
	return err
}

func shelfThat(edit string) shelf {
	return shelf{
		Edit: edit, Items: []int{1, 0}, Name: "Tea", Price: 19.999, At: time.Unix(5, 5).UTC(),
		Limits: map[string]int{"ann": 1}, hidden: 1, queue: []int{2, 1},
	}
}

// write returns the snapshot of a state, as a member writes it.
func write(s Settings, state any, o Origin) (*bytes.Buffer, error) {
	m, err := s.Capture(state, o, nil)
	if err != nil {
		return nil, err
	}
	defer m.Release()
	var data bytes.Buffer
	if err = m.Verify(io.Discard); err == nil {
		_, err = m.WriteTo(&data)
	}
	return &data, err
}

func TestASnapshotFailsOnAnEditAndOnALoss(t *testing.T) {
	for _, edit := range []string{
		"sets a default", "sets a hidden default", "adds a key", "sorts", "folds", "rounds",
		"hides a name", "omits a price", "replaces a name by a default", "sorts what it hides",
		"forgets a name", "forgets a hidden field", "forgets an item",
	} {
		for _, state := range []any{new(shelfThat(edit)), new(tableOf(map[int]shelf{1: shelfThat(edit)}))} {
			_, err := write(Settings{}, state, OriginNew)
			wantError(t, err, "codec.shelf does not restore it")
		}
	}
}

// An older snapshot may contain a value that the methods change when they restore it.
func TestAnEditOfARestoredValueKeepsItsHash(t *testing.T) {
	for _, edit := range []string{"sets a default", "sets a hidden default", "adds a key", "folds"} {
		state, again := shelfThat(edit), new(shelf)
		data, err := state.MarshalJSON()
		must(t, errors.Join(err, decode(bytes.NewReader(data), again, false)))
		if hashOf(t, again) != hashOf(t, &state) {
			t.Errorf("a shelf that %s: a restored member would report a difference", edit)
		}
	}
}

// Its methods restore the parents, and an empty list in place of nil.
func TestAGraphThatOnlyItsMethodsCanEncodeHasSnapshots(t *testing.T) {
	parent := &family{}
	parent.change()
	families := restored(t, new(tableOf(map[int]*family{1: parent}))).(*table[int, *family])
	got := families.stored().all[0].value
	if got.Children[0].Parent != got {
		t.Errorf("got %+v", got)
	}
}

type money float64

func (m money) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "%.2f", float64(m)), nil }

func TestACommandMayRoundOnlyWhatIsRound(t *testing.T) {
	command := struct{ Amount money }{23.7}
	data, err := marshalCommand(&command)
	if must(t, err); readable(data) != `{"Amount":23.70}` {
		t.Errorf("got %s", data)
	}
	command.Amount = 23.7881
	_, err = marshalCommand(&command)
	wantError(t, err, ".Amount comes back changed")
}

// A roster keeps the order of its names, and has a Go map.
type roster struct {
	names  []string
	scores map[string]int
}

func (r roster) MarshalJSON() (data []byte, _ error) {
	for _, name := range r.names {
		data = fmt.Appendf(data, ",%q:%d", name, r.scores[name])
	}
	return fmt.Appendf(nil, "{%s}", data[1:]), nil
}

func (*roster) UnmarshalJSON([]byte) error { return errForOthers }

// A rights writes its names in the order of a Go map that is no part of it.
type rights struct{ bits int }

func (r rights) MarshalJSON() ([]byte, error) {
	var names []string
	for bit, name := range map[int]string{1: "read", 2: "write"} {
		if r.bits&bit != 0 {
			names = append(names, name)
		}
	}
	return json.Marshal(names)
}

func (r *rights) UnmarshalJSON(data []byte) error {
	r.bits = bytes.Count(data, []byte("read")) + 2*bytes.Count(data, []byte("write"))
	return nil
}

func TestTheOrderOfAnOwnEncodingCountsUnlessItIsRandom(t *testing.T) {
	ann := &roster{[]string{"ann", "bob"}, map[string]int{"ann": 100}}
	bob := &roster{[]string{"ann", "bob"}, map[string]int{"bob": 100}}
	if hashOf(t, ann) == hashOf(t, bob) {
		t.Error("the hash does not show a swap")
	}
	if Diff(ann, &roster{[]string{"bob", "ann"}, ann.scores}) == "" {
		t.Error("Diff does not show another order")
	}
	for range 100 {
		restored(t, new(setOf("ann", "bob")))
		restored(t, &rights{3})
	}
}

// An aliased has the usual UnmarshalJSON, which drops unknown fields. Its next release has two
// more.
type (
	aliased     struct{ URL string }
	aliasedNext struct{ URL, Url, Note string }
)

func (a *aliased) UnmarshalJSON(data []byte) error {
	type plain aliased
	return json.Unmarshal(data, (*plain)(a))
}

func (a *aliasedNext) UnmarshalJSON(data []byte) error {
	type plain aliasedNext
	return json.Unmarshal(data, (*plain)(a))
}

func TestARollbackReportsWhatAMethodDrops(t *testing.T) {
	for newer, isDropped := range map[aliasedNext]bool{{URL: "a"}: false, {URL: "a", Note: "paid"}: true} {
		var got aliased
		var remarks Remarks
		data := snapshot(t, &newer)
		_, err := Settings{Remarks: &remarks}.Decode(bytes.NewReader(data), &got, false)
		if must(t, err); got.URL != "a" || (remarks.Dropped != nil) != isDropped {
			t.Errorf("%+v: got %+v and the warning %v", newer, got, remarks.Dropped)
		}
		if err := decode(bytes.NewReader(data), &got, false); errors.Is(err, ErrUnknownField) != isDropped {
			t.Errorf("%+v: without Remarks, got %v", newer, err)
		}
	}
}

// A renamed moves an old field to a new one.
type renamed struct {
	Link  string
	Notes []struct{ Text, Color string }
}

func (r *renamed) UnmarshalJSON(data []byte) error {
	type plain renamed
	old := struct {
		*plain
		URL *string
	}{(*plain)(r), &r.Link}
	err := json.Unmarshal(data, &old)
	slices.Reverse(r.Notes) // as in a set
	return err
}

func TestAMethodThatMovesValuesDropsNone(t *testing.T) {
	var got renamed
	must(t, decode(strings.NewReader(`{"URL":"a","Notes":[{"Text":"b"},{"Text":""}]}`), &got, false))
	if got.Link != "a" {
		t.Errorf("got %+v", got)
	}
}

// A route is a key whose words have a meaning by their order.
type route struct{ from, to string }

func (r route) MarshalText() ([]byte, error) { return []byte(r.from + "|" + r.to), nil }

func (r *route) UnmarshalText(text []byte) error {
	r.from, r.to, _ = strings.Cut(string(text), "|")
	return nil
}

func TestKeysWithTheSameHashKeepTheirOrder(t *testing.T) {
	type trip struct{ Way route }
	there, back, utc := route{"a", "b"}, route{"b", "a"}, time.Unix(1, 0).UTC()
	for _, state := range []any{
		&map[route]int{there: 1, back: 2}, &map[trip]int{{there}: 1, {back}: 2},
		&map[time.Time]int{utc: 1, utc.In(time.FixedZone("GMT", 0)): 2},
	} {
		first := hashOf(t, state)
		for range 100 {
			if hashOf(t, state) != first || Diff(state, state) != "" {
				t.Fatalf("a %T differs from itself", state)
			}
		}
	}
}

// An amount is never empty as a text.
type amount struct{ cents int }

func (a amount) MarshalText() ([]byte, error) { return fmt.Append(nil, a.cents), nil }

func (a *amount) UnmarshalText(text []byte) error {
	_, err := fmt.Sscan(string(text), &a.cents)
	return err
}

// A ledger forgets its limit and the owners of its items, and gives these a default.
type ledger struct {
	Items []ledgerItem
	Limit amount
	cache int
}

type ledgerItem struct {
	Owner   string
	Version int
}

func (l ledger) MarshalJSON() ([]byte, error) { return json.Marshal(l.Items) }

func (l *ledger) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, &l.Items)
	l.cache = 0
	for i := range l.Items {
		l.Items[i] = ledgerItem{Version: 1}
	}
	return err
}

func TestALossThatLooksLikeAnEditFailsTheSnapshot(t *testing.T) {
	for _, state := range []*ledger{{Items: []ledgerItem{{Owner: "ann"}}}, {Limit: amount{5}}} {
		if _, err := write(Settings{}, state, OriginNew); err == nil {
			t.Errorf("the snapshot of %+v has succeeded", state)
		}
	}
}
