package session

import (
	"container/list"
	"encoding/binary"
	"errors"
	"math"

	"example.com/raftactor/node"
)

// A Table contains the sessions and the results of their newest commands.
type Table struct {
	sessions map[uint64]*list.Element // of *session
	// byUse lists the sessions, the least recently used first.
	byUse list.List
	// sessionsMax and bytesMax are the limits from the entry that opened the newest session.
	// bytesMax includes the bit byEntry. bytes is the size of all sessions with their results.
	sessionsMax, bytesMax, bytes uint64
	// dataBytes is the part of bytes that the Data of results takes.
	dataBytes uint64
	// DropsData is set if the member does not always know the size of earlier results when it checks
	// the next command, because its state machine is durable or applies batches. The Data of results
	// then evicts no session, so that all members evict the same sessions. Instead, the table drops
	// Data when its size alone exceeds the limit.
	DropsData bool
	// Suppressed are the commands that were not applied.
	Suppressed SuppressedIndices
	// sweptIndex and sweptTime describe the entry at which DropOldResults last looked for results.
	sweptIndex node.Index
	sweptTime  int64
}

type session struct {
	id uint64
	// prefix is the beginning of each encoded command of the session.
	prefix string
	// firstSequence is the first sequence whose result is kept. The client does not wait for
	// earlier ones.
	firstSequence uint64
	// results[first:] are the results from firstSequence on.
	results []Result
	first   int
	bytes   uint64
	// shedTo is the sequence from which shed continues to drop results. No earlier result has Data.
	shedTo uint64
}

// A Result is the outcome of a command. Index 0 means that it was not applied.
type Result struct {
	Index node.Index
	Term  node.Term
	Data  []byte
	// Detail is the suffix of the result that older releases do not have. Snapshots leave it out,
	// and no limit counts it, so that older members read the same results and evict the same
	// sessions. Snapshots keep only the mark of a nil message (nildetail.go).
	Detail []byte
}

// These values of Result.Term mark a command without a result. No entry has them.
const (
	// TermLost: the command was applied, but this member does not have its result.
	TermLost node.Term = 0
	// TermSkipped: the command was skipped at the operator's request.
	TermSkipped node.Term = math.MaxUint64
)

// The sizes of a session and of a result, in addition to the result's Data.
const (
	sessionBytes = 96
	ResultBytes  = 48
)

// A Verdict specifies how to handle a command.
type Verdict uint8

const (
	// Apply: the command is new. Call SetResult when it is applied.
	Apply Verdict = iota
	// Duplicate: the command was applied before, with a known result.
	Duplicate
	// Skipped: the client no longer waits for this sequence.
	Skipped
	// Expired: the session is unknown.
	Expired
)

// Len returns the number of sessions.
func (t *Table) Len() int { return len(t.sessions) }

// Open opens a session, and applies its limits to all sessions. The limits always leave room for
// one session. It returns the id of the session: the one in the command or, if that exists, the
// next free one. The leader draws the id at random, so that it differs from the sessions of an
// earlier group.
func (t *Table) Open(c *Command) (id uint64) {
	t.sessionsMax, t.bytesMax = max(c.SessionsMax, 1), max(c.BytesMax, sessionBytes)
	id = max(c.Session, 1)
	for t.sessions[id] != nil {
		id = max(id+1, 1)
	}
	t.add(&session{id: id, firstSequence: 1, bytes: sessionBytes})
	t.evict()
	return id
}

func (t *Table) add(s *session) {
	if t.sessions == nil {
		t.sessions = map[uint64]*list.Element{}
	}
	s.prefix = string(binary.AppendUvarint([]byte{KindSessionCommand}, s.id))
	t.sessions[s.id] = t.byUse.PushBack(s)
	t.bytes += s.bytes
	t.dataBytes += s.dataBytes()
}

// dataBytes returns the size of the Data of the session's results.
func (s *session) dataBytes() uint64 {
	return s.bytes - sessionBytes - ResultBytes*uint64(len(s.results)-s.first)
}

