package codec

import (
	"bytes"
	"reflect"
	"slices"
	"time"
)

// The releases disagree about a time whose offset is that of the process. 0.2 puts it into
// time.Local, as package json does, and 0.3 into a fixed zone. Their data looks alike, and an
// apply function that adds a month has different effects.
//
// So the decision belongs to the group, and never changes. A group that began after those releases
// uses fixed zones. In an older one, Settings.Zones decides, also for new commands: during an
// upgrade, the old members apply those, too.

// Zones is a program's choice for the times with the offset of the process.
type Zones uint8

const (
	// ZonesByOrigin is ZonesFixed in a new group, and ZonesLocal in an old one.
	ZonesByOrigin Zones = iota
	// ZonesLocal also makes a group an old one if it begins with a command of this program.
	ZonesLocal
	ZonesFixed
)

// An Origin says when a group began. It is a part of the replicated state: the first command
// decides it, and images keep it.
type Origin uint8

const (
	// OriginUnknown is that of a group without any command.
	OriginUnknown Origin = iota
	// OriginOld also stands for a group whose first command had no stamp for another reason.
	OriginOld
	OriginNew
)

// A stamp is white space after a command in JSON. The two releases write none, and 0.4 and 0.5 only
// if the type has times. But a later release of the program may add the first time, when the origin
// is decided. So every command with a struct gets a stamp. A number or a text cannot get a field,
// and programs parse its bytes without a decoder of JSON. Programs also compare the bytes of
// structs, so a sender that knows the origin to be decided omits the stamp of a type without times.
const stampOfNew, stampOfLocal = '\r', '\n'

// metaTime is the name of the time in raftactor.Meta, which no command in the log has.
const metaTime = "meta.time"

func (p *plan) encodesTimes(seen map[*plan]bool) bool {
	if !p.hasTimes || seen[p] {
		return false
	}
	if seen[p] = true; p.isOwn || p.key != nil && p.key.hasTimes {
		return true
	}
	return p.elem != nil && p.elem.encodesTimes(seen) || slices.ContainsFunc(p.fields,
		func(f field) bool { return f.name != metaTime && f.plan.encodesTimes(seen) })
}

// stampOf returns the stamp for a command of a type, or "" if it needs none.
func (s Settings) stampOf(p *plan) string {
	switch {
	case p.asMessage() != nil, !p.hasTimes && !p.hasStruct():
		return ""
	case s.Zones == ZonesLocal:
		return string(stampOfLocal)
	}
	return string(stampOfNew)
}

// A Stamp describes the stamp of the commands of one type. The zero value is for those without one.
type Stamp struct {
	Text string
	// IsOptional: only the first command of a group needs it.
	IsOptional bool
}

// StampOf returns the stamp of the type that v points to.
func (s Settings) StampOf(v any) Stamp {
	p, _, err := rootOf(v)
	if err != nil || s.stampOf(p) == "" {
		return Stamp{}
	}
	return Stamp{Text: s.stampOf(p), IsOptional: !p.writesTimes()}
}

// Omit returns an encoded command without its stamp, if that is optional.
func (s Stamp) Omit(command []byte) []byte {
	if !s.IsOptional {
		return command
	}
	return bytes.TrimSuffix(command, []byte(s.Text))
}

// hasStruct reports whether a type is a struct, or may lead to one.
func (p *plan) hasStruct() bool {
	return p.kind == reflect.Struct || p.isRecursive || p.elem != nil && p.elem.hasStruct()
}

// preambles are white space before a state, by its origin. They also show that each time has its
// zone. An old state without times needs none.
var preambles = [...]string{OriginOld: "\r\r", OriginNew: "\r\t", OriginUnknown: "\t\r"}

// After returns the origin of a group that has applied a command.
func (o Origin) After(command []byte) Origin {
	switch {
	case o != OriginUnknown:
		return o
	case bytes.HasSuffix(command, []byte{stampOfNew}) && checkJSON(command) == nil:
		return OriginNew
	}
	return OriginOld
}

// isOfRelease03 reports whether a command shows that release 0.3 has written it: it has the tab of
// a mark, but no stamp. Indented JSON of another encoder has lines.
func isOfRelease03(command []byte) bool {
	return bytes.IndexByte(command, mark) >= 0 && bytes.IndexByte(command, stampOfLocal) < 0 &&
		command[len(command)-1] != stampOfNew
}

// isLocal reports whether the times of a group with an origin go into time.Local.
func (s Settings) isLocal(o Origin) bool { return o == OriginOld && s.Zones != ZonesFixed }

// withZones returns rules for data that does not have the zones of its times.
func (s Settings) withZones(r rules, o Origin) rules {
	if r.isLocal = s.isLocal(o); s.Zones == ZonesByOrigin {
		r.onLocal = s.OnLocalTime
	}
	return r
}

// readPreamble reads that of a state, if it has one.
func (d *decoder) readPreamble() {
	for origin, preamble := range preambles {
		if d.rules.isState && d.followsAll(preamble) {
			d.next += len(preamble)
			d.origin, d.rules.isLocal = Origin(origin), false
			return
		}
	}
}

// keepsLocal reports whether a parsed time stays in time.Local. If that is UTC, the releases differ
// only in the address of the zone, and snapshots of both have restored time.UTC.
func (r rules) keepsLocal(t time.Time) bool {
	if !r.isLocal || t.Location() != time.Local || isAlwaysUTC(t) {
		return false
	}
	if r.onLocal != nil {
		r.onLocal()
	}
	return true
}
