package persist

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/snapshot"
	"example.com/raftactor/persist/internal/vfs"
)

// A migration replaces a log of the early layout by one segment of the current layout. The segment
// has the highest number and no predecessor. Only its rename therefore matters in a crash: before
// the rename, the early log is untouched, and afterwards it is unused.
//
// Snapshots stay as they are: their reader knows both layouts.
type migration struct {
	fs  vfs.FS
	dir string
	// log is the early log, from whose segments the members' entries are read.
	log      *replay.Log
	segments []*logSegment
	members  []*member
	// opening is the new segment's first batch. It contains the state of all members at the end of
	// the log.
	opening   *recordBuffer
	salt      uint64
	copyBytes int
}

// migrationName is the file of the new segment until it is verified.
const migrationName = "migration" + spareTemporarySuffix

// migrate migrates the log if it has the early layout. It returns the torn tail that the migration
// has dropped, or nil.
func (s *Store) migrate() (*TailInfo, error) {
	layout, err := replay.DetectLayout(s.opts.fs, s.dir)
	if err != nil || !layout.IsEarly() {
		return nil, err
	}
	m, err := s.planMigration()
	if err != nil {
		return nil, err
	}
	s.logger.Info("migrating the store to the current layout", "dir", s.dir)
	if err := m.run(); err != nil {
		return nil, fmt.Errorf("persist: migrating the store in %s to the current layout: %w; "+
			"nothing is lost: check that the disk works and has space for a copy of the log, and "+
			"open the store again", s.dir, err)
	}
	return m.log.Tail, nil
}

// planMigration reads all of an early store, and checks it. It changes nothing on disk.
func (s *Store) planMigration() (*migration, error) {
	fs, members := s.opts.fs, newRecoveredMembers()
	log, err := members.read(fs, s.dir, true)
	if err != nil {
		return nil, err
	}
	s.useMembers(members)
	snapshots := snapshot.NewDir(fs, filepath.Join(s.dir, snapshotsDir), log.StoreID, nil)
	faults := members.faults(log, snapshots, true)
	if s.opts.repair { // the new log omits these members, so it needs no delete records
		faults = s.deleteDamaged(members, newRecordBuffer(), faults)
	}
	if len(faults) > 0 {
		return nil, faults[0]
	}
	if s.opts.ClusterID != "" {
		if err := s.checkCluster(s.opts.ClusterID); err != nil {
			return nil, err
		}
	}
	return &migration{
		fs: fs, dir: s.dir, log: log, segments: members.segments, members: s.sortedMembers(),
		opening: s.checkpoint(), salt: s.opts.randomNonZero(), copyBytes: s.opts.copyBytes,
	}, nil
}

func (m *migration) run() error {
	if err := m.removeSpares(); err != nil {
		return err
	}
	temporary, final := m.path(migrationName), m.path(format.SegmentName(m.log.Next))
	end, err := m.write()
	if err == nil {
		err = m.verify(end)
	}
	if err == nil {
		err = m.fs.Rename(temporary, final)
	}
	if err != nil {
		_ = m.fs.Remove(temporary) // the disk may be full
		return err
	}
	if err := m.fs.SyncDir(m.dir); err != nil {
		// A later directory sync may succeed without making this name durable, so the next Open
		// must not rely on the file.
		return errors.Join(err, m.fs.Remove(final))
	}
	// Recovery would remove the early segments, too, but only after it has found space for its own
	// segment.
	for _, g := range slices.Concat(m.log.Segments, m.log.Unused) {
		if err := m.fs.Remove(m.path(g.Name)); err != nil {
			return err
		}
	}
	return nil
}

// removeSpares frees the space of the spares. It also removes the file of an interrupted migration.
func (m *migration) removeSpares() error {
	names, err := m.fs.ReadDir(m.dir)
	for _, name := range names {
		if isDisposableName(name) {
			err = errors.Join(err, m.fs.Remove(m.path(name)))
		}
	}
	return err
}

