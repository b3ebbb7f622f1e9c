package jump

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"example.com/raftactor/node"
)

// A Record describes a member's last jump. It is the first part of the driver's memo, which
// /persist/FORMAT.md specifies. The zero value means that the member has not jumped.
type Record struct {
	// From is the last index of the data that the group began with, and To is the index of the
	// snapshot that contains this data.
	From, To node.Index
	// IdleFrom is the index from which a recovered log has no command, up to From.
	IdleFrom  node.Index
	IsRestore bool
	// Predecessor is the last known configuration of the group that the data comes from.
	Predecessor node.Configuration
}

const (
	// recordLayout is the first byte of a record. It differs from the layouts of package replay,
	// whose record follows in the memo, or stands there alone.
	recordLayout = 128
	// predecessorBytesMax leaves half of the driver's memo to package replay.
	predecessorBytesMax = 8 << 10
)

type recordHeader struct {
	Layout             uint8
	From, To, IdleFrom node.Index
	IsRestore          bool
	PredecessorBytes   uint16
}

// Skips reports whether the jump has left out an index.
func (r Record) Skips(index node.Index) bool { return r.From < index && index < r.To }

// Encode returns the record's part of the driver's memo.
func (r Record) Encode() []byte {
	old := r.Predecessor.Encode()
	if len(old) > predecessorBytesMax {
		old = node.Configuration{Group: r.Predecessor.Group}.Encode()
	}
	header := recordHeader{recordLayout, r.From, r.To, r.IdleFrom, r.IsRestore, uint16(len(old))}
	data, _ := binary.Append(nil, binary.LittleEndian, header) // fixed sizes never fail
	return append(data, old...)
}

// Split divides the driver's memo into the encoded record, which may be empty, and the rest.
func Split(memo []byte) (record, rest []byte) {
	var header recordHeader
	length, err := binary.Decode(memo, binary.LittleEndian, &header)
	length += int(header.PredecessorBytes)
	if err != nil || header.Layout != recordLayout || length > len(memo) {
		return nil, memo
	}
	return slices.Clip(memo[:length]), memo[length:]
}

// Decode returns the record in the driver's memo, or the zero value.
func Decode(memo []byte) Record {
	data, _ := Split(memo)
	var header recordHeader
	length, err := binary.Decode(data, binary.LittleEndian, &header)
	if err != nil {
		return Record{}
	}
	// A configuration without members is invalid, but keeps its group id.
	old, _ := node.DecodeConfiguration(data[length:])
	return Record{header.From, header.To, header.IdleFrom, header.IsRestore, old}
}

// Read returns the record of a log that no node uses, or the zero value.
func Read(log node.Log) Record {
	n, err := nodeOf(log)
	if err != nil { // the member's start reports it
		return Record{}
	}
	return Decode(n.DriverMemo())
}

// InMemo returns the record in the memo of a [node.MemoLog], or the zero value.
func InMemo(memo []byte) Record { return Read(memoLog{node.NewMemoryLog(1), memo}) }

// A memoLog is an empty log with a fixed memo.
type memoLog struct {
	*node.MemoryLog
	memo []byte
}

func (l memoLog) Memo() []byte { return l.memo }

func (memoLog) SetMemo([]byte) error { return errors.ErrUnsupported }

// Write stages a record in a log that no node uses.
func Write(log node.Log, r Record) error {
	n, err := nodeOf(log)
	if err == nil {
		_, err = n.Step(&node.DriverMemo{Data: r.Encode()})
	}
	return err
}

// nodeOf returns a node that serves only to reach the memo, which is the same for any ID.
func nodeOf(log node.Log) (*node.Node, error) {
	return node.New(node.Config{ID: 1, Version: math.MaxUint32}, log)
}
