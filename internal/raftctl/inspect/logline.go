package inspect

import (
	"encoding/base64"
	"encoding/json"
	"strconv"
	"time"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/internal/value/codec/show"
	"example.com/raftactor/internal/value/result"
	"example.com/raftactor/node"
)

// A loggedCommand is a line of log.
type loggedCommand struct {
	index node.Index
	// time is in nanoseconds since 1970. It is zero in data of release 0.1.
	time    int64
	version uint32
	command []byte
	// result has the form of package result. It is nil if it is unknown.
	result []byte
	// isUnconfirmed is true after the commit index that a stopped member has recorded.
	isUnconfirmed bool
}

// millisecondLayout has a fixed width in UTC.
const millisecondLayout = "2006-01-02T15:04:05.000Z07:00"

// outcome returns the encoded result, or the text of the error.
func (c loggedCommand) outcome() (data []byte, isError bool) {
	plain, _ := result.Split(c.result)
	if plain[0] == result.KindValue && string(plain[1:]) == hooks.NilDetail {
		return []byte("null"), false
	}
	return plain[1:], plain[0] == result.KindError
}

func (c loggedCommand) appendText(b []byte) []byte {
	b = append(strconv.AppendUint(b, uint64(c.index), 10), ' ')
	if c.time == 0 {
		b = append(b, '-')
	} else {
		b = time.Unix(0, c.time).UTC().AppendFormat(b, millisecondLayout)
	}
	b = appendReadable(append(b, ' '), c.command)
	switch {
	case c.isUnconfirmed:
		return append(b, " (unconfirmed)"...)
	case c.result == nil:
		return b
	}
	data, isError := c.outcome()
	if isError {
		return append(append(b, " => error: "...), printable.Line(string(data))...)
	}
	return appendReadable(append(b, " => "...), data)
}

// appendReadable appends JSON without its white space, and other data in quotes with escapes.
func appendReadable(b, data []byte) []byte {
	if shown, ok := show.Append(b, data); ok {
		return shown
	}
	return strconv.AppendQuoteToASCII(append(b, "bytes:"...), string(data))
}

func (c loggedCommand) appendJSON(b []byte) []byte {
	b = strconv.AppendUint(append(b, `{"index":`...), uint64(c.index), 10)
	if c.time != 0 {
		b = time.Unix(0, c.time).UTC().AppendFormat(append(b, `,"time":"`...), time.RFC3339Nano)
		b = append(b, '"')
	}
	if c.version != 0 {
		b = strconv.AppendUint(append(b, `,"version":`...), uint64(c.version), 10)
	}
	b = appendField(b, "command", c.command)
	switch {
	case c.isUnconfirmed:
		b = append(b, `,"unconfirmed":true`...)
	case c.result != nil:
		if data, isError := c.outcome(); isError {
			text, _ := json.Marshal(string(data)) // never fails for a string
			b = appendField(b, "error", text)
		} else {
			b = appendField(b, "result", data)
		}
	}
	return append(b, '}')
}

// appendField appends a field with JSON. Other data gets a field whose name ends in Base64.
func appendField(b []byte, name string, data []byte) []byte {
	b = append(append(b, `,"`...), name...)
	if shown, ok := show.Append(append(b, `":`...), data); ok {
		return shown
	}
	return append(base64.StdEncoding.AppendEncode(append(b, `Base64":"`...), data), '"')
}
