package etcd

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/bench/internal/contender"
)

// inbox is the messages that have come and are not stepped yet.
type inbox struct {
	mu      sync.Mutex
	waiting []*raftpb.Message // guarded by mu
	spare   []*raftpb.Message // guarded by mu
	wake    chan struct{}
}

// queueMax is how many messages may wait in one place; more are lost.
const queueMax = 1 << 14

func (in *inbox) put(messages ...*raftpb.Message) {
	in.mu.Lock()
	if len(in.waiting)+len(messages) <= queueMax {
		in.waiting = append(in.waiting, messages...)
	}
	in.mu.Unlock()
	select {
	case in.wake <- struct{}{}:
	default:
	}
}

// poll takes all. They are valid until the next poll.
func (in *inbox) poll() []*raftpb.Message {
	in.mu.Lock()
	defer in.mu.Unlock()
	clear(in.spare)
	taken := in.waiting
	in.waiting, in.spare = in.spare[:0], taken
	return taken
}

// memoryTransport is the way to each node of a group in one process.
type memoryTransport map[uint64]*node

func (t memoryTransport) send(messages []*raftpb.Message) {
	for len(messages) > 0 {
		to, count := messages[0].GetTo(), 1
		for count < len(messages) && messages[count].GetTo() == to {
			count++
		}
		if n := t[to]; n != nil {
			n.inbox.put(messages[:count]...)
		}
		messages = messages[count:]
	}
}

func (memoryTransport) close() {}

// tcpTransport is a node's way to the others: a connection to each, on which it only
// writes, and those on which it only reads.
type tcpTransport struct {
	node     *node
	listener net.Listener
	peers    map[uint64]*inbox
	running  sync.WaitGroup
	open     context.Context // ends with close
	cancel   context.CancelFunc
}

func newTCPTransport(n *node, members []contender.Endpoint) (*tcpTransport, error) {
	l, err := net.Listen("tcp", members[n.number-1].Address)
	if err != nil {
		return nil, err
	}
	t := &tcpTransport{node: n, listener: l, peers: map[uint64]*inbox{}}
	t.open, t.cancel = context.WithCancel(context.Background())
	for _, m := range members {
		if m.Number != n.number {
			out := &inbox{wake: make(chan struct{}, 1)}
			t.peers[m.Number] = out
			t.running.Go(func() { t.write(m, out) })
		}
	}
	t.running.Go(t.accept)
	return t, nil
}

func (t *tcpTransport) send(messages []*raftpb.Message) {
	for _, m := range messages {
		if out := t.peers[m.GetTo()]; out != nil {
			out.put(m)
		}
	}
}

func (t *tcpTransport) close() {
	t.cancel()
	_ = t.listener.Close()
	t.running.Wait()
}

// hold returns the function that closes a connection. The transport's close does that, too.
func (t *tcpTransport) hold(conn net.Conn) (drop func()) {
	held, drop := context.WithCancel(t.open)
	context.AfterFunc(held, func() { _ = conn.Close() })
	return drop
}

// write sends what waits, and connects anew when that fails.
func (t *tcpTransport) write(to contender.Endpoint, out *inbox) {
	for {
		if conn, err := net.DialTimeout("tcp", to.Address, time.Second); err == nil {
			t.writeTo(conn, out)
		}
		out.poll() // stale
		t.node.inbox.put(&raftpb.Message{
			Type: raftpb.MsgUnreachable.Enum(),
			From: new(to.Number),
		})
		select {
		case <-time.After(10 * time.Millisecond):
		case <-t.open.Done():
			return
		}
	}
}

func (t *tcpTransport) writeTo(conn net.Conn, out *inbox) {
	defer t.hold(conn)()
	var buffer []byte
	for {
		messages := out.poll()
		if len(messages) == 0 {
			select {
			case <-out.wake:
				continue
			case <-t.open.Done():
				return
			}
		}
		buffer = buffer[:0]
		for _, m := range messages {
			at := len(buffer)
			buffer = append(buffer, 0, 0, 0, 0)
			var err error
			buffer, err = proto.MarshalOptions{}.MarshalAppend(buffer, m)
			must(err)
			binary.LittleEndian.PutUint32(buffer[at:], uint32(len(buffer)-at-4))
		}
		if _, err := conn.Write(buffer); err != nil {
			return
		}
	}
}

func (t *tcpTransport) accept() {
	for {
		conn, err := t.listener.Accept()
		if err != nil {
			return
		}
		t.running.Go(func() { t.read(conn) })
	}
}

// read hands over the messages that come, all at once that are there.
func (t *tcpTransport) read(conn net.Conn) {
	defer t.hold(conn)()
	in := bufio.NewReaderSize(conn, 256<<10)
	var body []byte
	var come []*raftpb.Message
	for {
		header, err := in.Peek(4)
		if err != nil {
			return
		}
		size := int(binary.LittleEndian.Uint32(header))
		_, _ = in.Discard(4)
		if cap(body) < size {
			body = make([]byte, size)
		}
		body = body[:size]
		if _, err := io.ReadFull(in, body); err != nil {
			return
		}
		m := &raftpb.Message{}
		if err := proto.Unmarshal(body, m); err != nil {
			return
		}
		if come = append(come, m); in.Buffered() == 0 {
			t.node.inbox.put(come...)
			clear(come)
			come = come[:0]
		}
	}
}
