package format

import (
	"encoding/binary"
	"errors"
	"fmt"

	"example.com/raftactor/node"
)

// RecordBytes returns the length of the record at the start of b, including its header. It reports
// false if b is shorter than a header.
func RecordBytes(b []byte) (int64, bool) {
	if len(b) < RecordHeaderBytes {
		return 0, false
	}
	return int64(binary.LittleEndian.Uint32(b[4:])) + RecordHeaderBytes, true
}

// RecordKind returns the kind of the record at the start of b, without verification.
func RecordKind(b []byte) Kind { return Kind(b[8]) }

// Next verifies and parses the record at the start of b, and returns the rest.
func Next(b []byte) (Record, []byte, error) {
	length, ok := RecordBytes(b)
	if ok && length <= int64(len(b)) && Checksum(b[4:length]) != binary.LittleEndian.Uint32(b) {
		return Record{}, nil, ErrChecksum
	}
	return Split(b)
}

// Split is like [Next], but skips the checksum. It is for data that was verified before.
func Split(b []byte) (Record, []byte, error) {
	length, ok := RecordBytes(b)
	switch {
	case !ok || length > int64(len(b)):
		return Record{}, nil, fmt.Errorf("%w: %d bytes are too short", ErrRecord, len(b))
	case b[9] != 0 || b[10] != 0 || b[11] != 0:
		return Record{}, nil, fmt.Errorf("%w: reserved bytes are set", ErrRecord)
	}
	key := node.Incarnation(binary.LittleEndian.Uint64(b[12:]))
	return Record{Kind: RecordKind(b), Key: key, Body: b[RecordHeaderBytes:length]}, b[length:], nil
}

// Member parses a [KindMember].
func (r Record) Member() (Member, error) {
	d := r.decoder()
	m := Member{ID: node.ID(d.uint())}
	m.Group, d.b = string(d.b), nil
	return m, d.end(r.Kind)
}

// Entry parses a [KindEntry]. The entry's data aliases the record's body.
func (r Record) Entry() (node.Entry, error) {
	if r.IsEarly {
		return r.earlyEntry()
	}
	if len(r.Body) < EntryHeaderBytes {
		return node.Entry{}, fmt.Errorf("%w: %v: too short", ErrRecord, r.Kind)
	}
	return node.Entry{
		Index: node.Index(binary.LittleEndian.Uint64(r.Body)),
		Term:  node.Term(binary.LittleEndian.Uint64(r.Body[8:])),
		Time:  int64(binary.LittleEndian.Uint64(r.Body[16:])),
		Kind:  node.EntryKind(r.Body[24]),
		Data:  r.Body[EntryHeaderBytes:],
	}, nil
}

// number parses a body that is one number.
func number[N ~uint64](r Record) (N, error) {
	if len(r.Body) != 8 {
		return 0, fmt.Errorf("%w: %v: got %d bytes, want 8", ErrRecord, r.Kind, len(r.Body))
	}
	return N(binary.LittleEndian.Uint64(r.Body)), nil
}

// Truncate parses a [KindTruncate].
func (r Record) Truncate() (from node.Index, err error) { return number[node.Index](r) }

// Commit parses a [KindCommit].
func (r Record) Commit() (node.Index, error) { return number[node.Index](r) }

// Incarnation parses a [KindIncarnation].
func (r Record) Incarnation() (node.Incarnation, error) { return number[node.Incarnation](r) }

// Successor parses a [KindSuccessor].
func (r Record) Successor() (segment uint64, err error) { return number[uint64](r) }

// Cluster parses a [KindCluster].
func (r Record) Cluster() string { return string(r.Body) }

// HardState parses a [KindHardState].
func (r Record) HardState() (node.HardState, error) {
	d := r.decoder()
	s := node.HardState{Term: node.Term(d.uint()), Vote: node.ID(d.uint())}
	s.VoteIncarnation = node.Incarnation(d.uint())
	if r.IsEarly {
		d.uint() // skip the commit index, which EarlyCommit reads
	}
	return s, d.end(r.Kind)
}

// Founders parses a [KindFounders].
func (r Record) Founders() (node.Configuration, error) {
	d := r.decoder()
	c := d.configuration()
	return c, d.end(r.Kind)
}

// Compaction parses a [KindCompact].
func (r Record) Compaction() (Compaction, error) {
	d := r.decoder()
	c := Compaction{node.Index(d.uint()), node.Term(d.uint()), d.snapshot()}
	return c, d.end(r.Kind)
}

// Install parses a [KindInstall].
func (r Record) Install() (node.SnapshotMeta, error) {
	d := r.decoder()
	meta := d.snapshot()
	return meta, d.end(r.Kind)
}

// Checkpoint parses a [KindCheckpoint].
func (r Record) Checkpoint() (Checkpoint, error) {
	d := r.decoder()
	c := Checkpoint{node.Index(d.uint()), node.Term(d.uint()), node.Index(d.uint()), d.snapshot()}
	return c, d.end(r.Kind)
}

// Copy parses a [KindCopy].
func (r Record) Copy() (Copy, error) {
	d := r.decoder()
	c := Copy{First: node.Index(d.uint()), Last: node.Index(d.uint())}
	return c, d.end(r.Kind)
}

// A decoder reads from b. After an error it returns zeros.
type decoder struct {
	b       []byte
	err     error
	isEarly bool
}

func (r Record) decoder() decoder { return decoder{b: r.Body, isEarly: r.IsEarly} }

func (d *decoder) bytes(n uint64) []byte {
	if n > uint64(len(d.b)) {
		d.b, d.err = nil, errors.New("too short")
		return nil
	}
	b := d.b[:n]
	d.b = d.b[n:]
	return b
}

func (d *decoder) uint() uint64 {
	if b := d.bytes(8); b != nil {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

func (d *decoder) snapshot() node.SnapshotMeta {
	meta := node.SnapshotMeta{Index: node.Index(d.uint())}
	if meta.Index == 0 {
		return meta
	}
	meta.Term = node.Term(d.uint())
	if !d.isEarly {
		meta.Time = int64(d.uint())
	}
	meta.ConfigurationIndex = node.Index(d.uint())
	if length := d.bytes(4); length != nil {
		meta.Handle = string(d.bytes(uint64(binary.LittleEndian.Uint32(length))))
	}
	meta.Configuration = d.configuration()
	return meta
}

// configuration decodes the rest of the body as a configuration.
func (d *decoder) configuration() (c node.Configuration) {
	switch {
	case d.err != nil || len(d.b) == 0:
	case d.isEarly:
		c, d.err = DecodeEarlyConfiguration(d.b)
	default:
		c, d.err = node.DecodeConfiguration(d.b)
	}
	d.b = nil
	return c
}

// end returns an error if decoding has failed, or if bytes of the body are left over.
func (d *decoder) end(kind Kind) error {
	if d.err == nil && len(d.b) > 0 {
		d.err = fmt.Errorf("%d bytes too long", len(d.b))
	}
	if d.err != nil {
		return fmt.Errorf("%w: %v: %w", ErrRecord, kind, d.err)
	}
	return nil
}
