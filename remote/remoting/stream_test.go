package remoting

import (
	"errors"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/remoting/internal/wire"
)

// An end is one side of a stream whose packets the test carries, without remoting or a goroutine.
type end struct {
	node.Receiver
	peer   *peer
	link   node.Link
	got    []node.Message
	losses int
}

func newEnd(t *testing.T) *end {
	transport := &Transport{
		self: actor.NewPID("own:1", processName), running: t.Context(),
		members: map[memberKey]*member{},
	}
	e := &end{peer: newPeer(transport, "other:1")}
	e.peer.phase = connected
	transport.peers = map[string]*peer{e.peer.address: e.peer}
	var err error
	if e.link, err = transport.Register("g", 1, e); err != nil {
		t.Fatal(err)
	}
	return e
}

func (e *end) Deliver(envelope *node.PeerEnvelope) { e.got = append(e.got, envelope.Messages...) }
func (e *end) Unreachable(node.ID)                 { e.losses++ }

// send returns the packets that may leave without a further acknowledgement.
func (e *end) send(messages ...node.Message) (packets []*wire.Packet) {
	e.link.Send(1, e.peer.address, &node.PeerEnvelope{Messages: messages})
	for packet, _ := e.peer.nextMessage(); packet != nil; packet, _ = e.peer.nextMessage() {
		packets = append(packets, packet)
		e.peer.onEncoded()
	}
	return packets
}

func (e *end) receive(t *testing.T, packets ...*wire.Packet) {
	t.Helper()
	for _, packet := range packets {
		if err := e.peer.receive(packet); err != nil {
			t.Fatal(err)
		}
	}
}

func entries(size int) node.Message {
	return &node.AppendEntries{Entries: []node.Entry{{Index: 1, Data: make([]byte, size)}}}
}

func TestLatePacketsAreDropped(t *testing.T) {
	a, b := newEnd(t), newEnd(t)
	first, second, third := a.send(entries(1)), a.send(entries(1)), a.send(entries(1))
	b.receive(t, second[0], first[0])
	b.peer.onProcessEnded()
	b.receive(t, third[0])
	if len(b.got) != 1 {
		t.Errorf("got %d messages, want only the second", len(b.got))
	}
}

func TestPiecesAroundAGapFormNoRecord(t *testing.T) {
	a, b := newEnd(t), newEnd(t)
	first, second := a.send(entries(packetBytes)), a.send(entries(packetBytes))
	b.receive(t, first[0], second[1])
	if len(b.got) != 0 {
		t.Error("got an entry that consists of the halves of two")
	}
}

func TestOnlyAnAcknowledgementOfTheStreamReleasesPackets(t *testing.T) {
	a := newEnd(t)
	sent := a.send(entries(2 * inflightBytesMax))
	stream, at := sent[1].Stream, sent[1].Position
	a.receive(t,
		&wire.Packet{Stream: 1, AckedStream: stream + 2, AckedPosition: at},
		&wire.Packet{Stream: 1, AckedStream: stream, AckedPosition: 2 * inflightBytesMax})
	if got := len(a.send()); got != 0 {
		t.Errorf("got %d packets after foreign acknowledgements, want none", got)
	}
	a.receive(t, &wire.Packet{Stream: 1, AckedStream: stream, AckedPosition: at})
	if got := len(a.send()); got != 1 {
		t.Errorf("got %d packets after the acknowledgement of one, want 1", got)
	}
}

func TestTimeoutNowAndCommitNoticesStayBehindEntries(t *testing.T) {
	for _, m := range []node.Message{&node.TimeoutNow{}, &node.Heartbeat{Commit: 1}} {
		a, b := newEnd(t), newEnd(t)
		b.receive(t, a.send(entries(1), m)...)
		if _, ok := b.got[0].(*node.AppendEntries); !ok {
			t.Errorf("%T has overtaken the entries", m)
		}
	}
}

func TestAFullQueueReportsItsLoss(t *testing.T) {
	a := newEnd(t)
	a.peer.mu.Lock()
	a.peer.queue.bulk.bytes = bulkBytesMax
	a.peer.mu.Unlock()
	if packets := a.send(entries(1)); len(packets) != 0 || a.losses != 1 {
		t.Errorf("got %d packets and %d reports, want 0 and 1", len(packets), a.losses)
	}
}

// A partedRequest awaits a number of answers, as a burst does, and rejects the answer "invalid".
type partedRequest struct {
	node.ForwardedRequest
	awaited, answers int
}

func (*partedRequest) AppendRequest(b []byte) ([]byte, error) { return append(b, 1), nil }
func (r *partedRequest) AwaitsAnswers() bool                  { return r.answers < r.awaited }
func (*partedRequest) Drop()                                  {}

func (r *partedRequest) Answer(data []byte) error {
	if string(data) == "invalid" {
		return errors.New("invalid answer")
	}
	r.answers++
	return nil
}

func TestABurstIsKeptUntilItsLastAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		replies     []string
		wantAnswers int
	}{
		"all parts, and one more": {[]string{"a", "b", "c", "d"}, 3},
		"no member":               {[]string{"", "a"}, 0},
		"an invalid part":         {[]string{"a", "invalid", "b"}, 1},
	} {
		a, r := newEnd(t), &partedRequest{awaited: 3}
		a.link.Send(1, a.peer.address, &node.PeerEnvelope{Forwards: []node.ForwardedRequest{r}})
		for _, reply := range c.replies {
			_ = a.peer.receiveReply(a.peer.lastRequest.Load(), []byte(reply))
		}
		if r.answers != c.wantAnswers || len(a.peer.requests) > 0 {
			t.Errorf("%s: got %d answers and %d kept requests, want %d and 0", name, r.answers,
				len(a.peer.requests), c.wantAnswers)
		}
	}
}

func TestAGapBetweenTheAnswersOfABurstIsReported(t *testing.T) {
	a, b, r := newEnd(t), newEnd(t), &partedRequest{awaited: 3}
	a.link.Configure(node.Configuration{Members: []node.Member{{ID: 2, Address: a.peer.address}}})
	a.link.Send(2, a.peer.address, &node.PeerEnvelope{Forwards: []node.ForwardedRequest{r}})
	var parts []*wire.Packet
	for range r.awaited {
		b.peer.reply(a.peer.lastRequest.Load(), []byte("part"))
		parts = append(parts, b.send()...)
	}
	a.receive(t, parts[0], parts[2])
	if r.answers != 1 || a.losses != 1 {
		t.Errorf("got %d answers and %d reports, want 1 and 1", r.answers, a.losses)
	}
}