// evict removes the least recently used sessions until the limits hold. If the bit byEntry is set,
// the limit on bytes is never reached.
func (t *Table) evict() {
	for t.Len() > 0 && (uint64(t.Len()) > t.sessionsMax || t.countedBytes() > t.bytesMax) {
		s := t.byUse.Remove(t.byUse.Front()).(*session)
		delete(t.sessions, s.id)
		t.bytes -= s.bytes
		t.dataBytes -= s.dataBytes()
	}
	if t.DropsData && t.dataBytes > t.BytesMax() {
		t.dropData()
	}
}

func (t *Table) countedBytes() uint64 {
	if t.DropsData {
		return t.bytes - t.dataBytes
	}
	return t.bytes
}

// dropData drops the results of the least recently used sessions. It continues until they take at
// most half of the limit, so that it runs rarely.
func (t *Table) dropData() {
	for e := t.byUse.Front(); t.dataBytes > t.BytesMax()/2; e = e.Next() {
		s := e.Value.(*session)
		for i := s.first; i < len(s.results) && t.dataBytes > t.BytesMax()/2; i++ {
			t.dropResult(s, &s.results[i])
		}
	}
}

// dropResult keeps only the fact that a command was applied.
func (t *Table) dropResult(s *session, r *Result) {
	if len(r.Data) > 0 {
		t.setData(s, r, nil)
		r.Term, r.Detail = TermLost, nil
	}
}

func (t *Table) setData(s *session, r *Result, data []byte) {
	growth := uint64(len(data) - len(r.Data))
	r.Data = data
	s.bytes += growth
	t.bytes += growth
	t.dataBytes += growth
}

// SetData sets the Data of a result that SetResult has stored without it, unless the result has
// been dropped since. Call it only if DropsData is set.
func (t *Table) SetData(id *CommandID, data []byte) {
	element := t.sessions[id.Session]
	if element == nil {
		return
	}
	s := element.Value.(*session)
	if k := id.Sequence - s.firstSequence; k < uint64(len(s.results)-s.first) {
		t.setData(s, &s.results[s.first+int(k)], data)
		t.evict()
	}
}

// Next is Decode and Check for the usual entry: a new command of the session that was used last. It
// sets id, and returns the command. If ok is false, it has changed nothing but id.
func (t *Table) Next(encoded []byte, id *CommandID) (data []byte, ok bool) {
	last := t.byUse.Back()
	if last == nil {
		return nil, false
	}
	s := last.Value.(*session)
	if len(encoded) < len(s.prefix) || string(encoded[:len(s.prefix)]) != s.prefix {
		return nil, false
	}
	r := uvarintReader{data: encoded[len(s.prefix):]}
	sequence, unanswered := r.next(), r.next()
	isNew := sequence >= s.firstSequence+uint64(len(s.results)-s.first)
	if r.isInvalid || unanswered >= sequence || unanswered >= SequencesMax || !isNew {
		return nil, false
	}
	id.Session, id.Sequence, id.Lowest = s.id, sequence, sequence-unanswered
	t.dropAcked(s, id.Lowest)
	return r.data, true
}

// Check decides how to handle a command, and drops the results that its client no longer waits for.
func (t *Table) Check(id *CommandID) (Verdict, Result) {
	element := t.sessions[id.Session]
	if element == nil {
		return Expired, Result{}
	}
	t.byUse.MoveToBack(element)
	s := element.Value.(*session)
	t.dropAcked(s, id.Lowest)
	if id.Sequence < s.firstSequence {
		return Skipped, Result{}
	}
	results := s.results[s.first:]
	if k := id.Sequence - s.firstSequence; k < uint64(len(results)) && results[k].Index != 0 {
		return Duplicate, results[k]
	}
	return Apply, Result{}
}

// SetResult stores the result of a command for which Check has returned Apply.
func (t *Table) SetResult(id *CommandID, r Result) {
	s := t.byUse.Back().Value.(*session) // usually, because Check has moved it there
	if s.id != id.Session {
		s = t.sessions[id.Session].Value.(*session)
	}
	k, before := int(id.Sequence-s.firstSequence), s.bytes
	for len(s.results)-s.first <= k {
		s.grow()
		s.bytes += ResultBytes
	}
	s.results[s.first+k] = r
	s.bytes += uint64(len(r.Data))
	t.bytes += s.bytes - before
	t.dataBytes += uint64(len(r.Data))
	s.shedTo = min(s.shedTo, id.Sequence)
	t.shed(s)
	t.evict()
}

