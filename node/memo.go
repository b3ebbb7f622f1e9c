package node

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// A MemoLog is a [Log] that also keeps the node's memo: a small record of local knowledge that is
// not part of any entry. With any other Log, a node forgets at a restart which starts of its peers
// it has seen, that its group was superseded, that it is [Outvoted], and its [DriverMemo].
type MemoLog interface {
	// Memo returns the last memo, or nil. The caller does not modify it.
	Memo() []byte
	// SetMemo replaces the memo, as a staged write. The log keeps the slice, of 1 byte to 64 KiB.
	SetMemo(memo []byte) error
}

// DriverMemo replaces the driver's own part of the memo, which the node stores but does not read.
// The part is only a hint: a release that does not know it may keep it or drop it.
type DriverMemo struct {
	// Data has at most 16 KiB. The node keeps the slice.
	Data []byte
}

// DriverMemo returns the data of the last [DriverMemo], which may date from before a restart. The
// caller does not modify it.
func (n *Node) DriverMemo() []byte { return n.driverMemo }

func (n *Node) setDriverMemo(data []byte) {
	if !bytes.Equal(data, n.driverMemo) {
		n.driverMemo = data
		n.saveMemo()
	}
}

// memoHeader begins a memo, and a memoStart follows for each of its Starts. A reader ignores
// further bytes, so that a later version can add fields.
type memoHeader struct {
	Superseded   GroupID
	SupersededBy ID
	HasJoined    bool
	Starts       uint16
}

type memoStart struct {
	ID          ID
	Incarnation Incarnation
	Start       Start
}

// A memoVerdict records that this member's state has diverged from the majority (see [Outvoted]).
// If present, it follows the memoStarts. The driver's part follows with its length, after a verdict
// that may be zero.
type memoVerdict struct {
	Group   GroupID
	Verdict Outvoted
}

// saveMemo writes the memo. Later votes and acknowledgements wait until it is durable.
func (n *Node) saveMemo() {
	log, ok := n.log.(MemoLog)
	if !ok {
		return
	}
	var starts []memoStart
	for _, s := range n.starts {
		if s.start.isRestart() {
			starts = append(starts, memoStart{s.id, s.incarnation, s.start})
		}
	}
	header := memoHeader{n.superseded.group, n.superseded.by, n.hasJoined, uint16(len(starts))}
	memo, _ := binary.Append(nil, binary.LittleEndian, header) // types of fixed size never fail
	memo, _ = binary.Append(memo, binary.LittleEndian, starts)
	if n.outvoted.Index != 0 || len(n.driverMemo) > 0 {
		verdict := memoVerdict{n.members.newest.configuration.Group, n.outvoted}
		memo, _ = binary.Append(memo, binary.LittleEndian, verdict)
	}
	if len(n.driverMemo) > 0 {
		memo = binary.LittleEndian.AppendUint16(memo, uint16(len(n.driverMemo)))
		memo = append(memo, n.driverMemo...)
	}
	n.wrote("the memo", log.SetMemo(memo))
}

// loadMemo reads the memo, after the configurations.
func (n *Node) loadMemo() error {
	log, ok := n.log.(MemoLog)
	if !ok || len(log.Memo()) == 0 {
		return nil
	}
	header, starts, err := decodeMemo(log.Memo())
	if err != nil {
		return fmt.Errorf("node: reading the log's memo of %d bytes: %w", len(log.Memo()), err)
	}
	n.hasJoined, n.groupExists = header.HasJoined, header.HasJoined
	if header.Superseded == n.members.newest.configuration.Group { // a recovery changes the id
		n.superseded = supersession{header.Superseded, header.SupersededBy}
	}
	for _, s := range starts {
		n.starts = append(n.starts, peerStart{id: s.ID, incarnation: s.Incarnation, start: s.Start})
	}
	n.loadOptionalParts(log.Memo()[binary.Size(header)+binary.Size(starts):])
	return nil
}

// loadOptionalParts reads the verdict and the driver's part, if the rest of a memo contains them.
func (n *Node) loadOptionalParts(rest []byte) {
	var last memoVerdict
	verdictBytes, err := binary.Decode(rest, binary.LittleEndian, &last)
	if err != nil {
		return
	}
	if last.Group == n.members.newest.configuration.Group {
		n.outvoted = last.Verdict
	}
	var length uint16
	rest = rest[verdictBytes:]
	lengthBytes, err := binary.Decode(rest, binary.LittleEndian, &length)
	if data := rest[lengthBytes:]; err == nil && int(length) <= len(data) {
		n.driverMemo = data[:length]
	}
}

func decodeMemo(memo []byte) (header memoHeader, starts []memoStart, err error) {
	length, err := binary.Decode(memo, binary.LittleEndian, &header)
	if err != nil {
		return header, nil, err
	}
	starts = make([]memoStart, header.Starts)
	_, err = binary.Decode(memo[length:], binary.LittleEndian, starts)
	return header, starts, err
}
