//go:build linux || darwin

package link

import (
	"bytes"
	"io"
	"net"
	"testing"

	"example.com/raftactor/node"
)

func TestAnIdleWritersConnectionNeitherWaitsNorLosesBytes(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	near, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer near.Close()
	far, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	var want []byte
	wakeUps := 0
	p := &nonblockingConn{
		conn: near, socket: socketOf(near).(nonblockingSocket), wake: func() { wakeUps++ },
	}
	for p.beginIdle(); wakeUps < 3; { // until the socket is full, because it has no reader yet
		frame := bytes.Repeat([]byte{byte(len(want) % 251)}, 1999)
		want = append(want, frame...)
		if n, err := p.Write(frame); n != len(frame) || err != nil {
			t.Fatalf("got %d and %v, want %d", n, err, len(frame))
		}
	}
	want = append(want, "last"...)
	go func() {
		defer near.Close()
		if p.endIdle() == nil {
			_, _ = p.Write([]byte("last")) // the reader compares the bytes
		}
	}()
	if got, err := io.ReadAll(far); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes and %v, want the %d that were written", len(got), err, len(want))
	}
}

// The member writes the small frames, and the writer the large ones and those that follow them.
func TestFramesOfAMemberAndOfTheWriterStayInOrder(t *testing.T) {
	a, b, one, two := startPair(t, nil)
	send := func(number node.Index, bytes int) {
		entries := []node.Entry{{Index: 1, Kind: node.EntryCommand, Data: make([]byte, bytes)}}
		e := heartbeat(number, false)
		e.Messages = append(e.Messages, &node.AppendEntries{Entries: entries})
		one.Send(2, b.cfg.Address, e)
	}
	expect := func(number node.Index) {
		if got := numberOf(receive(t, "an envelope", two.envelopes)); got != number {
			t.Fatalf("got the envelope %d, want %d", got, number)
		}
	}
	direct := 0
	for round := range node.Index(300) {
		before := a.metrics.sent.Load()
		if send(3*round, 100); a.metrics.sent.Load() > before+100 {
			direct++
		}
		send(3*round+1, int(round%3)*directBytesMax)
		send(3*round+2, 100)
		for k := range node.Index(3) {
			expect(3*round + k)
		}
	}
	if direct == 0 {
		t.Error("no frame had left when Send returned")
	}
}

// A narrowSocket takes two bytes of each write.
type narrowSocket struct{ taken []byte }

func (s *narrowSocket) TryWrite(b []byte) int {
	n := min(len(b), 2)
	s.taken = append(s.taken, b[:n]...)
	return n
}

func TestNoFrameOvertakesTheRestOfAnEarlierOne(t *testing.T) {
	socket := new(narrowSocket)
	p := &nonblockingConn{socket: socket, wake: func() {}}
	p.beginIdle()
	for _, frame := range []string{"abc", "def"} {
		if _, err := p.Write([]byte(frame)); err != nil {
			t.Fatal(err)
		}
	}
	if got := string(socket.taken) + string(p.rest); got != "abcdef" {
		t.Errorf("got %q, want abcdef", got)
	}
}

// Only the writer waits for the socket. Without it, members would fill the socket with a backlog.
func TestAMemberLeavesTheEndOfAStepToTheWriter(t *testing.T) {
	c, small := &conn{queue: newQueue(1 << 20)}, &item{sender: new(member), bytes: 100}
	w := &writer{conn: c, pace: newPace(nil), lastSender: small.sender, soloFrames: soloFramesMin}
	c.lender.Store(w)
	if c.borrow(small) == nil {
		t.Fatal("got no writer at the start of a step")
	}
	w.pace.bytes = w.pace.stepBytes - small.bytes
	w.mu.Unlock()
	if c.borrow(small) != nil {
		t.Error("got the writer for the frame that ends a step")
	}
}
