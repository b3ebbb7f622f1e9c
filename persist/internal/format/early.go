package format

import (
	"encoding/binary"
	"errors"
	"fmt"

	"example.com/raftactor/node"
)

// The early layout is the layout of release 0.1. It has the same version number, segments and
// batches as the current layout, but some records have different bodies. The store reads this
// layout, but never writes it.

// Lengths in the early layout.
const (
	earlyEntryHeaderBytes = 17
	earlyHardStateBytes   = 32
	metBytes              = 16
)

// IsMet reports whether the record is a "met" record of the early layout, which names the
// incarnation of a peer. It has the same kind number as [KindCommit] has now.
func (r Record) IsMet() bool { return r.IsEarly && r.Kind == KindCommit }

// KindName returns the name of the record's kind in its layout.
func (r Record) KindName() string {
	if r.IsMet() {
		return "met"
	}
	return r.Kind.String()
}

// EarlyCommit returns the commit index in a hard state of the early layout. It reports false for
// all other records.
func (r Record) EarlyCommit() (node.Index, bool) {
	if !r.IsEarly || r.Kind != KindHardState || len(r.Body) != earlyHardStateBytes {
		return 0, false
	}
	return node.Index(binary.LittleEndian.Uint64(r.Body[24:])), true
}

// Fits reports in which layouts the record is valid.
func (r Record) Fits() (early, current bool) {
	if r.Kind == KindEntry {
		endsInKind := func(headerBytes int) bool {
			if len(r.Body) < headerBytes {
				return false
			}
			kind := node.EntryKind(r.Body[headerBytes-1])
			return kind >= node.EntryCommand && kind <= node.EntryConfiguration
		}
		return endsInKind(earlyEntryHeaderBytes), endsInKind(EntryHeaderBytes)
	}
	parses := func(isEarly bool) bool {
		r.IsEarly = isEarly
		_, _, _, err := r.Summarize()
		return err == nil
	}
	return r.Kind <= KindCheckpoint && parses(true), parses(false)
}

func (r Record) summarizeMet() (detail string, err error) {
	if len(r.Body) != metBytes {
		return "", fmt.Errorf("%w: met: got %d bytes, want %d", ErrRecord, len(r.Body), metBytes)
	}
	d := r.decoder()
	return fmt.Sprintf("peer=%d incarnation=%016x", d.uint(), d.uint()), nil
}

// earlyEntry parses an entry of the early layout, which has no time. A configuration is converted
// to the current encoding. The conversion depends only on the entry, so the logs of a group still
// match.
func (r Record) earlyEntry() (node.Entry, error) {
	if len(r.Body) < earlyEntryHeaderBytes {
		return node.Entry{}, fmt.Errorf("%w: %v: too short", ErrRecord, r.Kind)
	}
	d := r.decoder()
	e := node.Entry{Index: node.Index(d.uint()), Term: node.Term(d.uint())}
	e.Kind, e.Data = node.EntryKind(d.b[0]), d.b[1:]
	if e.Kind == node.EntryConfiguration {
		// The member validates the data of its entries, so the store passes invalid data on.
		if c, err := DecodeEarlyConfiguration(e.Data); err == nil {
			e.Data = c.Encode()
		}
	}
	return e, nil
}

// DecodeEarlyConfiguration decodes and validates a configuration of the early layout. That layout
// has no group id, no system names and no state machine version.
func DecodeEarlyConfiguration(data []byte) (c node.Configuration, err error) {
	d := decoder{b: data}
	if version := d.uvarint(); version != 1 {
		return c, fmt.Errorf("configuration has version %d, want 1", version)
	}
	for count := d.uvarint(); count > 0 && d.err == nil; count-- {
		c.Members = append(c.Members, node.Member{
			ID:          node.ID(d.uvarint()),
			Suffrage:    node.Suffrage(min(d.uvarint(), 0xff)),
			Incarnation: node.Incarnation(d.uvarint()),
			Address:     string(d.bytes(d.uvarint())),
		})
	}
	if d.err != nil || len(d.b) > 0 {
		return c, fmt.Errorf("configuration of %d bytes is corrupted", len(data))
	}
	return c, c.Validate()
}

func (d *decoder) uvarint() uint64 {
	value, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.b, d.err = nil, errors.New("invalid number")
		return 0
	}
	d.b = d.b[n:]
	return value
}