// write writes the new segment durably, and returns the position after its last record.
func (m *migration) write() (end format.Position, err error) {
	target := &logSegment{number: m.log.Next, name: migrationName}
	defer func() {
		for _, g := range append(m.segments, target) {
			err = errors.Join(err, g.release())
		}
	}()
	if err := m.openEarlySegments(); err != nil {
		return end, err
	}
	if target.file, err = m.fs.Create(m.path(migrationName)); err != nil {
		return end, err
	}
	t := &tip{segment: target, salt: m.salt, offset: format.BlockBytes}
	if err := t.write(m.opening); err != nil {
		return end, err
	}
	for _, member := range m.members {
		if err := m.copyEntries(t, member); err != nil {
			return end, err
		}
	}
	end = t.position
	return end, m.finish(t)
}

// openEarlySegments opens and syncs the segments of the early layout. Their newest batch may not be
// durable yet, and may record a snapshot that replaces an older snapshot. Recovery removes the
// older snapshot once it has read the new segment. If a power loss then undid the rename of the new
// segment and lost that batch, the early log would refer to the removed snapshot.
func (m *migration) openEarlySegments() (err error) {
	for _, g := range m.segments {
		if g.file, err = m.fs.OpenWritable(m.path(g.name)); err != nil {
			return err
		}
		if err := g.file.Sync(); err != nil {
			return err
		}
	}
	return nil
}

// copyEntries writes all entries of a member to the new segment. It writes them as copies and not
// as appends, because the checkpoint in the opening batch already counts them as part of the log.
func (m *migration) copyEntries(t *tip, from *member) error {
	next := format.Copy{First: from.state.compactedIndex + 1, Last: from.state.last}
	for next.First <= next.Last {
		entries, err := from.ReadEntries(next.First, next.Last+1, m.copyBytes)
		if err != nil {
			return err
		}
		if len(entries) == 0 {
			return fmt.Errorf("entry %d of member %v not found", next.First, from.state.name)
		}
		batch := newRecordBuffer()
		batch.addCopies(from.state.key, next, entries)
		if err := t.write(batch); err != nil {
			return err
		}
		next.First = entries[len(entries)-1].Index + 1
	}
	return nil
}

// finish writes a watermark (an empty batch), whose block is later overwritten to name the next
// segment. The header is written last, because it contains the length of the file.
func (m *migration) finish(t *tip) error {
	if err := t.write(newRecordBuffer()); err != nil {
		return err
	}
	header := format.SegmentHeader{
		StoreID: m.log.StoreID, Segment: t.segment.number, Salt: t.salt, BootID: m.fs.BootID(),
		Bytes: uint64(t.offset),
	}
	if _, err := t.segment.file.WriteAt(header.Append(nil), 0); err != nil {
		return err
	}
	return t.segment.file.Sync()
}

// verify reads the new segment as recovery will. The checksum in end covers all written records.
func (m *migration) verify(end format.Position) error {
	found := newRecoveredMembers()
	log, err := found.read(migratedLog{m.fs, m.log.Next}, m.dir, false)
	if err != nil {
		return err
	}
	if len(log.Faults) > 0 {
		return fmt.Errorf("verifying the new segment: %w", log.Faults[0])
	}
	isSame := func(got *state, want *member) bool {
		a, b := newRecordBuffer(), newRecordBuffer()
		got.addCheckpoint(a)
		want.state.addCheckpoint(b)
		return got.lastMissing() == 0 && bytes.Equal(a.records(), b.records())
	}
	if log.Durable != end || !slices.EqualFunc(found.sorted(), m.members, isSame) {
		return errors.New("verifying the new segment: it differs from the log")
	}
	return nil
}

func (m *migration) path(name string) string { return filepath.Join(m.dir, name) }

// migratedLog is the directory after a migration: the temporary file is its only segment.
type migratedLog struct {
	vfs.FS
	number uint64
}

// ReadDir implements [vfs.FS].
func (l migratedLog) ReadDir(string) ([]string, error) {
	return []string{format.SegmentName(l.number)}, nil
}

// Open implements [vfs.FS].
func (l migratedLog) Open(name string) (vfs.File, error) {
	return l.FS.Open(filepath.Join(filepath.Dir(name), migrationName))
}
