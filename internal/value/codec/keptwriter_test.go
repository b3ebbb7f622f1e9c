package codec

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"example.com/raftactor/internal/harness/sampletest"
)

// doubtAbout returns the error of an older program that changes a state, as text.
func doubtAbout[O, N any](state *N, change func(*O)) string {
	return fmt.Sprint(errorThroughOlder(state, change))
}

// A sealed encodes an item by its own methods.
type sealed struct{ Item olderItem }

func (s sealed) MarshalText() ([]byte, error) { return fmt.Append(nil, s.Item.Count), nil }

func (s *sealed) UnmarshalText(text []byte) error {
	_, err := fmt.Sscan(string(text), &s.Item.Count)
	return err
}

func TestAFieldThatMayBeMisplacedIsAnError(t *testing.T) {
	type order[I any] struct {
		Number int
		Item   I
		Lines  table[int, int]
	}
	type open[I any] struct{ Open order[I] }
	type archive[I, A any] struct {
		Open    *I
		Archive A
	}
	const none, stays, dropped = "<nil>", "may land in the wrong object", "would be lost with"
	gift := newerItem{1, "a"}
	withLines := &open[newerItem]{order[newerItem]{Item: gift}}
	withLines.Open.Lines.set(1, 1)
	for name, c := range map[string]struct{ got, want string }{
		"a read":           {doubtAbout(fullCart(), func(*olderCart) {}), none},
		"the state itself": {doubtAbout(&gift, func(i *olderItem) { i.Count++ }), none},
		"behind a pointer": {
			doubtAbout(fullCart(), func(c *olderCart) { c.Pointer.Count++ }), none,
		},
		"a neighbour": {
			doubtAbout(fullCart(), func(c *olderCart) { c.List[0].Count++ }), none,
		},
		"a removal": {doubtAbout(fullCart(), rearrange[olderItem]), none},
		"a field": {
			doubtAbout(fullCart(), func(c *olderCart) { c.Inline.Count++ }), ".Inline " + stays,
		},
		"an entry": {
			doubtAbout(fullCart(), func(c *olderCart) { c.ByName["y"] = olderItem{} }),
			`.ByName["y"] ` + stays,
		},
		"the struct around it, before a Map": {
			doubtAbout(withLines, func(s *open[olderItem]) { s.Open.Number++ }), stays,
		},
		"an embedded struct": {
			doubtAbout(&gift, func(s *struct{ olderItem }) { s.olderItem = olderItem{2} }), stays,
		},
		"a move to a field": {
			doubtAbout(&archive[newerItem, olderItem]{Open: &gift},
				func(s *archive[olderItem, olderItem]) { s.Open, s.Archive = nil, *s.Open }),
			dropped,
		},
		"a move into an own encoding": {
			doubtAbout(&archive[newerItem, sealed]{Open: &gift},
				func(s *archive[olderItem, sealed]) { s.Open, s.Archive.Item = nil, *s.Open }),
			dropped,
		},
		"a move that a Map may hide": {
			doubtAbout(&archive[newerItem, table[int, olderItem]]{Open: &gift},
				func(s *archive[olderItem, table[int, olderItem]]) { s.Open = nil }), dropped,
		},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%s: got %s, want %q", name, c.got, c.want)
		}
	}
}

// The newer version of a shop has a further field in A, and one in B.
type (
	shopOf[A, B any] struct {
		Open, Last billOf[A, B]
		Desk       struct{ Bill billOf[A, B] }
		Pointers   [2]*billOf[A, B]
		ByName     map[int]billOf[A, B]
		List       []billOf[A, B]
	}
	billOf[A, B any] struct {
		Number  int
		Terms   A
		Address B
	}
	olderTerms struct{ Days int }
	newerTerms struct{ Days, Refund int }
	newerZip   struct{ Zip int }
	olderShop  = shopOf[olderTerms, struct{}]
	newerShop  = shopOf[newerTerms, newerZip]
)

// shopPlaces is the number of places for bills. Those from shopFields on can be empty.
const shopFields, shopPlaces = 3, 9

