package codec

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // a state opens on a host that lacks one of its zones

	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/value/codec/compare"
	"example.com/raftactor/internal/value/codec/internal/quick"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/schema"
)

// localLayout is the format of a time in a state that is in time.Local. It has ten fractional
// digits instead of nine, and the extra digit is the flag for time.Local. An older member ignores
// that digit, and chooses time.Local because the offset matches.
const localLayout = "2006-01-02T15:04:05.000000000" + "0" + "Z07:00"

// fractionEnd is the position after the fractional digits in localLayout.
const fractionEnd = len(localLayout) - len("Z07:00")

// fixedPrefix precedes the name of a fixed zone in a note.
const fixedPrefix = "="

var errZone = errors.New("RFC 3339 does not have this zone")

// An extendedTime is the extended form of a time.
type extendedTime struct {
	Seconds     int64 // since 1970
	Nanoseconds int
	Zone        string
	// Offset is in seconds east of UTC. It is nil for time.Local and a zone of the database.
	Offset *int `json:",omitempty"`
	// ZoneOffset is the offset that the time had in a zone of the database.
	ZoneOffset *int `json:",omitempty"`
}

func (e *encoder) time(v reflect.Value) error {
	e.nonZeros++
	t := *schema.PointerTo[time.Time](v)
	if e.mode == modeHash { // time.Local differs between processes
		e.buf = append(strconv.AppendInt(e.buf, t.Unix(), 10), '.')
		e.buf = strconv.AppendInt(e.buf, int64(t.Nanosecond()), 10)
		return nil
	}
	b, err := e.AppendTime(append(e.buf, '"'), t)
	if err == nil {
		e.buf = append(b, '"')
		return nil
	}
	if !e.extends() {
		return err
	}
	_, offset := t.Zone()
	if e.mode == modeResult { // like any time of a result, it keeps only its offset
		t = inFixedZone(t)
	}
	if err := checkZone(t); err != nil {
		return err
	}
	if errors.Is(err, errZone) && offset%60 == 0 && (isFixed(t) || !isUnnamed(t)) {
		return e.zonedTime(t)
	}
	x := extendedTime{Seconds: t.Unix(), Nanoseconds: t.Nanosecond(), Zone: t.Location().String()}
	switch {
	case t.Location() == time.Local:
		x.Zone = "Local"
	case isFixed(t):
		x.Offset = &offset
	}
	if err := e.extended(&x); err != nil || x.Offset != nil || x.Zone == "Local" {
		return err
	}
	// The mark of a zero lets release 0.12 skip the field.
	e.buf = fmt.Appendf(e.buf[:len(e.buf)-len("}")], `,"ZoneOffset":%d%s}`, offset, zeroMark)
	return nil
}

// checkZone returns an error if a state could not restore the zone of a time. A state stores only
// the name of a zone that has rules, and restores the rules from the time zone database.
func checkZone(t time.Time) error {
	if t.Location() == time.Local || isFixed(t) {
		return nil
	}
	name := t.Location().String()
	zone, err := loadZone(name)
	if (zone == time.UTC || zone == time.Local) && !compare.IsSameZone(t, t.In(zone)) {
		return fmt.Errorf("the time zone %q has rules of its own: "+zoneRemedy, name)
	}
	return err
}

const zoneRemedy = "use a zone from time.LoadLocation or time.FixedZone, or UTC"

// inNamedZone returns a time in a zone of the database. If the zone's rules have changed since the
// time was stored, and give it a different offset, the time keeps its offset in a fixed zone.
func inNamedZone(t time.Time, name string, offset int) (time.Time, error) {
	zone, err := loadZone(name)
	if err != nil {
		return t, err
	}
	if _, current := t.In(zone).Zone(); current != offset {
		zone = fixedZone(name, offset)
	}
	return t.In(zone), nil
}

// zonedTime writes a time, followed by a note with the name of its zone. That is a zone from the
// time zone database, or a fixed zone.
func (e *encoder) zonedTime(t time.Time) (err error) {
	e.buf, err = t.AppendText(append(e.buf, '"'))
	if e.write(`"`); isFixed(t) {
		e.note(syntax.NoteExact, fixedPrefix+t.Location().String())
	} else {
		e.note(syntax.NoteExact, t.Location().String())
	}
	return err
}

// setZone moves the time v into the zone that text names. text is the note that zonedTime has
// written after the time.
func setZone(v reflect.Value, text string) (err error) {
	t := schema.PointerTo[time.Time](v)
	_, offset := t.Zone()
	if name, isFixed := strings.CutPrefix(text, fixedPrefix); isFixed {
		*t = t.In(fixedZone(name, offset))
	} else {
		*t, err = inNamedZone(*t, text, offset)
	}
	return err
}

// extended writes form, a struct, as the extended form of the current value.
func (e *encoder) extended(form any) error {
	e.buf = append(e.buf, syntax.SignStructure)
	v, labels := reflect.ValueOf(form).Elem(), e.labels
	e.labels = nil // write no labels: form's temporary pointers are not really shared
	err := e.structure(schema.PlanOf(v.Type()), v)
	e.labels = labels
	return err
}

// isFixed reports whether the zone of a time is one that time.FixedZone returns, or UTC.
func isFixed(t time.Time) bool {
	name, _ := t.Zone()
	start, end := t.ZoneBounds()
	return start.IsZero() && end.IsZero() && name == t.Location().String()
}

