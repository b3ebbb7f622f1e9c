package persist

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/snapshot"
)

// Recovery describes the recovery of a store when it was opened.
type Recovery struct {
	// Members and Segments are the numbers of members and segments found. Batches and Bytes count
	// the batches and bytes read.
	Members, Segments int
	Batches, Bytes    int64
	// Took is the duration of the recovery.
	Took time.Duration
	// TailDropped is the dropped end of the log, or nil. It was not acknowledged, unless the disk
	// has damaged a batch that was written in the last second before a power loss.
	TailDropped *TailInfo
}

// TailInfo describes an incomplete newest batch: the File, its Offset, and the Bytes and the
// Sequence of the batch, as far as known. SameBoot reports whether the host has not rebooted since
// the write. If so, a kill or a failed write has torn the batch. Otherwise the host may have lost
// power, or its boot id is unknown. If the store is in use, the batch may still be being written.
type TailInfo = replay.Tail

// recover reads the log, and starts a new segment. It changes nothing on disk before everything was
// read and found valid.
func (s *Store) recover() error {
	started := time.Now()
	s.logger.Debug("opening the store", "dir", s.dir)
	earlyTail, err := s.migrate()
	if err != nil {
		return err
	}
	members, unproven := newRecoveredMembers(), newRecordBuffer()
	log, err := replay.Read(s.opts.fs, s.dir, func(b *replay.Batch) error {
		if !b.Durable {
			unproven.addRecords(b.Payload, b.Header.Records)
			return nil
		}
		return members.apply(b)
	})
	if err != nil {
		return err
	}
	w := s.wal
	w.storeID, w.next = cmp.Or(log.StoreID, s.opts.randomNonZero()), newSegment(log.Next)
	s.snapshots = snapshot.NewDir(s.opts.fs, filepath.Join(s.dir, snapshotsDir), w.storeID, s.fail)
	s.snapshots.Random, s.snapshots.MakeRoom = s.opts.randomNonZero, s.pool.shrink
	s.snapshots.RemoveUnused = s.dropSnapshot
	s.snapshots.TakeRoom, s.snapshots.Reads = s.takeSnapshotRoom, s.reads

	// The new segment opens with the state that is known to be durable, followed by the records of
	// the last batch, whose durability is unproven. Both go into one batch, because neither may
	// survive without the other: the unproven records may have been acknowledged, and the entries
	// that they release may be gone.
	s.useMembers(members)
	opening, snapshots := s.checkpoint(), s.snapshotNames()
	records, repeats := bytes.CutPrefix(unproven.records(), opening.records())
	if repeats { // the unproven batch was itself the opening batch of a segment
		unproven.count -= opening.count
	}
	offset := format.BlockBytes + format.BatchHeaderBytes + int64(len(opening.records()))
	if err := members.applyRecords(records, position{w.next, offset}, nil); err != nil {
		log.Faults = append(log.Faults, err)
	}
	s.useMembers(members)
	maps.Copy(snapshots, s.snapshotNames())
	opening.addRecords(records, unproven.count)

	faults := members.faults(log, s.snapshots, false)
	if s.opts.repair {
		faults = s.deleteDamaged(members, opening, faults)
	}
	if len(faults) > 0 {
		return faults[0]
	}
	if s.opts.ClusterID != "" {
		if err := s.checkCluster(s.opts.ClusterID); err != nil {
			return err
		}
	}
	if err := s.makeRoom(log, snapshots); err != nil {
		return err
	}
	if err := s.openSegments(members.segments); err != nil {
		return err
	}
	if err := s.startSegment(log, opening); err != nil {
		return err
	}
	s.recovery = Recovery{
		Members: len(s.members), Segments: len(log.Segments), Batches: log.Batches,
		Bytes: log.Bytes, Took: time.Since(started), TailDropped: cmp.Or(earlyTail, log.Tail),
	}
	if len(log.Segments) > 0 { // a new store has nothing to report
		s.logger.Info("store opened", "dir", s.dir, "members", len(s.members),
			"segments", len(log.Segments), "bytes", log.Bytes, "took", s.recovery.Took)
	}
	if t := s.recovery.TailDropped; t != nil {
		s.logger.Warn("dropped the incomplete end of the log",
			"dir", s.dir, "file", t.File, "offset", t.Offset, "bytes", t.Bytes)
	}
	return nil
}

