package print

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"example.com/raftactor/node"
)

// Count returns a number with a noun in the singular or the plural, such as "2 groups".
func Count[N int | int64](n N, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case strings.HasSuffix(noun, "ch"):
		return fmt.Sprintf("%d %ses", n, noun)
	default:
		return fmt.Sprintf("%d %ss", n, noun)
	}
}

// These formats give the result of a snapshot or a backup to scripts: for one group, and for each
// group of --all.
const (
	SnapshotJSON      = `{"member":%d,"index":%d}`
	GroupSnapshotJSON = `{"group":%q,"member":%d,"index":%d}`
)

// namedGroupsMax limits the number of group names that one warning lists.
const namedGroupsMax = 20

// FirstNames joins names with commas. It shortens a long list, and counts the omitted names.
func FirstNames(names []string) string {
	if len(names) <= namedGroupsMax {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:namedGroupsMax], ", "),
		len(names)-namedGroupsMax)
}

// Moment returns the index and the time of a snapshot's last entry, and the group's version
// there. Release 0.1 has stored no time.
func Moment(meta node.SnapshotMeta) string {
	at := "no time"
	if meta.Time != 0 {
		at = "last entry at " + time.Unix(0, meta.Time).UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("up to index %d (%s, version %d)", meta.Index, at,
		meta.Configuration.Version)
}

// Readable returns a command as it is if it is text, and otherwise in quotes with escapes. It omits
// the carriage return with which the default encoding ends JSON.
func Readable(command []byte) string {
	if json.Valid(command) {
		command = bytes.TrimSuffix(command, []byte("\r"))
	}
	isHidden := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }
	if bytes.ContainsFunc(command, isHidden) {
		return strconv.Quote(string(command))
	}
	return string(command)
}
