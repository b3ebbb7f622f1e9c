package transporttest

import (
	"bytes"
	"reflect"
	"testing"

	"example.com/raftactor/node"
)

func checkRegistration(t *testing.T, s Subject) {
	at := s.Endpoints[0]
	first := register(t, at, "g", 1)
	if _, err := at.Transport.Register("g", 1, first); err == nil {
		t.Fatal("a second Register of a member: got no error")
	}
	first.link.Leave()
	second := register(t, at, "g", 1)
	first.link.Leave()
	if _, err := at.Transport.Register("g", 1, second); err == nil {
		t.Error("a repeated Leave has unregistered the member's successor")
	}
}

// parts returns an envelope with each kind of content.
func parts(h node.Header) map[string]node.PeerEnvelope {
	meta := node.SnapshotMeta{Index: 2, Term: 1, Configuration: node.Voters(1, 2)}
	return map[string]node.PeerEnvelope{
		"a heartbeat": {Messages: []node.Message{&node.Heartbeat{Header: h, Round: 2, Commit: 3}}},
		"a commit":    {Messages: []node.Message{&node.Heartbeat{Header: h, Commit: 3}}},
		"a vote":      {Messages: []node.Message{&node.RequestVoteReply{Header: h, Granted: true}}},
		"a chunk": {Chunk: &node.SnapshotChunk{
			Snapshot: &node.InstallSnapshot{Header: h, Meta: meta}, Size: 4, Data: []byte("data"),
		}},
		"an acknowledgement": {Ack: &node.SnapshotAck{Transfer: 1, Received: 4, Done: true}},
		"a checksum":         {Checksum: &node.ResultChecksum{First: 1, Last: 2, Checksum: 3}},
		"a report of room":   {Room: &node.DiskRoom{FreeBytes: 5, IsFull: true}},
	}
}

func checkParts(t *testing.T, s Subject) {
	a, b := connectPair(t, "g", s.Endpoints[0], s.Endpoints[1])
	for name, e := range parts(a.header(b)) {
		a.send(b, e)
		got, want := b.next(t, name), a.addressed(b, parts(a.header(b))[name])
		want.FromAddress = a.address
		// The comparison must treat an empty slice like nil.
		got.Messages = append([]node.Message(nil), got.Messages...)
		got.Forwards = append([]node.ForwardedRequest(nil), got.Forwards...)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func checkGroups(t *testing.T, s Subject) {
	a, b := connectPair(t, "g", s.Endpoints[0], s.Endpoints[1])
	c, d := connectPair(t, "h", s.Endpoints[0], s.Endpoints[1])
	a.link.Leave()
	expectStopped(t, b, a)
	c.send(d, node.PeerEnvelope{Ack: &node.SnapshotAck{}})
	if got := d.next(t, "an acknowledgement"); got.Group != "h" || got.Ack == nil {
		t.Errorf("got %+v, want the acknowledgement of group h", got)
	}
}

func checkSharedEndpoint(t *testing.T, s Subject) {
	connectPair(t, "g", s.Endpoints[0], s.Endpoints[0])
}

// checkOrder checks that entries arrive in order. Its envelope exceeds 4 MiB, the limit of many RPC
// libraries.
func checkOrder(t *testing.T, s Subject) {
	const count = 12
	dataOf := func(i node.Index) []byte { return bytes.Repeat([]byte{byte(i)}, 1<<(i%2*20)) }
	a, b := connectPair(t, "g", s.Endpoints[0], s.Endpoints[1])
	var e node.PeerEnvelope
	for i := range node.Index(count) {
		entry := node.Entry{Index: i + 1, Term: 1, Kind: node.EntryCommand, Data: dataOf(i)}
		e.Messages = append(e.Messages,
			&node.AppendEntries{Header: a.header(b), PrevIndex: i, Entries: []node.Entry{entry}})
	}
	a.send(b, e)
	a.link.Leave()
	for i := node.Index(0); i < count; {
		got := b.next(t, "entries")
		if got.Stopped {
			t.Fatalf("got Stopped, want entry %d", i+1)
		}
		for _, m := range got.Messages {
			m, ok := m.(*node.AppendEntries)
			if !ok || len(m.Entries) != 1 || !bytes.Equal(m.Entries[0].Data, dataOf(i)) {
				t.Fatalf("entry %d is missing, late or changed", i+1)
			}
			i++
		}
	}
	expectStopped(t, b, a)
}

func checkReplyWithoutAddress(t *testing.T, s Subject) {
	leader, joiner := register(t, s.Endpoints[0], "g", 1), register(t, s.Endpoints[1], "g", 2)
	leader.configureWith(joiner)
	leader.greet(t, joiner, joiner.address)
	joiner.greet(t, leader, "")
}

func checkUnknownMember(t *testing.T, s Subject) {
	a := register(t, s.Endpoints[0], "g", 1)
	expectDrop(t, a, &probe{id: 9})
	if got := await(t, "Unreachable", a.unreachable); got != 9 {
		t.Errorf("got Unreachable(%d), want Unreachable(9)", got)
	}
}

func checkLeave(t *testing.T, s Subject) {
	a, b := connectPair(t, "g", s.Endpoints[0], s.Endpoints[1])
	b.link.Leave()
	before := len(b.envelopes)
	expectStopped(t, a, b)
	a.send(b, node.PeerEnvelope{Messages: []node.Message{&node.AppendEntries{Header: a.header(b)}}})
	expectDrop(t, a, b)
	if late := len(b.envelopes) - before; late > 0 {
		t.Errorf("got %d envelopes after Leave, want none", late)
	}
}

func checkKill(t *testing.T, s Subject) {
	if s.Endpoints[1].Kill == nil {
		t.Skip("the endpoint cannot be killed")
	}
	a, b := connectPair(t, "g", s.Endpoints[0], s.Endpoints[1])
	s.Endpoints[1].Kill()
	expectStopped(t, a, b)
	await(t, "Unreachable", a.unreachable)
}

func expectStopped(t *testing.T, at, from *probe) {
	t.Helper()
	if got := at.next(t, "Stopped"); !got.Stopped || got.From != from.id {
		t.Errorf("got %+v, want Stopped from member %d", got, from.id)
	}
}

// expectDrop forwards a request to a member that does not run.
func expectDrop(t *testing.T, from, to *probe) {
	t.Helper()
	r := make(request, 1)
	from.send(to, node.PeerEnvelope{Forwards: []node.ForwardedRequest{r}})
	if got := await(t, "Drop", r); got != "Drop" {
		t.Errorf("a request to a missing member: got %s, want Drop", got)
	}
}
