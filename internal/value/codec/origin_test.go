package codec

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// An appointment has times in each kind of place.
type appointment struct {
	Time  time.Time
	Date  date
	Slots map[time.Time]bool
	Day   day
}

// A day hides its time.
type day struct{ at time.Time }

func (d day) MarshalText() ([]byte, error)     { return d.at.MarshalText() }
func (d *day) UnmarshalText(text []byte) error { return d.at.UnmarshalText(text) }

func appointmentAt(t time.Time) *appointment {
	return &appointment{t, date{t}, map[time.Time]bool{t: true}, day{t}}
}

// zones returns an L for each time in time.Local, and an F for each other one.
func (a *appointment) zones() (text string) {
	all := []time.Time{a.Time, a.Date.Time, a.Day.at}
	for key := range a.Slots {
		all = append(all, key)
	}
	for _, t := range all {
		text += map[bool]string{true: "L", false: "F"}[t.Location() == time.Local]
	}
	return text
}

// localNoon returns a time in the zone of the process. TestTimesDoNotDependOnTheProcess runs the
// tests that have "Times" in their names in Berlin.
func localNoon(t *testing.T) time.Time {
	noon := time.Date(2026, 1, 15, 12, 0, 0, 0, time.Local)
	if _, offset := noon.Zone(); offset == 0 {
		t.Skip("all releases agree in UTC")
	}
	return noon
}

func TestTimesOfCommandsKeepTheZonesOfTheirGroup(t *testing.T) {
	command := appointmentAt(localNoon(t))
	first, _ := json.Marshal(command)
	marked := []byte(strings.TrimSuffix(string(first), "}") + ",\"None\":{}\r\t}")
	stamped, _ := Settings{}.MarshalCommand(command)
	timeless, _ := Settings{}.MarshalCommand(&struct{ N int }{7})
	local, _ := Settings{Zones: ZonesLocal}.MarshalCommand(command)
	for name, c := range map[string]struct {
		first, command []byte
		zones          Zones
		want           string
		warns          bool
	}{
		"22dacac":                    {first, first, ZonesByOrigin, "LLLL", true},
		"22dacac, confirmed":         {first, first, ZonesLocal, "LLLL", false},
		"beside a member of 22dacac": {first, stamped, ZonesByOrigin, "LLLL", true},
		"065d517":                    {first, first, ZonesFixed, "FFFF", false},
		"065d517 with a mark":        {first, marked, ZonesByOrigin, "FFFF", false},
		"the same, confirmed":        {first, marked, ZonesLocal, "FFFF", false},
		"while others confirm":       {first, append(marked, stampOfLocal), ZonesByOrigin, "LLLL", true},
		"beside a member of 065d517": {first, stamped, ZonesFixed, "FFFF", false},
		"a new group":                {stamped, stamped, ZonesByOrigin, "FFFF", false},
		"its first time":             {timeless, stamped, ZonesByOrigin, "FFFF", false},
		"the same, begun by bfb7623": {[]byte("7"), stamped, ZonesByOrigin, "LLLL", true},
		"an old client of it":        {stamped, first, ZonesByOrigin, "FFFF", false},
		"a later option":             {stamped, stamped, ZonesLocal, "FFFF", false},
		"a new group that is local":  {local, local, ZonesLocal, "LLLL", false},
	} {
		var got appointment
		warns := false
		s := Settings{Zones: c.zones, OnLocalTime: func() { warns = true }}
		must(t, s.UnmarshalCommand(c.command, &got, OriginUnknown.After(c.first).After(c.command)))
		if got.zones() != c.want || warns != c.warns {
			t.Errorf("%s: got %s and the warning %v, want %s and %v", name, got.zones(), warns, c.want,
				c.warns)
		}
	}
}

func TestTimesOfOldSnapshotsKeepTheirZones(t *testing.T) {
	old, _ := json.Marshal(appointmentAt(localNoon(t)))
	for zones, want := range map[Zones]string{ZonesByOrigin: "LLLL", ZonesLocal: "LLLL", ZonesFixed: "FFFF"} {
		var got appointment
		origin, err := Settings{Zones: zones}.Decode(strings.NewReader(string(old)), &got, false)
		if must(t, err); got.zones() != want || origin != OriginOld {
			t.Errorf("zones %d: got %s and origin %d, want %s", zones, got.zones(), origin, want)
		}
	}
}

