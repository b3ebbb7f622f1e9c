package proxytest

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// connect returns both ends of a connection from the host "a" to the host "b".
func connect(t *testing.T) (n *Network, a, b net.Conn) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer server.Close()
	n = NewNetwork()
	t.Cleanup(n.Close)
	proxy, err := n.Listen("127.0.0.1:0", "b", server.Addr().String(), From("a"))
	check(t, err)
	a, err = net.Dial("tcp", proxy.Addr().String())
	check(t, err)
	b, err = server.Accept()
	check(t, err)
	t.Cleanup(func() { check(t, errors.Join(a.Close(), b.Close())) })
	check(t, send(a, b, time.Minute))
	return n, a, b
}

// send writes a byte at one end, and reads it at the other.
func send(from, to net.Conn, timeout time.Duration) error {
	_, err := from.Write([]byte{1})
	return errors.Join(err, receive(to, timeout))
}

func receive(at net.Conn, timeout time.Duration) error {
	_ = at.SetReadDeadline(time.Now().Add(timeout)) // Read reports a closed connection
	_, err := at.Read(make([]byte, 1))
	return err
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestSilenceHoldsBackTheBytesAndTheEndOfOneDirection(t *testing.T) {
	n, a, b := connect(t)
	n.Set([]string{"a"}, []string{"b"}, Condition{IsSilent: true})
	_, err := a.Write([]byte{1})
	check(t, errors.Join(err, a.(*net.TCPConn).CloseWrite()))
	check(t, send(b, a, time.Minute))
	if err := receive(b, 50*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("got %v, want a timeout", err)
	}
	n.Heal()
	check(t, receive(b, time.Minute))
	if err := receive(b, time.Minute); err != io.EOF {
		t.Errorf("got %v, want the end", err)
	}
}

func TestBytesTakeTheDelay(t *testing.T) {
	const delay = 50 * time.Millisecond
	n, a, b := connect(t)
	n.Set([]string{"b"}, []string{"a"}, Condition{Delay: delay})
	began := time.Now()
	check(t, send(b, a, time.Minute))
	if got := time.Since(began); got < delay {
		t.Errorf("got %v, want at least %v", got, delay)
	}
}

func TestAResetReachesBothEndsOfAHeldConnection(t *testing.T) {
	n, a, b := connect(t)
	n.Connections("a")[0].Hold(true)
	if err := send(b, a, 50*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("got %v, want a timeout", err)
	}
	n.Reset("a")
	for _, end := range []net.Conn{a, b} {
		err := receive(end, time.Minute)
		if err == nil || err == io.EOF || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("got %v, want a reset", err)
		}
	}
}
