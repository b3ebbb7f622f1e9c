package block

import (
	"encoding/binary"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// A Reader decodes the records of a block. The zero value has none.
type Reader struct {
	header Header
	// rest contains the unread records, which begin at offset in the block. index and time belong
	// to the record before them.
	rest   []byte
	offset int
	index  node.Index
	time   int64
	// mayGrow is true if Continue has set the block.
	mayGrow bool
}

// Reset makes the reader read b from its first record.
func (r *Reader) Reset(b *Block) {
	*r = Reader{
		header: b.Header, rest: b.Data[HeaderBytes:], offset: HeaderBytes, index: b.First,
		time: b.Time,
	}
}

// Continue is like Reset, but if the last call was for the same block, the reader reads only the
// records that were appended since.
func (r *Reader) Continue(b *Block) {
	if !r.mayGrow || b.First != r.header.First {
		r.Reset(b)
	}
	r.header, r.rest, r.mayGrow = b.Header, b.Data[r.offset:], true
}

// Next decodes the next command with an index above after into c. The command and its result share
// the block's data. isFound is false at the end of the block, and at an invalid record.
func (r *Reader) Next(after node.Index, c *machine.Command) (result []byte, isFound bool) {
	for len(r.rest) > 0 {
		command, result, ok := r.decode()
		if !ok {
			break
		}
		if r.index > after {
			*c = machine.Command{
				Index: r.index, Term: r.header.Term, Time: time.Unix(0, r.time).UTC(),
				Data:    command,
				Version: r.header.Version,
			}
			return result, true
		}
	}
	return nil, false
}

func (r *Reader) decode() (command, result []byte, ok bool) {
	var numbers [4]uint64
	rest := r.rest
	for k := range numbers {
		size := 0
		if numbers[k], size = binary.Uvarint(rest); size <= 0 {
			return nil, nil, false
		}
		rest = rest[size:]
	}
	split, end := numbers[2], numbers[2]+numbers[3]
	if end < split || end > uint64(len(rest)) {
		return nil, nil, false
	}
	r.index, r.time = r.index+node.Index(numbers[0]), r.time+int64(numbers[1])
	r.offset += len(r.rest) - len(rest[end:])
	if r.rest = rest[end:]; len(r.rest) == 0 {
		r.rest = nil // a reader that waits for more must not keep the block in memory
	}
	return rest[:split:split], rest[split:end:end], true
}

// hasValidRecords reports whether the records fill the block, and end with its last command.
func (b *Block) hasValidRecords() bool {
	var r Reader
	r.Reset(b)
	for len(r.rest) > 0 {
		if _, _, ok := r.decode(); !ok {
			return false
		}
	}
	return r.offset > HeaderBytes && r.index == b.Last
}
