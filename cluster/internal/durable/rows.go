package durable

import (
	"encoding/binary"
	"strings"

	"github.com/tidwall/btree"

	"example.com/raftactor/internal/raftctl/grainadmin"
)

// The first byte of a key says what its row is. The comments have the rest of the key, and the
// value. A number or a time has 8 bytes, big-endian, so that rows are in its order. These rows are
// stored data: later releases must read them.
const (
	beganRow    = "b" // nothing: the time at which a host has last begun with letters that were due
	callRow     = "c" // deadline, ID: the wire.Outcome of a call
	deletedRow  = "d" // grain: "=", and the names of the reminders that its Delete spares
	epochRow    = "e" // nothing: the index at which the present host has begun
	failureRow  = "f" // number of a wire.Failure: the key of its queueRow
	holdRow     = "h" // nothing: the time until which the partition accepts no mail
	receivedRow = "i" // partition: the highest number of the letters from it
	outboxRow   = "o" // partition, number: a wire.Letter that the partition has not confirmed
	queueRow    = "q" // time, grain, reminder's name: a wire.Letter for a grain of this partition
	reminderRow = "r" // grain, name: the key of its queueRow
	stateRow    = "s" // grain: its state
	stampRow    = "t" // nothing: the last number of a letter
	watchRow    = "w" // key of a queueRow: one of the marks in crashes.go
)

const numberBytes = 8

// rows is an ordered map whose copy takes constant time. It has no empty values.
type rows struct{ tree *btree.Map[string, string] }

func newRows() rows { return rows{new(btree.Map[string, string])} }

// get returns "" for a row that is missing.
func (r rows) get(key string) string {
	value, _ := r.tree.Get(key)
	return value
}

// set deletes the row if the value is empty. It returns the former value.
func (r rows) set(key, value string) (former string) {
	if value == "" {
		former, _ = r.tree.Delete(key)
	} else {
		former, _ = r.tree.Set(key, value)
	}
	return former
}

// first returns the first row with a prefix from a key on, or two empty texts.
func (r rows) first(prefix, from string) (key, value string) {
	r.scan(prefix, from, func(k, v string) bool {
		key, value = k, v
		return false
	})
	return key, value
}

// scan visits the rows with a prefix, from the key first on, while visit returns true. visit must
// change no row.
func (r rows) scan(prefix, first string, visit func(key, value string) bool) {
	r.tree.Ascend(max(prefix, first), func(key, value string) bool {
		return strings.HasPrefix(key, prefix) && visit(key, value)
	})
}

// copy counts as a change of r.
func (r rows) copy() rows { return rows{r.tree.Copy()} }

func number[N int | uint32 | uint64](n N) string {
	var bytes [numberBytes]byte
	binary.BigEndian.PutUint64(bytes[:], uint64(n))
	return string(bytes[:])
}

// numberIn returns the number at the start of a text, or zero for an empty one.
func numberIn(text string) uint64 {
	var bytes [numberBytes]byte
	copy(bytes[:], text)
	return binary.BigEndian.Uint64(bytes[:])
}

// appendText appends a text after its length.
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

// A name is the kind and the identity of a grain.
type name struct{ kind, identity string }

// key returns the name as a part of a key. No key of a name begins with that of another.
func (n name) key() string { return string(appendText(appendText(nil, n.kind), n.identity)) }

// nameIn returns the name at the start of a part of a key.
func nameIn(key string) name {
	kind, rest, _ := cutText(key)
	identity, _, _ := cutText(rest)
	return name{kind, identity}
}

func partitionOf(identity string, count int) int { return grainadmin.PartitionOf(identity, count) }
