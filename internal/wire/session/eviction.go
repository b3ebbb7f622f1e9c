package session

import "math"

// byEntry is a flag bit in the byte limit of an entry that opens a session. It means that sessions
// are evicted only by these entries, and never directly by the size of their results. Releases up
// to 0.5 never set it, and read it as a limit that is never reached.
const byEntry = 1 << 63

// BytesMaxDefault is the default limit on the results of all sessions.
const BytesMaxDefault = 64 << 20

// BytesMax returns the limit on the results of all sessions.
func (t *Table) BytesMax() uint64 { return t.bytesMax &^ byEntry }

// Eviction reports whether sessions must be evicted. The leader then appends an entry that opens a
// session, with sessionsMax as its limit on the number of sessions. The limit has room for the most
// recently used sessions whose results fit, and for the session that the entry opens.
//
// A table that still evicts by the size of results, as releases up to 0.5 do, needs the entry only
// to switch to the current rule.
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
		if own > t.BytesMax() { // evict all: s may soon be the most recently used session
			return 1, true
		}
		bytes -= own
	}
	return kept + 1, true
}

// shed bounds the memory of a session until the entry that evicts it is applied. It also does so
// during the replay of a log whose original program had smaller results. It drops a result if the
// session's later results exceed the limit even without it.
//
// Dropping results must not make members evict different sessions. A member of release 0.5 keeps
// those results, and under a leader of 0.5 their size counts again. But a client acknowledges
// results in order. So as long as a dropped result would count, the later results count too, and
// the session exceeds the limit on all members. shed keeps at least BytesMaxDefault, because that
// leader may use the default limit instead of a lower one.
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
