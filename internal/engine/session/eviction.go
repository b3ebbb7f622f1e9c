package session

import "math"

// byEntry is a flag bit in the byte limit of an opening entry. It means that only entries evict
// sessions, and the size of results does not. Releases up to 0.5 never set it, and read it as a
// limit that is never reached.
const byEntry = 1 << 63

// BytesMaxDefault is the default limit on the results of all sessions.
const BytesMaxDefault = 64 << 20

// BytesMax returns the limit on the results of all sessions.
func (t *Table) BytesMax() uint64 { return t.bytesMax &^ byEntry }

// Eviction reports whether the leader should append an opening entry of its own, and returns the
// limit on sessions for that entry. The limit has room for the most recently used sessions whose
// results fit, and for the session that the entry opens.
//
// A table that follows the rule of an earlier release needs the entry only to end that rule.
func (t *Table) Eviction() (sessionsMax int, isDue bool) {
	if t.bytesMax&byEntry == 0 {
		return math.MaxInt, t.Len() > 0
	}
	// The overhead of the sessions themselves does not count, or a low limit would evict a session
	// before its first command.
	bytes := t.countedBytes() - sessionBytes*uint64(t.Len())
	if bytes <= t.BytesMax() {
		return 0, false
	}
	kept := t.Len()
	for e := t.byUse.Front(); bytes > t.BytesMax(); e, kept = e.Next(), kept-1 {
		s := e.Value.(*session)
		own := s.bytes - sessionBytes
		if t.DropsData {
			own -= s.dataBytes()
		}
		if own > t.BytesMax() { // it may be the most recently used one when the entry is applied
			return 1, true
		}
		bytes -= own
	}
	return kept + 1, true
}

// shed bounds the memory of a session until the entry that evicts it is applied. It also does so
// during the replay of a log whose original program had smaller results. It drops each result whose
// successors alone exceed the limit.
//
// A member of release 0.5 keeps those results, and a leader of 0.5 lets them count again. But a
// client acknowledges results in order. So while a dropped result counts, the session exceeds the
// limit without it, too, and all members evict the same sessions. shed keeps at least
// BytesMaxDefault, because that leader may use the default limit instead of a lower one.
func (t *Table) shed(s *session) {
	keptBytes := max(t.BytesMax(), BytesMaxDefault)
	for s.shedTo = max(s.shedTo, s.firstSequence); s.dataBytes() > keptBytes; s.shedTo++ {
		r := &s.results[s.first+int(s.shedTo-s.firstSequence)]
		if s.dataBytes()-uint64(len(r.Data)) <= keptBytes {
			return
		}
		t.dropResult(s, r)
	}
}