// dropAcked drops the results below lowest.
func (t *Table) dropAcked(s *session, lowest uint64) {
	if lowest <= s.firstSequence {
		return
	}
	acked := s.results[s.first:]
	acked = acked[:min(lowest-s.firstSequence, uint64(len(acked)))]
	for i := range acked {
		freed := ResultBytes + uint64(len(acked[i].Data))
		s.bytes -= freed
		t.bytes -= freed
		t.dataBytes -= uint64(len(acked[i].Data))
	}
	clear(acked)
	s.first += len(acked)
	s.firstSequence = lowest
}

// grow appends an empty result. Instead of growing a full slice, it moves the kept results to the
// front if at least as many were dropped.
func (s *session) grow() {
	if len(s.results) == cap(s.results) && s.first >= len(s.results)-s.first {
		n := copy(s.results, s.results[s.first:])
		clear(s.results[n:])
		s.results, s.first = s.results[:n], 0
	}
	s.results = append(s.results, Result{})
}

// encode encodes the table for a snapshot. Numbers are unsigned varints.
//
//	most sessions, most bytes, number of sessions
//	for each, in the order of their last use:
//	    id, lowest, number of results, for each: index, term, length, data
//	suppressed: from, number, for each: distance to the one before
func (t *Table) encode(b []byte) []byte {
	b = binary.AppendUvarint(b, t.sessionsMax)
	b = binary.AppendUvarint(b, t.bytesMax)
	b = binary.AppendUvarint(b, uint64(t.Len()))
	for e := t.byUse.Front(); e != nil; e = e.Next() {
		s := e.Value.(*session)
		b = binary.AppendUvarint(b, s.id)
		b = binary.AppendUvarint(b, s.firstSequence)
		b = binary.AppendUvarint(b, uint64(len(s.results)-s.first))
		for _, r := range s.results[s.first:] {
			b = binary.AppendUvarint(b, uint64(r.Index))
			b = binary.AppendUvarint(b, uint64(r.Term))
			b = appendLength(b, &r)
			b = append(b, r.Data...)
		}
	}
	return t.Suppressed.encode(b)
}

var errTable = errors.New("raft: reading a snapshot: invalid sessions")

// decodeTable decodes a table. If r.keeps is false, it only validates the encoding, and the table
// lacks its results.
func decodeTable(r *tableReader) (*Table, error) {
	t := &Table{sessionsMax: r.next(), bytesMax: r.next()}
	for n := r.next(); n > 0 && r.err == nil; n-- {
		s := decodeSession(r)
		r.require(t.sessions[s.id] == nil)
		t.add(s)
	}
	t.Suppressed.decode(r)
	if r.require(r.left == 0); r.err != nil {
		return nil, r.err
	}
	return t, nil
}

func decodeSession(r *tableReader) *session {
	s := &session{id: r.next(), firstSequence: r.next(), bytes: sessionBytes}
	count := r.next()
	// A session cannot have more than SequencesMax results, because Decode rejects the command that
	// would exceed that.
	r.require(s.firstSequence != 0 && count <= SequencesMax)
	for ; count > 0 && r.err == nil; count-- {
		result := Result{Index: node.Index(r.next())}
		termAt := r.offset()
		result.Term = node.Term(r.next())
		lengthAt := r.offset()
		length, padding := r.nextPadded()
		if r.onData != nil && length > 0 && length <= uint64(r.left) {
			r.onData(span{termAt, lengthAt}, span{r.offset(), r.offset() + int64(length)})
		}
		if result.Data = r.bytes(length); r.keeps {
			result.Detail = detailOf(padding)
			s.results = append(s.results, result)
			s.bytes += ResultBytes + length
		}
	}
	return s
}
