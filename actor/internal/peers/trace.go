package peers

import (
	"reflect"
	"regexp"
	"strings"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
)

// TraceEnvelope logs an envelope that the member has sent or received. It never logs command bytes.
func TraceEnvelope(l *async.Logger, message string, e *node.PeerEnvelope) {
	for _, m := range e.Messages {
		l.Trace(message, messageArgs(m)...)
	}
	if c := e.Chunk; c != nil {
		l.Trace(message, "type", "SnapshotChunk", "from", uint64(e.From), "to", uint64(e.To),
			"transfer", c.Transfer, "offset", c.Offset, "bytes", len(c.Data), "size", c.Size)
	}
	if a := e.Ack; a != nil {
		l.Trace(message, "type", "SnapshotAck", "from", uint64(e.From), "to", uint64(e.To),
			"transfer", a.Transfer, "received", a.Received, "done", a.Done, "failed", a.Failed)
	}
}

// messageArgs returns the fields of a message as key-value pairs for the logger. For a slice, such
// as the entries, it returns only the length.
func messageArgs(m node.Message) []any {
	h, v := m.Head(), reflect.ValueOf(m).Elem()
	args := []any{
		"type", v.Type().Name(), "from", uint64(h.From), "to", uint64(h.To), "term",
		uint64(h.Term),
	}
	for i := range v.NumField() {
		name := innerCapital.ReplaceAllString(v.Type().Field(i).Name, "$1-$2")
		name = strings.ToLower(name) // PrevIndex becomes prev-index
		switch field := v.Field(i); {
		case field.Kind() == reflect.Slice:
			args = append(args, name, field.Len())
		case field.Kind() == reflect.Bool:
			args = append(args, name, field.Bool())
		case field.CanUint():
			args = append(args, name, field.Uint())
		}
	}
	return args
}

var innerCapital = regexp.MustCompile("(.)([A-Z])")