// take removes the bill at a place, and leaves a new one if the place cannot be empty.
func (s *shopOf[A, B]) take(place, number int) (b billOf[A, B], ok bool) {
	switch {
	case place < shopFields:
		at := [...]*billOf[A, B]{&s.Open, &s.Last, &s.Desk.Bill}[place]
		b, *at, ok = *at, billOf[A, B]{Number: number}, true
	case place < 5 && s.Pointers[place-3] != nil:
		b, s.Pointers[place-3], ok = *s.Pointers[place-3], nil, true
	case place >= 5 && place < 8:
		b, ok = s.ByName[place]
		delete(s.ByName, place)
	case place == 8 && len(s.List) > 0:
		b, s.List, ok = s.List[0], s.List[1:], true
	}
	return b, ok
}

func (s *shopOf[A, B]) put(place int, b billOf[A, B]) {
	switch {
	case place < shopFields:
		*[...]*billOf[A, B]{&s.Open, &s.Last, &s.Desk.Bill}[place] = b
	case place < 5:
		s.Pointers[place-3] = &b
	case place < 8:
		s.ByName[place] = b
	default:
		s.List = append(s.List, b)
	}
}

// A shopChange neither overwrites through a pointer nor leaves a copy, which cannot be noticed.
type shopChange struct {
	Verb     string
	From, To int
	// number is unique.
	number int
}

func (s *shopOf[A, B]) apply(c shopChange) {
	switch c.Verb {
	case "edit behind a pointer":
		if p := s.Pointers[c.From%2]; p != nil {
			p.Number = c.number
		}
	case "swap the pointers":
		s.Pointers[0], s.Pointers[1] = s.Pointers[1], s.Pointers[0]
	case "create":
		s.put(c.To, billOf[A, B]{Number: c.number})
	case "remove":
		s.take(c.From, c.number)
	case "edit":
		if b, ok := s.take(c.From, c.number); ok {
			b.Number = c.number
			s.put(c.From, b)
		}
	case "move":
		if b, ok := s.take(c.From, c.number); ok {
			s.put(c.To, b)
		}
	}
}

// A turn with an error is discarded. The other turns must leave what the newer program would have
// made of the state.
func TestAChangeKeepsEachUnknownFieldWithItsStructOrIsNoticed(t *testing.T) {
	sampletest.SkipIfQuick(t)
	verbs := []string{
		"edit behind a pointer", "swap the pointers", "create", "remove", "edit", "move",
	}
	places, compared := rapid.IntRange(0, shopPlaces-1), 0
	rapid.Check(t, func(t *rapid.T) {
		want, number := &newerShop{ByName: map[int]billOf[newerTerms, newerZip]{}}, 0
		for place := range shopPlaces {
			number++
			b := billOf[newerTerms, newerZip]{Number: number}
			if place < shopPlaces-1 { // a slice can have no unknown field
				b.Terms.Refund = number * rapid.IntRange(0, 1).Draw(t, "has a refund")
				b.Address.Zip = number * rapid.IntRange(0, 1).Draw(t, "has a zip")
			}
			want.put(place, b)
		}
		kept, older := new(KeptFields), new(olderShop)
		stored, err := kept.Encode(keptSettings, want)
		if err = errors.Join(err, kept.Decode(keptSettings, stored, older)); err != nil {
			t.Fatal(err)
		}
		for range 20 {
			changes := make([]shopChange, rapid.IntRange(1, 3).Draw(t, "changes"))
			for k := range changes {
				number++
				changes[k] = shopChange{
					rapid.SampledFrom(verbs).Draw(t, "verb"), places.Draw(t, "from"),
					places.Draw(t, "to"), number,
				}
				older.apply(changes[k])
			}
			data, err := kept.Encode(keptSettings, older)
			if err != nil {
				older = new(olderShop)
				if err := kept.Decode(keptSettings, stored, older); err != nil {
					t.Fatal(err)
				}
				continue
			}
			for _, c := range changes {
				want.apply(c)
			}
			got := new(newerShop)
			err = new(KeptFields).Decode(keptSettings, data, got)
			if difference := Diff(got, want); err != nil || difference != "" {
				t.Fatalf("after %+v: got %v and the difference %s", changes, err, difference)
			}
			stored, compared = data, compared+1
		}
	})
	if compared < 100 {
		t.Errorf("only %d turns were committed", compared)
	}
}
