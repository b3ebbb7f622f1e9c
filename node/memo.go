package node

import (
	"encoding/binary"
	"fmt"
)

// A MemoLog is a [Log] that also keeps the node's memo: a small record of local knowledge that is
// not part of any entry. With any other Log, a node forgets at a restart which starts of its peers
// it has seen, that its group was superseded, and that it is [Outvoted].
type MemoLog interface {
	// Memo returns the last memo, or nil. The caller does not modify it.
	Memo() []byte
	// SetMemo replaces the memo, as a staged write. The log keeps the slice, of 1 byte to 64 KiB.
	SetMemo(memo []byte) error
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
// If present, it follows the memoStarts.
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
	if n.outvoted.Index != 0 {
		verdict := memoVerdict{n.members.newest.configuration.Group, n.outvoted}
		memo, _ = binary.Append(memo, binary.LittleEndian, verdict)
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
	var last memoVerdict
	rest := log.Memo()[binary.Size(header)+binary.Size(starts):]
	if _, err := binary.Decode(rest, binary.LittleEndian, &last); err == nil &&
		last.Group == n.members.newest.configuration.Group {
		n.outvoted = last.Verdict
	}
	return nil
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
