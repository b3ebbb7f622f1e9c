package raftactor

import (
	"fmt"

	"example.com/raftactor/internal/value/codec"
)

// TimeZones chooses the zone of a time in a command, if the time's offset equals that of the
// process. It matters only outside UTC, and only for two kinds of group:
//
//   - A group that release 0.2 or 0.3 has bootstrapped. These releases decode such a time
//     differently, and their data looks alike. See
//     docs/releases/upgrading-from-0.6-or-earlier.md.
//   - A later group whose first command did not mark it as a new one. That command is or embeds a
//     protobuf message, has a type such as int that can get no time field, was encoded by release
//     0.4 or 0.5 with a type without a time.Time, or was written as JSON without a [Value] or
//     [Messages]. The members log a warning when the setting matters.
type TimeZones string

const (
	// LocalZones is time.Local, as in 0.2 and in encoding/json. All members need the same zone.
	// A group that begins with this choice keeps it.
	LocalZones TimeZones = "local"
	// FixedZones is a zone with only that offset, as in 0.3 and in each new group.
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
