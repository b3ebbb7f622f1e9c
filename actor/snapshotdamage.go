package raft

import (
	"errors"
	"syscall"

	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// snapshotDamaged: a backup or a transfer has found damage in the member's snapshot at index.
type snapshotDamaged struct {
	index Index
	err   error
}

func (snapshotDamaged) IgnoreDeadLetterLogging() {}

// damageReportingStorage is the storage as backups and transfers see it. They fail only for their
// receiver, so it reports a damaged snapshot to the member, which needs it for its next start.
type damageReportingStorage struct {
	node.Storage
	member *mailbox.Mailbox
}

// OpenSnapshot implements [node.Storage].
func (s damageReportingStorage) OpenSnapshot(meta node.SnapshotMeta) (node.SnapshotReader, error) {
	reader, err := s.Storage.OpenSnapshot(meta)
	if err != nil {
		s.reportIfDamage(meta.Index, err)
		return nil, err
	}
	return damageReportingReader{reader, s, meta.Index}, nil
}

// reportIfDamage ignores errors that may pass, such as too many open files. Package persist marks
// damage as file systems do, with EBADMSG.
func (s damageReportingStorage) reportIfDamage(index Index, err error) {
	if errors.Is(err, syscall.EBADMSG) {
		s.member.PostUserMessage(snapshotDamaged{index, err})
	}
}

type damageReportingReader struct {
	node.SnapshotReader
	storage damageReportingStorage
	index   Index
}

// ReadAt implements [node.SnapshotReader].
func (r damageReportingReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.SnapshotReader.ReadAt(p, offset)
	r.storage.reportIfDamage(r.index, err)
	return n, err
}
