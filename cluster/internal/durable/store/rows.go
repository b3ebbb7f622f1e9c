package store

import (
	"encoding/binary"
	"iter"
	"strings"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/btree"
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
type rows struct{ tree *btree.Map[string, value] }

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

func newRows() rows { return rows{new(btree.Map[string, value])} }

// value returns the zero value for a row that is missing.
func (r rows) value(key string) value {
	v, _ := r.tree.Get(key)
	return v
}

// get returns the text of a row, or "".
func (r rows) get(key string) string { return r.value(key).text }

// set deletes the row if the value is empty. It returns the former value.
func (r rows) set(key string, v value) (former value) {
	if v == (value{}) {
		former, _ = r.tree.Delete(key)
	} else {
		former, _ = r.tree.Set(key, v)
	}
	return former
}

// scan yields the key and the text of the rows whose keys have the prefix and are not below from.
// The loop must change no row.
func (r rows) scan(prefix, from string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		r.tree.Ascend(new(max(prefix, from)), func(key string, v value) bool {
			return strings.HasPrefix(key, prefix) && yield(key, v.text)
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
func (r rows) copy() rows { return rows{r.tree.Copy()} }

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
