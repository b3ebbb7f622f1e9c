package envelope_test

import (
	"reflect"
	"slices"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/envelope"
)

var requests = []envelope.Request{{Number: 7, Data: []byte("request")}}

func sample() *node.PeerEnvelope {
	h := node.Header{From: 1, To: 2, Term: 3}
	return &node.PeerEnvelope{
		Group: "g", From: 1, To: 2, Stopped: true,
		Messages: []node.Message{
			&node.Heartbeat{Header: h, Round: 4},
			&node.AppendEntries{Header: h, Entries: []node.Entry{{Index: 1, Data: []byte("x")}}},
		},
		Chunk: &node.SnapshotChunk{Data: []byte("chunk"), Snapshot: &node.InstallSnapshot{
			Header: h, Meta: node.SnapshotMeta{Index: 5, Configuration: node.Voters(1, 2)},
		}},
		Ack: &node.SnapshotAck{Received: 6}, Checksum: &node.ResultChecksum{Checksum: 8},
		Room: &node.DiskRoom{FreeBytes: 9},
	}
}

func TestDecodeReversesAppend(t *testing.T) {
	data := envelope.Append([]byte("before"), sample(), requests...)
	got, gotRequests, err := envelope.Decode(data[len("before"):])
	if err != nil || !reflect.DeepEqual(gotRequests, requests) {
		t.Fatalf("got %v and the error %v, want %v", gotRequests, err, requests)
	}
	clear(data) // the envelope owns its memory
	if !reflect.DeepEqual(got, sample()) {
		t.Errorf("got %+v, want %+v", got, sample())
	}
}

func TestDecodeAcceptsExactlyOneEnvelope(t *testing.T) {
	one := envelope.Append(nil, sample(), requests...)
	two := envelope.Append(one, sample())
	for size := range len(two) + 1 {
		if _, _, err := envelope.Decode(two[:size]); (err == nil) != (size == len(one)) {
			t.Errorf("%d bytes of envelopes of %d bytes: got the error %v", size, len(one), err)
		}
	}
}

func FuzzADecodedEnvelopeSurvivesItsEncoding(f *testing.F) {
	f.Add(envelope.Append(nil, sample(), requests...))
	f.Add(envelope.Append(nil, &node.PeerEnvelope{}))
	f.Fuzz(func(t *testing.T, data []byte) {
		want, wantRequests, err := envelope.Decode(data)
		if err != nil {
			return
		}
		got, gotRequests, err := envelope.Decode(envelope.Append(nil, want, wantRequests...))
		if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(gotRequests, wantRequests) {
			t.Errorf("got %+v, %v, %v, want %+v, %v", got, gotRequests, err, want, wantRequests)
		}
	})
}

func TestAppendAllocatesTheEntriesOnce(t *testing.T) {
	entries := slices.Repeat([]node.Entry{{Data: make([]byte, 10_000)}}, 50)
	e := &node.PeerEnvelope{Messages: []node.Message{&node.AppendEntries{Entries: entries}}}
	// A build with -race takes a further allocation for the buffer's growth.
	if got := testing.AllocsPerRun(10, func() { envelope.Append(nil, e) }); got > 2 {
		t.Errorf("got %v allocations, want at most 2", got)
	}
}
