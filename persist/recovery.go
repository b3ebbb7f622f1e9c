package persist

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/snapshot"
	"example.com/raftactor/persist/internal/vfs"
)

// Recovery describes the recovery of a store when it was opened.
type Recovery struct {
	// Members and Segments are their numbers. Batches and Bytes count the batches and bytes read.
	Members, Segments int
	Batches, Bytes    int64
	// Took is the duration.
	Took time.Duration
	// TailDropped is the dropped end of the log, or nil. It was not acknowledged, unless the disk
	// has damaged the newest batch during a power loss.
	TailDropped *TailInfo
}

// TailInfo describes an incomplete newest batch: the File, its Offset, and the Bytes and the
// Sequence of the batch, as far as known. SameBoot reports whether the machine has been running
// since. Then a kill or a failed write has torn the batch. Otherwise the machine has lost power, or
// its boot id is unknown. If the store is in use, the batch may be being written.
type TailInfo = replay.Tail

// Names in the directory of a store.
const (
	lockName     = "LOCK"
	snapshotsDir = "snapshots"
	// lostLog is the file in the [DamageError] for a store without segments.
	lostLog = "*" + format.SegmentSuffix
)

func open(dir string, opts Options) (*Store, error) {
	if dir == "" {
		return nil, errors.New(`persist: opening a store: want a directory, such as "."`)
	}
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	opts = opts.withDefaults()
	dir = filepath.Clean(dir)
	s := &Store{
		dir: dir, opts: opts, logger: opts.Logger.Named("persist"),
		pool: &segmentPool{fs: opts.fs, dir: dir, size: opts.SegmentBytes},
		wal:  &wal{fs: opts.fs, dir: dir, random: opts.randomNonZero},
		wake: make(chan struct{}, 1), done: make(chan struct{}),
	}
	s.wal.pool, s.background.synchronous = s.pool, opts.synchronous
	s.closeOnce = sync.OnceValue(s.close)
	err := opts.fs.MkdirAll(dir)
	if err == nil {
		s.lock, err = lock(opts.fs, dir)
	}
	if errors.Is(err, ErrLocked) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("persist: opening the store in %s: %w", dir, err)
	}
	if err := s.recover(); err != nil {
		s.background.stop()
		return nil, errors.Join(err, s.wal.close(), s.lock.Close())
	}
	return s, nil
}

// Lock keeps stores from using a directory until the result is closed. The error for a directory in
// use is [ErrLocked].
func Lock(dir string) (io.Closer, error) { return lock(vfs.OS{}, filepath.Clean(dir)) }

func lock(fs vfs.FS, dir string) (io.Closer, error) {
	l, err := fs.Lock(filepath.Join(dir, lockName))
	if errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("%w: %s", ErrLocked, dir)
	}
	return l, err
}