// deleteDamaged deletes the members with damaged data when a repaired store opens. It returns the
// other faults.
func (s *Store) deleteDamaged(
	members *recoveredMembers, opening *recordBuffer, faults []error,
) (others []error) {
	for _, err := range faults {
		damage := (*DamageError)(nil)
		if !errors.As(err, &damage) || len(damage.Members) == 0 {
			others = append(others, err)
			continue
		}
		for _, name := range damage.Members {
			if m := s.members[name]; m != nil {
				key := m.state.key
				opening.add(func(b []byte) []byte { return format.AppendDelete(b, key) })
				delete(members.states, key)
				s.useMembers(members)
			}
		}
	}
	return others
}

// useMembers replaces the store's members with the recovered members.
func (s *Store) useMembers(recovered *recoveredMembers) {
	s.system, s.members = newMember(s, recovered.state(0)), map[MemberName]*member{}
	s.groups = map[string][]node.ID{}
	for _, state := range recovered.sorted() {
		s.addMember(newMember(s, state))
	}
}

// makeRoom deletes files that no recovery needs, since the disk may be full. It keeps the unused
// segments that are older than the newest segment until the new segment is durable: if a power loss
// tears the newest segment, they are part of the log again.
func (s *Store) makeRoom(log *replay.Log, snapshots map[string]bool) error {
	s.openHistories()
	return errors.Join(s.snapshots.Init(), s.snapshots.RemoveOrphans(snapshots),
		s.removeSegments(log.Unused, log.Newest))
}

// removeSegments removes the segments whose number is higher than after.
func (s *Store) removeSegments(segments []*replay.Segment, after uint64) error {
	for _, g := range segments {
		if g.Number <= after {
			continue
		}
		err := s.opts.fs.Remove(filepath.Join(s.dir, g.Name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("persist: removing the unused segment %s: %w", g.Name, err)
		}
	}
	return nil
}

// openSegments opens the files of the log.
func (s *Store) openSegments(segments []*logSegment) (err error) {
	for _, g := range segments {
		if g.file, err = s.opts.fs.OpenWritable(filepath.Join(s.dir, g.name)); err != nil {
			return fmt.Errorf("persist: opening %s: %w", g.name, err)
		}
		s.wal.addSegment(g)
	}
	return nil
}

// startSegment starts the segment in which the log continues, and ends the one before it.
func (s *Store) startSegment(log *replay.Log, opening *recordBuffer) error {
	w := s.wal
	err := s.pool.init(log.Next)
	if err == nil {
		err = s.pool.prepare()
	}
	if err != nil {
		return fmt.Errorf("persist: preparing a segment in %s: %w", s.dir, err)
	}
	if err := s.openEndFile(log.EndFile); err != nil {
		return err
	}
	before := tip{position: log.Durable}
	if d := log.DurableSegment; d != nil {
		before.segment, before.salt, before.offset = w.written.Load(), d.Header.Salt, log.DurableEnd
	}
	if err := w.begin(before, opening.bytes()); err != nil {
		return err
	}
	if err := w.write(opening); err != nil {
		return err
	}
	if err := s.recordEnd(); err != nil {
		return err
	}
	s.start = node.NewStart(uint32(w.segment.number), uint32(w.salt))
	durable := uint64(0)
	if g := before.segment; g != nil {
		durable = g.number
		size := before.offset + successorBytes
		if err := w.endSegment(before); err != nil {
			return err
		}
		if err := g.file.Truncate(size); err != nil {
			return fmt.Errorf("persist: truncating %s: %w", g.name, err)
		}
		w.segment.before -= g.size - size
		g.size = size
	}
	err = errors.Join(s.removeSegments(log.Unused, 0), s.removeSegments(log.Segments, durable))
	if err != nil {
		return err
	}
	// The removals must be durable. Otherwise the removed segments could reappear after a crash, and
	// be mistaken for the end of the log if the new segment were lost.
	if err := s.opts.fs.SyncDir(s.dir); err != nil {
		return fmt.Errorf("persist: syncing the directory %s: %w", s.dir, err)
	}
	s.releaseSegments()
	return s.snapshots.RemoveOrphans(s.snapshotNames())
}

// snapshotNames returns the snapshots that members need.
func (s *Store) snapshotNames() map[string]bool {
	names := map[string]bool{}
	for _, m := range s.sortedMembers() {
		m.mu.Lock()
		if name, ok := m.state.snapshot.Handle.(string); ok {
			names[name] = true
		}
		m.mu.Unlock()
	}
	return names
}
