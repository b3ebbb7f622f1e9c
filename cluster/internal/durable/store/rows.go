package store

import (
	"encoding/binary"
	"iter"
	"strings"

	"github.com/tidwall/btree"
	"google.golang.org/protobuf/proto"
)

// The first byte of a key is the kind of its row. FORMAT.md describes each kind.
const (
	beganRow    = "b"
	callRow     = "c"
	deletedRow  = "d"
	epochRow    = "e"
	failureRow  = "f"
	holdRow     = "h"
	receivedRow = "i"
	outboxRow   = "o"
	queueRow    = "q"
	reminderRow = "r"
	stateRow    = "s"
	stampRow    = "t"
	watchRow    = "w"
)

// nonEmpty precedes a value that could be empty, because an empty value deletes its row.
const nonEmpty = "="

const numberBytes = 8

// rows is an ordered map that can be copied in constant time. It contains no empty values.
type rows struct {
	tree *btree.Map[string, value]
	// largeOutcomes contains the texts of the rows that have the value setAside in tree. When a
	// node splits, its array keeps old copies of half of its rows until the node is deleted. So
	// replacing a large outcome in tree would often free no memory before the call's deadline.
	largeOutcomes *btree.Map[string, string]
}

var setAside = value{place: new(place)}

// A value contains either the text of a row, or the place of a state in a scratch file.
type value struct {
	text  string
	place *place
}

func (v value) size() int {
	if v.place != nil {
		return int(v.place.size)
	}
	return len(v.text)
}

func newRows() rows { return rows{new(btree.Map[string, value]), new(btree.Map[string, string])} }

// value returns the zero value for a row that is missing.
func (r rows) value(key string) value {
	v, _ := r.tree.Get(key)
	return r.resolve(key, v)
}

// resolve returns the value of a row, given its value in the tree.
func (r rows) resolve(key string, v value) value {
	if v != setAside {
		return v
	}
	text, _ := r.largeOutcomes.Get(key)
	return value{text: text}
}

// get returns the text of a row, or "".
func (r rows) get(key string) string { return r.value(key).text }

// set deletes the row if the value is empty. It returns the former value.
func (r rows) set(key string, v value) (former value) {
	isLarge := isLargeOutcome(key, v.text)
	switch {
	case v == value{}:
		former, _ = r.tree.Delete(key)
	case isLarge:
		former, _ = r.tree.Set(key, setAside)
	default:
		former, _ = r.tree.Set(key, v)
	}
	if former == setAside {
		text, _ := r.largeOutcomes.Delete(key)
		former = value{text: text}
	}
	if isLarge {
		r.largeOutcomes.Set(key, v.text)
	}
	return former
}

// load is like set for a new row, and is faster if its key is the highest so far.
func (r rows) load(key string, v value) {
	if isLargeOutcome(key, v.text) {
		r.set(key, v)
	} else {
		r.tree.Load(key, v)
	}
}

func isLargeOutcome(key, text string) bool {
	return len(text) >= largeResponseBytes && isCallKey(key)
}

// scan yields the key and the text of the rows whose keys have the prefix and are not below from.
// The loop must change no row.
func (r rows) scan(prefix, from string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		r.tree.Ascend(max(prefix, from), func(key string, v value) bool {
			return strings.HasPrefix(key, prefix) && yield(key, r.resolve(key, v).text)
		})
	}
}

// first returns the first row that scan would yield, or two empty strings.
func (r rows) first(prefix, from string) (key, value string) {
	for key, value := range r.scan(prefix, from) {
		return key, value
	}
	return "", ""
}

// copy modifies the tree of r, so it needs the same lock as set.
func (r rows) copy() rows { return rows{r.tree.Copy(), r.largeOutcomes.Copy()} }

func number[N int | uint32 | uint64](n N) string {
	var bytes [numberBytes]byte
	binary.BigEndian.PutUint64(bytes[:], uint64(n))
	return string(bytes[:])
}

// numberIn returns the number at the start of a text, or zero for an empty text.
func numberIn(text string) uint64 {
	var bytes [numberBytes]byte
	copy(bytes[:], text)
	return binary.BigEndian.Uint64(bytes[:])
}

// appendText appends text with a length prefix.
func appendText(data []byte, text string) []byte {
	return append(binary.AppendUvarint(data, uint64(len(text))), text...)
}

// cutText returns the text that appendText has written at the start of data.
func cutText[T string | []byte](data T) (text, rest T, ok bool) {
	length, size := binary.Uvarint([]byte(data[:min(len(data), binary.MaxVarintLen64)]))
	if size <= 0 || length > uint64(len(data)-size) {
		return text, rest, false
	}
	return data[size : size+int(length)], data[size+int(length):], true
}

// cutVarint decodes the varint at the start of text. It returns 0, "" if there is none.
func cutVarint(text string) (n uint64, rest string) {
	n, size := binary.Uvarint([]byte(text[:min(len(text), binary.MaxVarintLen64)]))
	if size <= 0 {
		return 0, ""
	}
	return n, text[size:]
}

// mustEncode requires that the strings of the message are valid UTF-8.
func mustEncode(m proto.Message) string {
	data, err := proto.Marshal(m)
	if err != nil {
		panic(err)
	}
	return string(data)
}

// mustDecode decodes the result of mustEncode.
func mustDecode(value string, m proto.Message) {
	if err := proto.Unmarshal([]byte(value), m); err != nil {
		panic(err)
	}
}
