package codec

import (
	"reflect"
	"time"

	"example.com/raftactor/internal/value/codec/compare"
	"example.com/raftactor/internal/value/codec/schema"
)

// RestoreZones gives the times in a decoded command the zones that they had in the original, and
// reports whether any had lost its zone. Both arguments are pointers.
func RestoreZones(decoded, original any) (hasLost bool) {
	zones := map[time.Time][]*time.Location{} // by the instant in UTC
	schema.WalkTimes(reflect.ValueOf(original).Elem(), func(t *time.Time) bool {
		zones[t.Round(0).UTC()] = append(zones[t.Round(0).UTC()], t.Location())
		return false
	})
	schema.WalkTimes(reflect.ValueOf(decoded).Elem(), func(t *time.Time) bool {
		_, offset := t.Zone()
		for _, zone := range zones[t.UTC()] {
			was := t.In(zone)
			if _, had := withOffsetInMinutes(was).Zone(); had == offset && !compare.IsSameZone(was, *t) {
				*t, hasLost = was, true
				return true
			}
		}
		return false
	})
	return hasLost
}
