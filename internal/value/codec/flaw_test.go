package codec

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"reflect"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/internal/foreign"
	"example.com/raftactor/internal/value/codec/schema"
	"example.com/raftactor/internal/value/codec/show"
)

func init() {
	modules := maps.Clone(schema.EditableModules())
	modules[reflect.TypeFor[foreign.Stack[int]]().PkgPath()] = false
	schema.EditableModules = func() map[string]bool { return modules }
}

// flawOf returns the flaw of a state, whose snapshot must succeed.
func flawOf(t *testing.T, state any) error {
	t.Helper()
	m, err := capture(state, attachNothing)
	must(t, err)
	defer m.Release()
	must(t, m.Verify(io.Discard))
	must(t, ignoring(m.WriteTo(io.Discard)))
	return m.Flaw()
}

// checkFlaws checks that each state has a flaw with the text of its key, or none for "".
func checkFlaws(t *testing.T, states map[string][]any) {
	for want, all := range states {
		for i, state := range all {
			switch flaw := flawOf(t, state); {
			case want != "":
				wantError(t, flaw, want)
			case flaw != nil:
				t.Errorf("state %d, a %T: got %v, want no flaw", i, state, flaw)
			}
		}
	}
}

// programZone is a zone that a program has loaded itself.
var programZone = time.FixedZone("CET", 3600)

// A zonedDay restores the program's zone.
type zonedDay struct{ start time.Time }

func (d zonedDay) MarshalText() ([]byte, error) {
	return d.start.AppendFormat(nil, time.DateOnly), nil
}

func (d *zonedDay) UnmarshalText(text []byte) (err error) {
	d.start, err = time.ParseInLocation(time.DateOnly, string(text), programZone)
	return err
}

// A zonedCalendar stores its zone, and restores its keys in a new one.
type zonedCalendar struct {
	zone *time.Location
	days map[time.Time]int
}

func (c *zonedCalendar) MarshalJSON() ([]byte, error) { return json.Marshal(c.days) }

func (c *zonedCalendar) UnmarshalJSON(data []byte) error {
	var days map[time.Time]int
	err := json.Unmarshal(data, &days)
	c.zone, c.days = time.FixedZone("CET", 3600), map[time.Time]int{}
	for day, count := range days {
		c.days[day.In(c.zone)] = count
	}
	return err
}

func TestAKeyInAZoneOfTheProgramIsAFlaw(t *testing.T) {
	type booking struct {
		Room int
		At   [1]time.Time
	}
	day := time.Date(2027, 3, 26, 0, 0, 0, 0, programZone)
	days := func(day time.Time) map[time.Time]int { return map[time.Time]int{day: 1} }
	checkFlaws(t, map[string][]any{
		"would not find its keys": {
			new(days(day)),
			new(days(day.In(berlin(t)))),
			new(days(day.In(time.FixedZone("", 5*3600+1800)))),
			&map[booking]bool{{7, [1]time.Time{day}}: true},
			new(tableOf(map[string]map[time.Time]int{"tea": days(day)})),
			box(days(day)),
			new(foreign.Ordered[time.Time, int]).With(day, 1),
		},
		"": {
			new(days(day.UTC())),
			new(days(day.Local())),
			new(days(inFixedZone(day.In(time.FixedZone("", 5*3600+1800))))),
			&map[string]time.Time{"next": day},
			&map[zonedDay]int{{day}: 1},
			box(days(day.UTC())),
			&zonedCalendar{programZone, days(day)},
		},
	})
}

type stocked struct {
	Name  string
	stock int
}

type article struct {
	Name  string
	Tags  map[string]bool
	Added *time.Time
	lower string `raftactor:"cache"`
}

