//go:build linux || darwin

package link

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"
)

// Without the wait, the socket of this writer would take megabytes.
func TestASocketTakesNoBacklog(t *testing.T) {
	const stepBytes, total, receiverBytes = 4 << 10, 2 << 20, 64 << 10
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	receiver, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer receiver.Close()
	_ = receiver.(*net.TCPConn).SetReadBuffer(receiverBytes)
	sender, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	var written atomic.Int64
	go func() {
		defer sender.Close()
		for s := socketOf(sender); written.Add(stepBytes) <= total; s.AwaitSent(stepBytes) {
			_, _ = sender.Write(make([]byte, stepBytes)) // the reader counts the bytes
		}
	}()
	time.Sleep(100 * time.Millisecond)
	if got := written.Load(); got > 4*receiverBytes {
		t.Errorf("the sockets have taken %d bytes, want about the receiver's buffer", got)
	}
	if got, err := io.Copy(io.Discard, receiver); got != total {
		t.Errorf("got %d bytes and %v, want %d", got, err, total)
	}
}