// recover reads the log, and starts a new segment. It changes nothing on disk before everything was
// read and found valid.
func (s *Store) recover() error {
	started := time.Now()
	s.logger.Info("recovering", "dir", s.dir)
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

	// The new segment opens with the proven state and the unproven batch. They are one batch, since
	// neither may exist without the other: the unproven records may have been acknowledged, and the
	// entries that they release may be gone.
	s.useMembers(members)
	opening, snapshots := s.checkpoint(), s.snapshotNames()
	records, repeats := bytes.CutPrefix(unproven.records(), opening.records())
	if repeats { // the unproven batch opened a segment itself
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
	s.logger.Info("store opened", "dir", s.dir, "members", len(s.members),
		"segments", len(log.Segments), "bytes", log.Bytes, "took", s.recovery.Took)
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

// useMembers makes the recovered members those of the store.
func (s *Store) useMembers(recovered *recoveredMembers) {
	s.system, s.members = newMember(s, recovered.state(0)), map[MemberName]*member{}
	for _, state := range recovered.sorted() {
		s.members[state.name] = newMember(s, state)
	}
	s.memberCount.Store(int64(len(s.members)))
}

// makeRoom deletes files that no recovery needs, since the disk may be full. Older unused segments
// may be needed until the new one is durable: if a power loss tears the newest one, they are in
// effect again.
func (s *Store) makeRoom(log *replay.Log, snapshots map[string]bool) error {
	return errors.Join(s.snapshots.Init(), s.snapshots.RemoveOrphans(snapshots),
		s.removeSegments(log.Unused, log.Newest))
}

// removeSegments removes those with a number above after.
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
	// If they came back, they would replace the new segment if that was lost.
	if err := s.opts.fs.SyncDir(s.dir); err != nil {
		return fmt.Errorf("persist: syncing the directory %s: %w", s.dir, err)
	}
	s.releaseSegments()
	s.chooseLaggards()
	return s.snapshots.RemoveOrphans(s.snapshotNames())
}

// snapshotNames returns the snapshots that members need.
func (s *Store) snapshotNames() map[string]bool {
	names := map[string]bool{}
	for _, m := range s.sortedMembers() {
		if name, ok := m.state.snapshot.Handle.(string); ok {
			names[name] = true
		}
	}
	return names
}

// recoveredMembers are the members as recorded in a log. [Open] and [Inspect] share them.
type recoveredMembers struct {
	// states are by key; key 0 is the store's own. names also has the members read before damage.
	states map[node.Incarnation]*state
	names  memberNames
	// segments are those with batches, oldest first, without files.
	segments []*logSegment
	// sequence is that of the last batch.
	sequence uint64
	// isEarly: the log has the early layout. Its hard states have the earlyCommits.
	isEarly      bool
	earlyCommits map[node.Incarnation]node.Index
	// onRecord is called after each record. It may be nil.
	onRecord func(r format.Record, b *replay.Batch, offset int64) error
}

func newRecoveredMembers() *recoveredMembers {
	return &recoveredMembers{states: map[node.Incarnation]*state{}, names: memberNames{}}
}

// read applies all batches of the log in a directory, including an unproven one.
func (m *recoveredMembers) read(fs vfs.FS, dir string, isEarly bool) (*replay.Log, error) {
	m.isEarly, m.earlyCommits = isEarly, map[node.Incarnation]node.Index{}
	log, err := replay.Read(fs, dir, m.apply)
	// An early hard state may come before the entries that it commits, so it counts only now.
	for key, s := range m.states {
		s.commit = max(s.commit, min(m.earlyCommits[key], s.last))
	}
	return log, err
}

// state returns the state with a key, and creates it.
func (m *recoveredMembers) state(key node.Incarnation) *state {
	s := m.states[key]
	if s == nil {
		s = newState(key, MemberName{})
		m.states[key] = s
	}
	return s
}

// sorted returns the members that have not been deleted, ordered by name.
func (m *recoveredMembers) sorted() []*state {
	var all []*state
	for key, s := range m.states {
		if key != 0 && !s.deleted {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b *state) int { return compareNames(a.name, b.name) })
	return all
}

// apply applies the records of a batch. If batches before it are missing because of damage, it is
// the first one of a segment, which has the state of every member.
func (m *recoveredMembers) apply(b *replay.Batch) error {
	if b.Header.Sequence != m.sequence+1 {
		clear(m.states)
	}
	if n := len(m.segments); n == 0 || m.segments[n-1].number != b.Segment.Number {
		g := newSegment(b.Segment.Number)
		g.size, g.isEarly = b.Segment.Size, m.isEarly
		m.segments = append(m.segments, g)
	}
	at := position{m.segments[len(m.segments)-1], b.Offset + format.BatchHeaderBytes}
	if err := m.applyRecords(b.Payload, at, b); err != nil {
		return err
	}
	m.sequence = b.Header.Sequence
	return nil
}

// applyRecords applies records, the first of which is at a position.
func (m *recoveredMembers) applyRecords(records []byte, at position, b *replay.Batch) error {
	for len(records) > 0 {
		r, rest, err := format.Split(records)
		r.IsEarly = m.isEarly
		if err == nil {
			err = m.applyRecord(r, at)
		}
		if err != nil {
			return &replay.Damage{
				File: at.segment.name, Offset: at.offset, Detail: err.Error(),
				Keys: []node.Incarnation{r.Key},
			}
		}
		if m.onRecord != nil {
			if err := m.onRecord(r, b, at.offset); err != nil {
				return err
			}
		}
		at.offset += int64(len(records) - len(rest))
		records = rest
	}
	return nil
}

func (m *recoveredMembers) applyRecord(r format.Record, at position) error {
	s := m.state(r.Key)
	if r.Kind == format.KindMember && !s.isNamed {
		name, err := r.Member()
		if err != nil {
			return err
		}
		s.name, m.names[r.Key] = name, name
	} else if !s.isNamed && r.Key != 0 {
		return fmt.Errorf("record of kind %v for an unknown member", r.Kind)
	}
	if r.IsMet() { // only configurations name the incarnations of peers now
		_, _, _, err := r.Summarize()
		return err
	}
	if commit, ok := r.EarlyCommit(); ok {
		m.earlyCommits[r.Key] = commit
	}
	return s.apply(r, at)
}

// faults returns everything that is damaged or unreadable. all includes the state in snapshots.
func (m *recoveredMembers) faults(log *replay.Log, snapshots *snapshot.Dir, all bool) []error {
	faults := log.Faults
	if len(log.Segments) == 0 { // a store has a segment before its first snapshot
		names, err := snapshots.List()
		if err != nil {
			faults = append(faults, err)
		} else if slices.ContainsFunc(names, snapshot.IsHandle) && len(faults) == 0 {
			faults = append(faults, &replay.Damage{
				File: lostLog, Detail: "there are snapshots, but no log",
			})
		}
	}
	for _, s := range m.sorted() {
		if last := s.lastMissing(); last > 0 && len(log.Faults) == 0 {
			faults = append(faults, &replay.Damage{
				File: format.SegmentName(log.Missing), Keys: []node.Incarnation{s.key},
				Detail: fmt.Sprintf("the file is missing, and it held entries up to %d", last),
			})
		}
		if s.snapshot.Index > 0 {
			if err := snapshots.Check(s.owner(), s.snapshot, all); err != nil {
				faults = append(faults, err)
			}
		}
	}
	for i, err := range faults {
		if d := (*replay.Damage)(nil); errors.As(err, &d) {
			faults[i] = newDamageError(log.Dir, d, m.names)
		}
	}
	return faults
}
