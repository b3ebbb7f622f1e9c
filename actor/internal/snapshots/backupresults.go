package snapshots

import (
	"errors"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// A backupStorage opens snapshots without the results in their sessions. A member needs those
// results to answer retries. A backup does not, and would preserve data in them that the state has
// deleted long ago.
type backupStorage struct{ node.Storage }

// OpenSnapshot implements [node.Storage].
func (s backupStorage) OpenSnapshot(meta node.SnapshotMeta) (node.SnapshotReader, error) {
	stored, err := s.Storage.OpenSnapshot(meta)
	if err != nil {
		return nil, err
	}
	data, err := withoutResults(stored)
	if err != nil {
		return nil, errors.Join(err, stored.Close())
	}
	return backupReader{data, stored}, nil
}

// withoutResults returns the data of a snapshot in its stored form, but without results.
func withoutResults(stored node.SnapshotReader) (compress.Data, error) {
	plain, err := compress.Plain(stored)
	if err != nil {
		return nil, err
	}
	header, err := session.ReadEncodedHeader(plain, plain.Size())
	if err != nil {
		return nil, err
	}
	// Moving the state would change all compressed blocks. Zeros take no room in them instead.
	remove, headerBytes := session.WithoutResults, int64(len(header))
	if compress.IsUnpacked(plain) {
		remove = session.WithBlankResults
	}
	if header, err = remove(header); err != nil {
		return nil, err
	}
	return compress.ReplaceStart(plain, headerBytes, header)
}

type backupReader struct {
	compress.Data
	stored node.SnapshotReader
}

// Unwrap returns the storage's reader, for hooks.As.
func (r backupReader) Unwrap() node.SnapshotReader { return r.stored }
