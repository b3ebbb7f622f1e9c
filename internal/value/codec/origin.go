package codec

import (
	"bytes"
	"reflect"
	"slices"
	"time"

	"example.com/raftactor/internal/value/codec/compare"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/schema"
)

// Releases differ in how they decode a time whose offset equals the process's offset. Release 0.2
// puts it into time.Local, as encoding/json does, and release 0.3 into a fixed zone. Their data
// looks alike, but an apply function that adds a month gets different results.
//
// All members must decode alike, so the choice of zone belongs to the group, and never changes. A
// group that began after release 0.3 uses fixed zones. In an older group, Settings.Zones decides,
// even for new commands, because old members also apply them during an upgrade.

// Zones is a program's choice of zone for the times whose offset equals the process's offset.
type Zones uint8

const (
	// ZonesByOrigin is ZonesFixed in a new group, and ZonesLocal in an old one: see [Origin].
	ZonesByOrigin Zones = iota
	// ZonesLocal uses time.Local in an old group. A group whose first command comes from a program
	// with this choice counts as old.
	ZonesLocal
	ZonesFixed
)

// An Origin records whether a group is old or new, which decides how its times are decoded: see
// [Zones]. It is part of the replicated state: the first command decides it, and snapshots store
// it.
type Origin uint8

const (
	// OriginUnknown is the origin of a group that has not applied a command.
	OriginUnknown Origin = iota
	// OriginOld is the origin of a group from release 0.2 or 0.3, and of any other group whose first
	// command did not end with stampOfNew.
	OriginOld
	OriginNew
)

// A stamp is one byte of white space after a command's JSON. The stamp of a group's first command
// decides the group's Origin. Releases 0.2 and 0.3 write no stamp, and 0.4 and 0.5 write one only
// if the type contains times.
//
// An application may add its first time field when the origin is already decided, so every command
// that contains a struct gets a stamp. A number or a string gets none: it cannot gain a field, and
// applications parse its bytes without a JSON decoder. Applications also compare the bytes of
// structs. A sender therefore omits the stamp of a type without times once it knows that the origin
// is decided.
const stampOfNew, stampOfLocal = '\r', '\n'

// metaTime is the JSON name of the time in raftactor.Meta, which never occurs in a command in the
// log.
const metaTime = "meta.time"

var timeWriters = schema.NewCache[bool]()

// writesTimes reports whether the encoding of a type may contain a time.
func writesTimes(p *schema.Plan) bool {
	return timeWriters.Of(p, func(p *schema.Plan) bool {
		return encodesTimes(p, map[*schema.Plan]bool{})
	})
}

func encodesTimes(p *schema.Plan, seen map[*schema.Plan]bool) bool {
	if !p.HasTimes || seen[p] {
		return false
	}
	if seen[p] = true; p.IsOwn || p.Key != nil && p.Key.HasTimes {
		return true
	}
	return p.Elem != nil && encodesTimes(p.Elem, seen) || slices.ContainsFunc(p.Fields,
		func(f schema.Field) bool { return f.Name != metaTime && encodesTimes(f.Plan, seen) })
}

// stampOf returns the white space to append to a command of a type, or "" if it needs none.
func (s Settings) stampOf(p *schema.Plan) string {
	switch {
	case p.AsMessage() != nil, !p.HasTimes && !hasStruct(p):
		return ""
	case s.Zones == ZonesLocal:
		return string(stampOfLocal)
	}
	return string(stampOfNew)
}

// A Stamp describes the white space that follows each command of one type, from which members
// derive the group's [Origin]. The zero value means that the commands get no stamp.
type Stamp struct {
	Text string
	// IsOptional is true if only the first command of a group needs the stamp.
	IsOptional bool
}

// StampOf returns the stamp of the type that v points to.
func (s Settings) StampOf(v any) Stamp {
	p, _, err := rootOf(v)
	if err != nil || s.stampOf(p) == "" {
		return Stamp{}
	}
	return Stamp{Text: s.stampOf(p), IsOptional: !writesTimes(p)}
}

// Omit returns an encoded command without its stamp, if that is optional.
func (s Stamp) Omit(command []byte) []byte {
	if !s.IsOptional {
		return command
	}
	return bytes.TrimSuffix(command, []byte(s.Text))
}

// hasStruct reports whether a type is a struct, or may lead to one.
func hasStruct(p *schema.Plan) bool {
	return p.Kind == reflect.Struct || p.IsRecursive || p.Elem != nil && hasStruct(p.Elem)
}

// preambles contains the white space that precedes an encoded state, and records its group's
// origin. The presence of a preamble also shows that each time in the state is stored with its
// zone. The state of an old group needs no preamble if it contains no times.
var preambles = [...]string{
	OriginOld: syntax.PreambleOld, OriginNew: syntax.PreambleNew,
	OriginUnknown: syntax.PreambleUnknown,
}

// After returns the group's origin after it has applied command.
func (o Origin) After(command []byte) Origin {
	switch {
	case o != OriginUnknown:
		return o
	case bytes.HasSuffix(command, []byte{stampOfNew}) && checkJSON(command) == nil:
		return OriginNew
	}
	return OriginOld
}

// isOfRelease03 reports whether a command was evidently written by release 0.3. That release marks
// some values with a tab (see zero.go), but writes no stamp at the end. Indented JSON from a
// different encoder may contain tabs, too, but it also contains line feeds.
func isOfRelease03(command []byte) bool {
	return bytes.IndexByte(command, mark) >= 0 && bytes.IndexByte(command, stampOfLocal) < 0 &&
		command[len(command)-1] != stampOfNew
}

// isLocal reports whether a group with the origin o decodes a time with the process's offset into
// time.Local.
func (s Settings) isLocal(o Origin) bool { return o == OriginOld && s.Zones != ZonesFixed }

// withZones adds the choice of zones to r, for data that does not store the zones of its times.
func (s Settings) withZones(r rules, o Origin) rules {
	if r.isLocal = s.isLocal(o); s.Zones == ZonesByOrigin {
		r.onLocal = s.OnLocalTime
	}
	return r
}

// readPreamble consumes the preamble of an encoded state, if there is one, and sets d.origin from
// it. The preamble is two white space characters that encode the group's [Origin]: see preambles.
func (d *decoder) readPreamble() {
	for origin, preamble := range preambles {
		if d.rules.isState && d.FollowsAll(preamble) {
			d.Next += len(preamble)
			d.origin, d.rules.isLocal = Origin(origin), false
			return
		}
	}
}

// keepsLocal reports whether a parsed time stays in time.Local, instead of moving to a fixed zone.
// It returns false if the local zone is UTC: the choice then changes only the address of the zone,
// and releases 0.2 and 0.3 both restore time.UTC from a snapshot.
func (r rules) keepsLocal(t time.Time) bool {
	if !r.isLocal || t.Location() != time.Local || compare.IsAlwaysUTC(t) {
		return false
	}
	if r.onLocal != nil {
		r.onLocal()
	}
	return true
}
