package codec

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/value/codec/schema"
)

// A flaw is a loss that release 0.12 did not notice, so stored states may have it. Refusing such a
// state would lock its program out of its data, and the codec cannot know who has stored a state.
// A flaw therefore fails no encoding, and changes no byte. The codec only reports it, through
// [TypeFlaw] and [Image.Flaw], and the caller refuses the state if it knows that the state is new.

// strictMark ends a snapshot whose member refuses flaws, so that the member still knows after a
// restore that its state is new. Release 0.12 skips the mark, and never writes it.
const strictMark = ' '

// Flaw returns a flaw of the state's type or of its value, or nil. The result is complete once
// WriteTo has succeeded.
func (m *Image) Flaw() error {
	if found := m.flaws.first.Load(); found != nil {
		return cmp.Or(hidingOf(m.plan).typeFlaw(), *found)
	}
	return hidingOf(m.plan).typeFlaw()
}

// SplitSlices returns nil, or the type of slices that a restore separates although only few entries
// share each. That is no flaw, because such slices usually never change.
func (m *Image) SplitSlices() reflect.Type { return m.sharing.SplitSlices }

// flaws records the first flaw in the value of a state. It is safe for concurrent use.
type flaws struct{ first atomic.Pointer[error] }

// isSearching reports whether an encoder has to look for a flaw. f may be nil.
func (f *flaws) isSearching() bool { return f != nil && f.first.Load() == nil }

func (f *flaws) add(err error) { f.first.CompareAndSwap(nil, &err) }

var errZonedKey = errors.New("a restored map would not find its keys, because Go compares the " +
	"zones of times by their addresses: call UTC on the time, or use a string or a number as the key")

// inspectKey records a flaw if the zone of a time keeps a restored key from being equal to key.
func (e *encoder) inspectKey(p *schema.Plan, key reflect.Value, text keyText) {
	if !p.HasTimes || !e.flaws.isSearching() {
		return
	}
	hasOwnZone := false
	eachTime(key, func(t time.Time) { hasOwnZone = hasOwnZone || !keepsZoneAddress(t) })
	// The methods of a key may restore the program's own zone.
	if hasOwnZone && (p.Form == schema.FormTime || !restoresKey(p, key, text)) {
		e.flaws.add(fmt.Errorf("%s: %w", e.Path(), errZonedKey))
	}
}

func eachTime(v reflect.Value, visit func(time.Time)) {
	schema.Walk(v, func(v reflect.Value) bool {
		if v.Type() == reflect.TypeFor[time.Time]() {
			visit(*schema.PointerTo[time.Time](v))
		}
		return false
	})
}

// keepsZoneAddress reports whether a restored time has the very same *time.Location. That is so for
// the zones in which commands arrive.
func keepsZoneAddress(t time.Time) bool {
	_, offset := t.Zone()
	zone := t.Location()
	return zone == time.UTC || zone == time.Local || isUnnamed(t) && zone == fixedZone("", offset)
}

// restoresKey reports whether Go takes the decoded text for key.
func restoresKey(p *schema.Plan, key reflect.Value, text keyText) bool {
	d := newDecoder([]byte(text.text), "", stateRules)
	defer d.release()
	again := reflect.New(p.Type).Elem()
	if text.isExtended {
		return d.key(p, again) == nil && again.Equal(key)
	}
	return d.setKey(p, again, []byte(text.text)) == nil && again.Equal(key)
}
