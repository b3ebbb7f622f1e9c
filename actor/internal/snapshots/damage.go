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

// snapshotDamaged notifies the raft actor that a backup or a transfer has found the member's
// snapshot at index corrupted or unreadable.
type snapshotDamaged struct {
	index node.Index
	err   error
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's dead letter log.
func (snapshotDamaged) IgnoreDeadLetterLogging() {}

// onDamaged reports damage in the latest snapshot, and schedules a new snapshot for when a later
// entry is applied. The member keeps running: its state machine still holds the state, which a
// restart would lose.
func (s *ownSnapshots) onDamaged(m snapshotDamaged) {
	if m.index != s.Node.Status().Snapshot || m.index == s.damaged.index {
		return
	}
	s.Logger.Error("the snapshot is damaged", "index", uint64(m.index), "error", m.err)
	s.damaged, s.dueAt = m, cmp.Or(s.dueAt, m.index+1)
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

// damageReportingStorage wraps the storage for backups and transfers, and notifies the member when
// they find its snapshot damaged. Otherwise only the backup or the transfer would fail, although
// the member needs the snapshot for its next start.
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

// isDamage reports whether a read error is permanent, and would also prevent the member's next
// start. Transient errors, such as too many open files, do not count. Package persist reports a
// wrong checksum as EBADMSG, as file systems do.
func isDamage(err error) bool {
	return oserror.Is(err, syscall.EBADMSG, syscall.EIO, syscall.EISDIR) ||
		errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
}

func (s damageReportingStorage) reportIfDamage(index node.Index, err error) {
	if isDamage(err) {
		s.member.PostUserMessage(snapshotDamaged{index, err})
	}
}

// reportIfUndecodable notifies the member if err means that the snapshot failed to decompress. In a
// store without checksums, only decompression detects corruption.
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

// Unwrap returns the storage's reader, for hooks.As.
func (r damageReportingReader) Unwrap() node.SnapshotReader { return r.SnapshotReader }

// ReadAt implements [node.SnapshotReader].
func (r damageReportingReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.SnapshotReader.ReadAt(p, offset)
	r.storage.reportIfDamage(r.index, err)
	return n, err
}
