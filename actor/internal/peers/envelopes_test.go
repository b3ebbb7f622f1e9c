package peers

import (
	"slices"
	"testing"

	"example.com/raftactor/node"
)

func TestAnEnvelopeDropsOnlySupersededMessages(t *testing.T) {
	type (
		ack     = node.AppendEntriesReply
		notice  = node.Heartbeat
		entries = node.AppendEntries
	)
	nextTerm, otherStorage := node.Header{Term: 1}, node.Header{ToIncarnation: 1}
	for name, test := range map[string]struct {
		earlier, later node.Message
		isSuperseded   bool
	}{
		"a higher match":      {&ack{Success: true, Match: 1}, &ack{Success: true, Match: 2}, true},
		"the same match":      {&ack{Success: true, Match: 2}, &ack{Success: true, Match: 2}, true},
		"a lower match":       {&ack{Success: true, Match: 1}, &ack{Success: true}, false},
		"after a rejection":   {&ack{Rejected: 1}, &ack{Success: true, Match: 2}, false},
		"before a rejection":  {&ack{Success: true}, &ack{Rejected: 1}, false},
		"of the next term":    {&ack{Success: true}, &ack{Header: nextTerm, Success: true}, false},
		"a higher commit":     {&notice{Commit: 1}, &notice{Commit: 2}, true},
		"a lower commit":      {&notice{Commit: 2}, &notice{Commit: 1}, false},
		"after a round":       {&notice{Round: 1}, &notice{Commit: 1}, false},
		"before a round":      {&notice{}, &notice{Round: 1}, false},
		"for another storage": {&notice{}, &notice{Header: otherStorage}, false},
		"after entries":       {&entries{}, &notice{Commit: 1}, false},

		"entries with as much":     {&notice{Commit: 2}, &entries{PrevIndex: 2, Commit: 2}, true},
		"entries with less":        {&notice{Commit: 2}, &entries{PrevIndex: 2, Commit: 1}, false},
		"entries from before":      {&notice{Commit: 2}, &entries{PrevIndex: 1, Commit: 2}, false},
		"entries after a round":    {&notice{Round: 1}, &entries{}, false},
		"entries of the next term": {&notice{}, &entries{Header: nextTerm}, false},
	} {
		var out peerMessages
		out.add(test.earlier)
		out.add(test.later)
		want := []node.Message{test.earlier, test.later}
		if test.isSuperseded {
			want = want[1:]
		}
		if got := out.envelope(node.None).Messages; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
