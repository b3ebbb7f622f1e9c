package persist

import (
	"errors"
	"fmt"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/snapshot"
	"example.com/raftactor/persist/internal/vfs"
)

// recoveredMembers are the members as recorded in a log. [Open] and [Inspect] share them.
type recoveredMembers struct {
	// states are indexed by key, and key 0 is the store's own state. names also contains the
	// members that were read before any damage.
	states map[node.Incarnation]*state
	names  memberNames
	// segments are the segments that contain batches, oldest first. Their files are not open.
	segments []*logSegment
	// sequence is the sequence number of the last batch.
	sequence uint64
	// isEarly reports that the log has the early layout, whose hard state records include the
	// commit index. earlyCommits collects these indexes.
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
	// An early hard state may come before the entries that it commits, so its commit index is
	// applied only now.
	for key, s := range m.states {
		s.commit = max(s.commit, min(m.earlyCommits[key], s.last))
	}
	return log, err
}

// state returns the state with a key, and creates it if necessary.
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

// apply applies the records of a batch. If batches before it are missing because of damage, the
// batch is the first of a segment, and contains the state of every member.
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

// applyRecords applies records, the first of which is at the given position.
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
	if r.IsMet() { // obsolete: configurations now record the incarnations of peers
		_, _, _, err := r.Summarize()
		return err
	}
	if commit, ok := r.EarlyCommit(); ok {
		m.earlyCommits[r.Key] = commit
	}
	return s.apply(r, at)
}

// faults returns everything that is damaged or unreadable. If all is true, it also verifies the
// data of snapshots.
func (m *recoveredMembers) faults(log *replay.Log, snapshots *snapshot.Dir, all bool) []error {
	faults := log.Faults
	if len(log.Segments) == 0 { // a store has a segment before its first snapshot
		names, err := snapshots.List()
		if err != nil {
			faults = append(faults, err)
		} else if slices.ContainsFunc(names, snapshot.IsComplete) && len(faults) == 0 {
			faults = append(faults, &replay.Damage{
				File: replay.LostLog, Detail: "there are snapshots, but no log",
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
	return m.describeFaults(log, faults)
}

// describeFaults adds the names of the affected members to the damage among faults.
func (m *recoveredMembers) describeFaults(log *replay.Log, faults []error) []error {
	for i, err := range faults {
		if d := (*replay.Damage)(nil); errors.As(err, &d) {
			faults[i] = newDamageError(log.Dir, d, m.names)
		}
	}
	return faults
}
