package session

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// A snapshot has a header before the state machine's data:
//
//	8 bytes  headerMagic; its last byte is the version
//	8 bytes  length of the table, big-endian
//	         the table
const (
	headerMagic = "raftsta\x01"
	headerBytes = len(headerMagic) + 8
)

// EncodeHeader returns the header of a snapshot.
func EncodeHeader(t *Table) []byte {
	header := make([]byte, headerBytes, 256)
	copy(header, headerMagic)
	header = t.encode(header)
	binary.BigEndian.PutUint64(header[len(headerMagic):], uint64(len(header)-headerBytes))
	return header
}

var errHeader = errors.New("raft: reading a snapshot: invalid header, or that of a newer version")

// ReadHeader returns the table in a snapshot, and a reader of the state machine's data.
func ReadHeader(snapshot io.ReaderAt, size int64) (*Table, io.Reader, error) {
	encoded, err := findTable(snapshot, size)
	if err != nil {
		return nil, nil, err
	}
	table, err := readTable(encoded)
	if err != nil {
		return nil, nil, err
	}
	end := int64(headerBytes) + encoded.Size()
	return table, io.NewSectionReader(snapshot, end, size-end), nil
}

// ReadEncodedHeader returns the header of a snapshot, as [EncodeHeader] has returned it.
func ReadEncodedHeader(snapshot io.ReaderAt, size int64) ([]byte, error) {
	encoded, err := findTable(snapshot, size)
	if err != nil {
		return nil, err
	}
	if _, err := decodeTable(newTableReader(encoded, false)); err != nil { // see readTable
		return nil, err
	}
	header := make([]byte, int64(headerBytes)+encoded.Size())
	if _, err := io.ReadFull(io.NewSectionReader(snapshot, 0, size), header); err != nil {
		return nil, fmt.Errorf("raft: reading the header of a snapshot: %w", err)
	}
	return header, nil
}

// findTable returns the part of a snapshot that contains the table.
func findTable(snapshot io.ReaderAt, size int64) (*io.SectionReader, error) {
	if size < int64(headerBytes) {
		return nil, errHeader
	}
	n, err := readTableBytes(io.NewSectionReader(snapshot, 0, size))
	if err != nil {
		return nil, err
	}
	if n > size-int64(headerBytes) {
		return nil, errHeader
	}
	return io.NewSectionReader(snapshot, int64(headerBytes), n), nil
}

// SkipHeader reads a snapshot up to the state machine's data.
func SkipHeader(snapshot io.Reader) error {
	n, err := readTableBytes(snapshot)
	if err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, snapshot, n); err != nil {
		return fmt.Errorf("raft: reading the sessions of a snapshot: %w", err)
	}
	return nil
}

// readTableBytes reads a snapshot up to its table, and returns the length of the table.
func readTableBytes(snapshot io.Reader) (int64, error) {
	var header [headerBytes]byte
	if _, err := io.ReadFull(snapshot, header[:]); err != nil {
		return 0, fmt.Errorf("raft: reading the header of a snapshot: %w", err)
	}
	n := int64(binary.BigEndian.Uint64(header[len(headerMagic):]))
	if string(header[:len(headerMagic)]) != headerMagic || n < 0 {
		return 0, errHeader
	}
	return n, nil
}
