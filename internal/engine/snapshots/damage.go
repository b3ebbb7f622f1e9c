package snapshots

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// snapshotDamaged: a backup or a transfer has found damage in the member's snapshot at index.
type snapshotDamaged struct {
	index node.Index
	err   error
}

func (snapshotDamaged) IgnoreDeadLetterLogging() {}

// snapshotDamaged reports damage in the latest snapshot, and replaces that snapshot after the next
// entry. The member keeps running: its machine has the state, and a restart would lose it.
func (s *ownSnapshots) snapshotDamaged(m snapshotDamaged) {
	if m.index != s.Node.Status().Snapshot || m.index == s.damaged.index {
		return
	}
	s.Logger.Error("the snapshot is damaged", "index", uint64(m.index), "error", m.err)
	s.damaged, s.owedAt = m, cmp.Or(s.owedAt, m.index+1)
	s.updateProblem()
}

func (s *ownSnapshots) describeDamage() string {
	text := fmt.Sprintf("the snapshot at %d is damaged; do not restart the member, but propose "+
		"any command, after which it takes a new snapshot", s.damaged.index)
	if s.lastFailure != "" {
		return fmt.Sprintf("%s; an attempt has failed, so correct its cause, and run raftctl "+
			"snapshot: %s", text, s.lastFailure)
	}
	return fmt.Sprintf("%s: %v", text, s.damaged.err)
}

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

// isDamage reports whether an error would also stop the member's next start, unlike errors that
// pass, such as too many open files. Package persist marks a wrong checksum as file systems do,
// with EBADMSG.
func isDamage(err error) bool {
	return oserror.Is(err, syscall.EBADMSG, syscall.EIO, syscall.EISDIR) ||
		errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
}

func (s damageReportingStorage) reportIfDamage(index node.Index, err error) {
	if isDamage(err) {
		s.member.PostUserMessage(snapshotDamaged{index, err})
	}
}

// reportIfUndecodable reports the damage that only the decompression finds, as in a store without
// checksums.
func (s damageReportingStorage) reportIfUndecodable(index node.Index, err error) {
	if _, ok := errors.AsType[*compress.DamageError](err); ok {
		s.member.PostUserMessage(snapshotDamaged{index, err})
	}
}

type damageReportingReader struct {
	node.SnapshotReader
	storage damageReportingStorage
	index   node.Index
}

// ReadAt implements [node.SnapshotReader].
func (r damageReportingReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.SnapshotReader.ReadAt(p, offset)
	r.storage.reportIfDamage(r.index, err)
	return n, err
}
