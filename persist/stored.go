package persist

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"path/filepath"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/hooks/block"
	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/archive"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/snapshot"
	"example.com/raftactor/persist/internal/vfs"
)

// A StoredMember reads the data of a member without opening its store. It holds no resources.
type StoredMember struct {
	MemberInfo
	// Memo is the result of [node.MemoLog.Memo].
	Memo []byte

	fs        vfs.FS
	dir       string
	state     *state
	snapshots *snapshot.Dir
}

// ReadMembers returns the members of the store in a directory, ordered by name. Like [Inspect], it
// takes no lock and changes nothing. It fails if the log is damaged. If the store is in use, a file
// may be gone by the time that a method reads it.
func ReadMembers(dir string) ([]*StoredMember, error) {
	dir = filepath.Clean(dir)
	fs, members := vfs.ForTools(dir), newRecoveredMembers()
	layout, _ := replay.DetectLayout(fs, dir) // read reports an unreadable file
	log, err := members.read(fs, dir, layout.IsEarly())
	if err != nil {
		return nil, err
	}
	if err := errors.Join(members.describeFaults(log, log.Faults)...); err != nil {
		return nil, err
	}
	if log.Next == 1 {
		return nil, fmt.Errorf("%w: %s has no segments of a log", ErrNoStore, dir)
	}
	snapshots := snapshot.NewDir(fs, filepath.Join(dir, snapshotsDir), log.StoreID, nil)
	var all []*StoredMember
	for _, s := range members.sorted() {
		all = append(all, &StoredMember{s.info(), s.memo, fs, dir, s, snapshots})
	}
	return all, nil
}

// OpenSnapshot opens the member's snapshot, which must exist. Unlike [OpenBackup], it checks each
// part only when that is read.
func (m *StoredMember) OpenSnapshot() (*Backup, error) {
	stored, err := m.snapshots.Open(m.state.owner(), m.state.snapshot)
	if err != nil {
		return nil, err
	}
	plain, err := compress.Plain(stored)
	if err != nil {
		return nil, errors.Join(err, stored.Close())
	}
	meta := m.state.snapshot
	meta.Handle = nil
	return &Backup{SnapshotReader: plain, Group: m.Group, Meta: meta}, nil
}

// ReadEntries returns some of the entries from an index on, and at least one. The index must be
// between First and Last.
func (m *StoredMember) ReadEntries(from node.Index) ([]node.Entry, error) {
	r, last, ok := m.state.findRun(from, m.Last)
	if !ok {
		return nil, fmt.Errorf("%w: %s lacks the entry %d of member %v", ErrDamaged, m.dir, from,
			m.MemberName)
	}
	data := make([]byte, r.bytes)
	file, err := m.fs.Open(filepath.Join(m.dir, r.segment.name))
	if err == nil {
		defer file.Close()
		_, err = io.ReadFull(io.NewSectionReader(file, r.offset, r.bytes), data)
	}
	if err != nil {
		return nil, fmt.Errorf("persist: reading the entry %d of member %v: %w", from,
			m.MemberName, err)
	}
	return m.state.decodeRun(m.dir, r, data, from, last)
}

// A HistoryRecord is a command in the history of a value's member.
type HistoryRecord struct {
	Index node.Index
	// Previous is an index after which no command precedes this one. If it is above the index of
	// the previous record, the history has a hole.
	Previous node.Index
	// Time is in nanoseconds since 1970.
	Time int64
	// Version is the version with which the command was applied.
	Version         uint32
	Command, Result []byte
}

// History yields the commands after an index that are in the member's history files. Those files
// may lack the newest commands. A damaged file is a hole.
func (m *StoredMember) History(after node.Index) iter.Seq[HistoryRecord] {
	return func(yield func(HistoryRecord) bool) {
		var r block.Reader
		var a hooks.Applied
		for b := range archive.Blocks(m.fs, m.dir, m.state.key, after) {
			r.Reset(b)
			for previous, c := b.After, &a.Command; ; previous = c.Index {
				result, isFound := r.Next(0, c)
				if !isFound {
					break
				}
				record := HistoryRecord{c.Index, previous, c.Time.UnixNano(), c.Version, c.Data, result}
				if c.Index > after && !yield(record) {
					return
				}
			}
		}
	}
}