func TestTimesOfNewSnapshotsKeepTheirZones(t *testing.T) {
	local := localNoon(t)
	for want, at := range map[string]time.Time{"LLLL": local, "FFFF": inFixedZone(local)} {
		for _, origin := range []Origin{OriginOld, OriginNew} {
			s := Settings{OnLocalTime: func() { t.Error("got a warning") }}
			data, err := write(s, &map[day]*appointment{{at}: appointmentAt(at)}, origin)
			must(t, err)
			var got map[day]*appointment
			if _, err := s.Decode(data, &got, false); err != nil || got[day{at}].zones() != want {
				t.Errorf("origin %d: got %v, %v, want %s", origin, got, err, want)
			}
		}
	}
}

// A flight hides times in two zones.
type flight struct{ times [2]time.Time }

func (f flight) MarshalJSON() ([]byte, error)     { return json.Marshal(f.times) }
func (f *flight) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &f.times) }

func TestHiddenLocalTimesSurviveBesideOthers(t *testing.T) {
	noon := localNoon(t)
	want := flight{[2]time.Time{noon, noon.In(fixedZone("", 9*3600))}}
	if got := *restored(t, &want).(*flight); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAProcessInUTCNeedsNoChoice(t *testing.T) {
	if start, _ := time.Now().ZoneBounds(); !start.IsZero() {
		t.Skip("the process has another zone")
	}
	var got time.Time
	s := Settings{OnLocalTime: func() { t.Error("got a warning") }}
	must(t, s.UnmarshalCommand([]byte(`"2026-01-15T09:00:00+00:00"`), &got, OriginOld))
	if got.Location() != time.UTC {
		t.Errorf("got %v, want UTC", got.Location())
	}
}

// The bytes are the format.
func TestASnapshotKeepsTheOrigin(t *testing.T) {
	for origin, want := range map[Origin]string{OriginOld: "7", OriginNew: "\r\t7", OriginUnknown: "\t\r7"} {
		data, err := write(Settings{}, new(7), origin)
		if must(t, err); data.String() != want {
			t.Errorf("got %q, want %q", data, want)
		}
		if got, err := (Settings{}).Decode(data, new(int), false); got != origin || err != nil {
			t.Errorf("got origin %d, %v, want %d", got, err, origin)
		}
		for _, state := range []any{wrapperspb.Int32(7), new(*wrapperspb.Int32Value), &wrapper{Balance: 1}} {
			data, err := write(Settings{}, state, origin)
			must(t, err)
			again := zeroLike(state)
			if got, err := (Settings{}).Decode(data, again, false); got != origin || Diff(state, again) != "" {
				t.Errorf("a %T: got %v with origin %d, %v, want %d", state, again, got, err, origin)
			}
		}
	}
}

// The bytes are the format.
func TestOnlyACommandWithAPlaceForATimeHasAStamp(t *testing.T) {
	type meta struct {
		Time time.Time `json:"meta.time,omitzero"`
	}
	for want, command := range map[string]any{
		"7": new(7), "{}\r": &struct{ meta }{}, "null\r": new([]*day),
		"\b\a":               wrapperspb.Int32(7),
		`{"At":null}` + "\r": &struct{ At *time.Time }{},
	} {
		if got, err := marshalCommand(command); string(got) != want || err != nil {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
}

// The keys have one hash, so their zones order them. Half an hour lies between UTC and Berlin.
func TestTheOrderOfTimesInAHashDoesNotDependOnTheLocalZone(t *testing.T) {
	noon := localNoon(t)
	between := noon.In(time.FixedZone("", 30*60))
	type slot struct{ Ends [1]time.Time }
	for name, stateWith := range map[string]func(time.Time) any{
		"time":     func(t time.Time) any { return &map[time.Time]int{t: 1, between: 2} },
		"embedded": func(t time.Time) any { return &map[date]int{{t}: 1, {between}: 2} },
		"nested": func(t time.Time) any {
			return &map[slot]int{{[1]time.Time{t}}: 1, {[1]time.Time{between}}: 2}
		},
	} {
		if hashOf(t, stateWith(noon)) != hashOf(t, stateWith(noon.UTC())) {
			t.Errorf("%s: a member in UTC would report a difference", name)
		}
	}
}
