package link

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/node"
)

// A commit reaches all members at once, and not with the next heartbeat.
func TestTheLastCommitIsPassedOn(t *testing.T) {
	systems, clients, pids := startGroup(t, 3, func(cfg *raft.Config) {
		cfg.HeartbeatInterval, cfg.ElectionTimeout = 30*time.Second, 5*time.Minute
	})
	for range 20 {
		r, err := clients[0].Propose(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		for i := range systems {
			deadline := time.Now().Add(10 * time.Second)
			for {
				s, err := clients[i].Status(t.Context(), pids[i])
				if err != nil {
					t.Fatal(err)
				}
				if s.AppliedIndex >= uint64(r.Index) {
					break
				}
				if time.Now().After(deadline) {
					t.Fatalf("member %d has applied %d, want %d", i+1, s.AppliedIndex, r.Index)
				}
				time.Sleep(time.Millisecond)
			}
		}
	}
}

// An envelope that may wait for others does not wait for long.
func TestEnvelopesLingerBriefly(t *testing.T) {
	// No keepalive takes the envelope along.
	_, b, one, two := startPair(t, func(cfg *Config) { cfg.PeerTimeout = time.Hour })
	for i := range node.Index(100) {
		one.Send(2, b.cfg.Address, heartbeat(i, false))
		if i%10 == 0 {
			one.Send(2, b.cfg.Address, heartbeat(i, true))
			receive(t, "the urgent heartbeat", two.envelopes)
		}
		receive(t, "the heartbeat", two.envelopes)
	}
}

// Messages stay in order, and everything in an envelope arrives.
func TestMessagesStayInOrder(t *testing.T) {
	a, b, one, two := startPair(t, nil)
	const count = 5000
	for i := range node.Index(count) {
		e := heartbeat(i, false)
		if i%3 == 0 { // urgent, and on the same connection
			e.Messages = append(e.Messages, &node.AppendEntries{})
		}
		one.Send(2, b.cfg.Address, e)
	}
	for i := range node.Index(count) {
		if e := receive(t, "a heartbeat", two.envelopes); numberOf(e) != i || e.From != 1 || e.To != 2 || e.Group != "g" {
			t.Fatalf("got %+v, want number %d", e, i)
		}
	}
	all := &node.PeerEnvelope{
		Messages: []node.Message{&node.AppendEntries{}, &node.HeartbeatReply{}, &node.TimeoutNow{}},
		Ack:      &node.SnapshotAck{Transfer: 1}, Checksum: &node.ResultChecksum{First: 1},
		Chunk: &node.SnapshotChunk{Snapshot: &node.InstallSnapshot{Meta: node.SnapshotMeta{Configuration: node.Voters(1)}}},
	}
	two.Send(1, a.cfg.Address, all)
	var got []string
	for len(got) < 6 {
		e := receive(t, "the parts", one.envelopes)
		for _, m := range e.Messages {
			got = append(got, fmt.Sprintf("%T", m))
		}
		for name, has := range map[string]bool{"ack": e.Ack != nil, "chunk": e.Chunk != nil, "checksum": e.Checksum != nil} {
			if has {
				got = append(got, name)
			}
		}
	}
	if slices.Sort(got); strings.Join(got, " ") !=
		"*node.AppendEntries *node.HeartbeatReply *node.TimeoutNow ack checksum chunk" {
		t.Errorf("got %v", got)
	}
}

// Messages to a silent system are lost, and do not arrive later.
func TestASilentSystemGetsNoOldMessages(t *testing.T) {
	_, b, one, two := startPair(t, func(cfg *Config) { cfg.PeerTimeout = 200 * time.Millisecond })
	one.Send(2, b.cfg.Address, heartbeat(1, true))
	receive(t, "a heartbeat", two.envelopes)
	b.proxy.Silence(proxytest.ToServer, true)
	b.proxy.Silence(proxytest.ToClient, true)
	for i := range node.Index(100) {
		one.Send(2, b.cfg.Address, heartbeat(100+i, true))
	}
	receive(t, "the silence is reported", one.unreachable)
	for i := range node.Index(100) {
		one.Send(2, b.cfg.Address, heartbeat(200+i, true))
	}
	time.Sleep(300 * time.Millisecond) // the members give up on these
	b.proxy.Cut()
	b.proxy.Silence(proxytest.ToServer, false)
	b.proxy.Silence(proxytest.ToClient, false)
	for number := node.Index(1000); ; number++ {
		one.Send(2, b.cfg.Address, heartbeat(number, true))
		select {
		case e := <-two.envelopes:
			if numberOf(e) < 1000 {
				t.Errorf("message %d arrived late", numberOf(e))
			}
			return
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// When a connection times out, its queue is dropped. A request in an incomplete write may have
// arrived.
func TestASilentConnectionLosesItsQueue(t *testing.T) {
	s := startSystem(t, func(cfg *Config) { cfg.PeerTimeout = time.Hour })
	sender, o := register(t, s, 1).Link.(*member), &s.peer("127.0.0.1:1").outbound[entriesConn]
	near, far := net.Pipe()
	c := s.newConn(near, &Activity{Conn: near}, Identity{})
	c.isDialed, c.queue, c.peer, c.remote.frameBytesMax = true, o.queue, o.peer, FrameBytesMin
	put := func() *testForward {
		f := newTestForward("request")
		e := &node.PeerEnvelope{Forwards: []node.ForwardedRequest{f}}
		o.queue.put(newEnvelopeItem(sender, e), true)
		return f
	}
	sent, ended := put(), make(chan error)
	go func() { ended <- c.run() }()
	_, _ = far.Read(make([]byte, 1))
	queued := put()
	for range ticksPerTimeout + 1 {
		c.checkSilence()
	}
	o.lose(receive(t, "the timeout", ended), false)
	if len(sent.answers) != 0 || len(queued.answers) != 1 || o.queue.size() != 0 {
		t.Errorf("dropped %d sent and %d queued requests, and kept %d bytes, want 0, 1 and 0",
			len(sent.answers), len(queued.answers), o.queue.size())
	}
}

// A forwarded request has the right end: answered, certainly not received, or unknown.
func TestForwardedRequests(t *testing.T) {
	_, b, one, two := startPair(t, nil)
	two.reply = func(request []byte) []byte { return append([]byte("re: "), request...) }
	send := func(to node.ID, data string) *testForward {
		f := newTestForward(data)
		one.Send(to, b.cfg.Address, &node.PeerEnvelope{Forwards: []node.ForwardedRequest{f}})
		return f
	}
	if got := receive(t, "the answer", send(2, "hello").answers); got != "re: hello" {
		t.Errorf("got %q", got)
	}
	if got := receive(t, "the answer of no member", send(9, "hello").answers); got != "dropped" {
		t.Errorf("a request to no member: got %q", got)
	}
	two.reply = nil
	f := send(2, "sent, and not answered")
	for len(receive(t, "the request", two.envelopes).Forwards) == 0 {
	}
	b.proxy.Cut()
	receive(t, "the loss is reported", one.unreachable)
	select {
	case got := <-f.answers:
		t.Errorf("a request that was sent is reported as %q", got)
	default:
	}
	b.proxy.Close()
	for { // until the loss of the connection is known
		if f := send(2, "not sent"); len(f.answers) > 0 {
			if got := <-f.answers; got != "dropped" {
				t.Errorf("a request that was not sent is reported as %q", got)
			}
			return
		}
		time.Sleep(time.Millisecond)
	}
}

// The end of a process is known at once. The end of a connection alone proves nothing.
func TestTheEndOfAProcessIsReported(t *testing.T) {
	_, b, one, _ := startPair(t, nil)
	one.Send(2, b.cfg.Address, heartbeat(1, true))
	next := func() *node.PeerEnvelope {
		select {
		case e := <-one.envelopes:
			return e
		case <-time.After(100 * time.Millisecond):
			return nil
		}
	}
	for range 5 {
		b.proxy.Cut()
		if e := next(); e != nil {
			t.Fatalf("got %+v after the loss of a connection", e)
		}
	}
	b.proxy.Close()
	if e := receive(t, "the end", one.envelopes); !e.Stopped || e.From != 2 {
		t.Errorf("got %+v", e)
	}
}

// A member that leaves says so.
func TestAMemberThatLeavesSaysSo(t *testing.T) {
	_, b, one, two := startPair(t, nil)
	one.Send(2, b.cfg.Address, heartbeat(1, true))
	receive(t, "a heartbeat", two.envelopes)
	one.Leave()
	if e := receive(t, "the last envelope", two.envelopes); !e.Stopped || e.From != 1 {
		t.Errorf("got %+v", e)
	}
}

// What a system does not accept is reported as too large.
func TestTooLargeMessagesAreReported(t *testing.T) {
	_, b, one, _ := startPair(t, nil)
	large := make([]byte, FrameBytesMin)
	one.Send(2, b.cfg.Address, &node.PeerEnvelope{Messages: []node.Message{
		&node.AppendEntries{Entries: []node.Entry{{Index: 1, Kind: node.EntryCommand, Data: large}}},
	}})
	receive(t, "the report", one.tooLarge)
	f := newTestForward(string(large))
	one.Send(2, b.cfg.Address, &node.PeerEnvelope{Forwards: []node.ForwardedRequest{f}})
	if got := receive(t, "the answer", f.answers); got != "too large" {
		t.Errorf("got %q", got)
	}
}

// A member may move to another address. No other system can speak for it from there.
func TestAMemberMayMove(t *testing.T) {
	a, b, one, two := startPair(t, nil)
	c := startSystem(t, nil)
	members := []node.Member{{ID: 1, Suffrage: node.Voter, Address: a.cfg.Address, Incarnation: 11}}
	moved := register(t, c, 2, members...)
	speak := func(incarnation node.Incarnation) {
		h := heartbeat(77, true)
		h.Messages[0].Head().FromIncarnation = incarnation
		moved.Send(1, a.cfg.Address, h)
	}
	speak(99)
	for refused := false; !refused; {
		_, refused = receive(t, "the refusal", a.events).(PeerRefused)
	}
	speak(12)
	if e := receive(t, "the heartbeat", one.envelopes); numberOf(e) != 77 || len(one.envelopes) != 0 {
		t.Errorf("got %+v and %d more", e, len(one.envelopes))
	}
	one.Send(2, b.cfg.Address, heartbeat(78, true)) // the configuration still has the old address
	receive(t, "the reply at the new address", moved.envelopes)
	if len(two.envelopes) != 0 {
		t.Error("the old address got the message, too")
	}
}

// A testBurst awaits as many answers as fit into its channel.
type testBurst struct{ *testForward }

func (testBurst) AuthorizeEach(func(proto.Message) error) bool { return true }
func (b testBurst) AwaitsAnswers() bool                        { return len(b.answers) < cap(b.answers) }

func TestAForwardedBurstIsKeptUntilItsLastAnswer(t *testing.T) {
	p, b := new(peer), testBurst{&testForward{answers: make(chan string, 2)}}
	number := p.addForwards("system", []node.ForwardedRequest{b})
	for _, want := range []int{1, 0} {
		if p.answer("system", &answer{number, []byte("part")}); len(p.forwards) != want {
			t.Errorf("%d requests are kept after %d answers, want %d", len(p.forwards),
				len(b.answers), want)
		}
	}
}