func TestALossInTheTypesWithinAContainerIsAFlaw(t *testing.T) {
	type skipping struct {
		Stock int `json:"-"`
	}
	type embedding struct{ *foreign.Stack[stocked] }
	for want, typ := range map[string]reflect.Type{
		"[].stock, which is not exported": reflect.TypeFor[foreign.Ordered[string, *stocked]](),
		"has the tag":                     reflect.TypeFor[[]*foreign.Stack[[]skipping]](),
		"stock":                           reflect.TypeFor[foreign.Stack[foreign.Stack[stocked]]](),
		"codec.embedding":                 reflect.TypeFor[embedding](),
	} {
		must(t, schema.Check(typ, "state"))
		wantError(t, schema.TypeFlaw(typ, "state"), want)
	}
	for _, typ := range typesOf(foreign.Stack[any]{}, foreign.Ordered[zonedDay, *article]{},
		foreign.ID[stocked]{}, foreign.Stack[amount]{}) {
		must(t, schema.TypeFlaw(typ, "state"))
	}
}

func TestAContainerThatChangesItsElementsIsAFlaw(t *testing.T) {
	checkFlaws(t, map[string][]any{
		"restores an element as a float64": {
			foreign.StackOf[any]("a", 7),
			box(foreign.StackOf[any](7)),
			new(foreign.Ordered[string, any]).With("a", 7),
			new(foreign.Ordered[string, *foreign.Stack[any]]).With("a", foreign.StackOf[any](7)),
			new(tableOf(map[int]*foreign.Stack[any]{1: foreign.StackOf[any](7)})),
		},
		"as a map[string]interface {}": {foreign.StackOf[any](struct{ Name string }{"tea"})},
		"as a string":                  {foreign.StackOf[any](time.Unix(0, 0).UTC())},
		"comes back changed": {
			box(foreign.StackOf(stocked{"tea", 100})), foreign.StackOf(time.Time{}.In(berlin(t))),
		},
		"": {
			foreign.StackOf[any]("a", 7.5, true, nil, []any{"b"}),
			foreign.StackOf[any]("a", 7).Popped(),
			foreign.StackOf(time.Now(), time.Now().In(berlin(t))),
			foreign.StackOf(map[string]any{"a": 1.5}, map[string]any{}),
			foreign.StackOf(article{Name: "Tea", lower: "tea"}, article{Name: "rum"}).Popped(),
			new(foreign.Ordered[string, amount]).With("a", amount{5}),
		},
	})
}

func TestAReferenceThatAContainerSplitsIsAFlaw(t *testing.T) {
	type shop struct {
		All, Sold *foreign.Stack[*article]
		Best      *article
		ByName    table[string, *article]
	}
	now, tags := time.Unix(0, 0).UTC(), map[string]bool{"hot": true}
	tea, rum := &article{Name: "tea", Tags: tags, Added: &now}, &article{Name: "rum", Added: &now}
	all, count := foreign.StackOf(tea, rum), new(7)
	checkFlaws(t, map[string][]any{
		"is also outside of it": {
			&shop{All: all, Best: tea},
			&shop{All: all, Best: &article{Tags: tags}},
			&shop{All: all, Sold: foreign.StackOf(rum)},
			&shop{All: all, ByName: tableOf(map[string]*article{"tea": tea})},
		},
		"share a pointer or a map": {
			&shop{All: foreign.StackOf(tea, tea)}, foreign.StackOf(tags, tags),
			new(foreign.Ordered[string, *int]).With("a", count).With("b", count),
		},
		"": {
			&shop{All: all, Sold: all, Best: &article{Name: "tea", Added: &now}},
			&shop{All: foreign.StackOf(tea, tea).Popped()},
			foreign.StackOf(&now, &now), foreign.StackOf(count, new(7)),
			new(foreign.Ordered[string, *article]).With("tea", tea).With("rum", rum),
		},
	})
}

func TestASnapshotRecordsWhetherItsFlawsAreRefused(t *testing.T) {
	forValues(t, sampletest.Rounds(t, 1000), true, func(t *testing.T, state any) {
		for _, want := range []bool{false, true} {
			data, err := write(Settings{IsStrict: want}, state, OriginNew)
			must(t, err)
			must(t, show.State(io.Discard, bytes.NewReader(data.Bytes())))
			s := Settings{Remarks: new(Remarks)}
			must(t, ignoring(s.Decode(bytes.NewReader(data.Bytes()), zeroLike(state), false)))
			if got := s.Remarks.IsStrict; got != want {
				t.Errorf("got %t from %q, want %t", got, data, want)
			}
		}
	})
}
