package session

import (
	"bytes"
	"io"
	"slices"
	"time"

	"example.com/raftactor/node"
)

// Only a client's next command acknowledges its results, so a client that has ended leaves its last
// results behind. They may contain data that the state has deleted. The functions in this file drop
// results, but keep the sessions and which of their commands were applied. A member suppresses the
// same commands with and without the results, so members need not drop them at the same entry. A
// retry whose result is gone has an unknown outcome.

// resultLife is the least time for which an idle session keeps its results.
const resultLife = 24 * time.Hour

// DropOldResults drops the results of the sessions that have had no new command for resultLife, or
// for up to twice as long. index and now are the index and the time of the last applied entry.
func (t *Table) DropOldResults(index node.Index, now int64) {
	// Under the rule of releases up to 0.5, the size of results decides which sessions are evicted.
	if now-t.sweptTime < int64(resultLife) || t.bytesMax&byEntry == 0 {
		return
	}
	isRecent := func(r Result) bool { return r.Index > t.sweptIndex }
	for e := t.byUse.Front(); e != nil && t.sweptIndex > 0; e = e.Next() {
		if s := e.Value.(*session); !slices.ContainsFunc(s.results[s.first:], isRecent) {
			t.dropResults(s)
		}
	}
	t.sweptIndex, t.sweptTime = index, now
}

// dropResults drops all results of a session. The commands before the first one that has not
// arrived count as acknowledged, and need no memory any more.
func (t *Table) dropResults(s *session) {
	for s.first < len(s.results) && s.results[s.first].Index != 0 {
		t.dropAcked(s, s.firstSequence+1)
	}
	s.results, s.first = append([]Result(nil), s.results[s.first:]...), 0
	for i := range s.results {
		t.dropResult(s, &s.results[i])
	}
}

// WithoutResults returns a copy of a snapshot's header that contains no results.
func WithoutResults(header []byte) ([]byte, error) {
	t, _, err := ReadHeader(bytes.NewReader(header), int64(len(header)))
	if err != nil {
		return nil, err
	}
	for e := t.byUse.Front(); e != nil; e = e.Next() {
		t.dropResults(e.Value.(*session))
	}
	return EncodeHeader(t), nil
}

// WithBlankResults is like [WithoutResults], but keeps the header's length. It overwrites each
// result in header with zeros, and marks it as lost.
func WithBlankResults(header []byte) ([]byte, error) {
	table := header[headerBytes:]
	r := newTableReader(io.NewSectionReader(bytes.NewReader(table), 0, int64(len(table))), false)
	r.onData = func(term, data span) {
		for i := term.lo; i < term.hi; i++ {
			table[i] &= 0x80 // a varint of the same length with the value TermLost
		}
		clear(table[data.lo:data.hi])
	}
	_, err := decodeTable(r)
	return header, err
}
