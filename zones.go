package raftactor

import (
	"fmt"

	"example.com/raftactor/internal/value/codec"
)

// TimeZones chooses the zone into which a time in a command is decoded, if the time's offset equals
// the offset of the process. A new group normally uses fixed zones, and needs no setting.
//
// The default encoding marks a group as new with white space after its first command. The setting
// matters only if that mark was missing, and only outside UTC. The members then log a warning. A
// first command lacks the mark in these cases:
//
//   - It is or embeds a protobuf message.
//   - Its type is a simple one that cannot contain a time, such as int.
//   - It was written as JSON without a [Value] or [Messages].
//   - An old release has encoded it: see "Outside UTC" in
//     docs/releases/upgrading-from-0.6-or-earlier.md.
type TimeZones string

const (
	// LocalZones puts the time into time.Local, as encoding/json does. All members need the same
	// local zone. A group that begins with this choice keeps it.
	LocalZones TimeZones = "local"
	// FixedZones puts the time into a fixed zone with its offset, as new groups do by default.
	FixedZones TimeZones = "fixed"
)

func (z TimeZones) parse() (codec.Zones, error) {
	switch z {
	case "":
		return codec.ZonesByOrigin, nil
	case LocalZones:
		return codec.ZonesLocal, nil
	case FixedZones:
		return codec.ZonesFixed, nil
	}
	return 0, fmt.Errorf("invalid TimeZones %q: want %q or %q", z, LocalZones, FixedZones)
}