// AppendTime appends a time in RFC 3339. For a state, it fails if that loses the zone.
func (e *encoder) AppendTime(b []byte, t time.Time) ([]byte, error) {
	if e.isSent() && quick.HasSecondsInOffset(t) {
		t, e.isCorrected = withOffsetInMinutes(t), true
	}
	plain, err := t.AppendText(b)
	if err != nil || e.mode != modeState || t.Location() == time.UTC {
		return plain, err
	}
	switch name, offset := t.Zone(); {
	case offset%60 != 0:
	case t.Location() == time.Local:
		b = append(t.AppendFormat(b, localLayout[:fractionEnd-1]), '0')
		return t.AppendFormat(b, localLayout[fractionEnd:]), nil
	case name == "" && offset != 0 && isFixed(t):
		return plain, nil
	}
	return nil, errZone
}

// withOffsetInMinutes returns the same instant with an offset that RFC 3339 can express. It rounds
// towards the east, so that a midnight keeps its date.
func withOffsetInMinutes(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.In(fixedZone("", offset+(60-offset%60)%60))
}

// SetTime parses a time in RFC 3339, and chooses its zone.
func (d *decoder) SetTime(t *time.Time, text []byte) error {
	if err := t.UnmarshalText(text); err != nil {
		return err
	}
	isLocal := d.rules.isState && len(text) > fractionEnd && text[len(time.DateTime)] == '.' &&
		bytes.IndexAny(text[len(time.DateTime):], "Z+-") == fractionEnd-len(time.DateTime)
	if isLocal {
		*t = t.Local()
	} else if !d.rules.keepsLocal(*t) {
		*t = inFixedZone(*t)
	}
	return nil
}

// inFixedZone returns a time with the same offset, in a zone that does not depend on the process.
func inFixedZone(t time.Time) time.Time {
	_, offset := t.Zone()
	if offset == 0 {
		return t.UTC()
	}
	return t.In(fixedZone("", offset))
}

// zones caches one location for each name and each offset, so that decoded times can be compared
// with ==, and used as map keys. It contains only names from the time zone database, and offsets in
// whole minutes.
var zones sync.Map // the name or the offset, to *time.Location

func fixedZone(name string, offset int) *time.Location {
	const day = 24 * 60 * 60
	switch {
	case name == "UTC" && offset == 0:
		return time.UTC
	case name != "" || offset%60 != 0 || offset < -day || offset > day:
		return time.FixedZone(name, offset)
	}
	zone, ok := zones.Load(offset)
	if !ok {
		zone, _ = zones.LoadOrStore(offset, time.FixedZone("", offset))
	}
	return zone.(*time.Location)
}

func loadZone(name string) (*time.Location, error) {
	if zone, ok := zones.Load(name); ok {
		return zone.(*time.Location), nil
	}
	loaded, err := descriptors.Open(time.LoadLocation, name)
	if err != nil {
		return nil, fmt.Errorf("%w: "+zoneRemedy, err)
	}
	if loaded != time.Local {
		zones.Store(name, loaded)
	}
	return loaded, nil
}

func (d *decoder) extendedTime(v reflect.Value) (err error) {
	var x extendedTime
	if err := d.extended(&x); err != nil {
		return err
	}
	t := schema.PointerTo[time.Time](v)
	var zone *time.Location
	switch *t = time.Unix(x.Seconds, int64(x.Nanoseconds)); {
	case x.Offset != nil:
		zone = fixedZone(x.Zone, *x.Offset)
	case x.ZoneOffset != nil:
		*t, err = inNamedZone(*t, x.Zone, *x.ZoneOffset)
		return err
	default:
		if zone, err = loadZone(x.Zone); err != nil {
			return err
		}
	}
	*t = t.In(zone)
	return nil
}

// extended reads the extended form of the current value into form, a struct.
func (d *decoder) extended(form any) error {
	v := reflect.ValueOf(form).Elem()
	return d.structure(schema.PlanOf(v.Type()), v)
}

// fixZones corrects the zones of the times that a type's own method has parsed from data. Package
// time puts a time into time.Local if its offset happens to equal the process's offset. fixZones
// moves it to a fixed zone, unless a note or the rules ask for time.Local.
func (d *decoder) fixZones(v reflect.Value, data []byte) {
	if !bytes.ContainsAny(data, "+-") {
		return
	}
	hasNote := false
	if d.rules.isState {
		data = bytes.Clone(data) // looking ahead may move the input
		hasNote = d.FollowsAll(localNote)
	}
	schema.WalkTimes(v, func(t *time.Time) bool {
		isParsed := t.Location() != time.UTC && (t.Location() == time.Local || isUnnamed(*t)) &&
			(bytes.Contains(data, t.AppendFormat(nil, "-07:00")) ||
				bytes.Contains(data, t.AppendFormat(nil, "-0700")))
		if !isParsed || hasNote && t.Location() == time.Local || d.rules.keepsLocal(*t) {
			return false
		}
		*t = inFixedZone(*t)
		return true
	})
}

// localNote follows the output of a marshal method if the times in the value are in time.Local. It
// is a note of the kind syntax.NoteExact, with the text "L".
const localNote = string(syntax.NoteExact) + " \t  \t\t  \n"

// hasLocalTimes reports whether the times in a value must stay in time.Local when they are decoded.
// Package time parses each time with the process's offset into time.Local. hasLocalTimes returns
// true if the value contains times with that offset, and all of them are in time.Local.
func hasLocalTimes(p *schema.Plan, v reflect.Value) bool {
	local, others := 0, 0
	if p.HasTimes {
		schema.WalkTimes(v, func(t *time.Time) bool {
			_, offset := t.Zone()
			switch _, localOffset := t.Local().Zone(); {
			case t.Location() == time.UTC || offset != localOffset || compare.IsAlwaysUTC(t.Local()):
			case t.Location() == time.Local:
				local++
			default:
				others++
			}
			return false
		})
	}
	return local > 0 && others == 0
}

func isUnnamed(t time.Time) bool { return t.Location().String() == "" }
