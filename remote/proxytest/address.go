package proxytest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
)

// returned are the addresses that FreeAddress has returned: a caller may not listen yet.
var returned sync.Map

// FreeAddress returns an address on the loopback interface at which no process listens. Its port
// lies outside the range that the system assigns to connections. So it stays free until a server
// listens there, also if that server stops and starts again while clients dial it.
func FreeAddress(t testing.TB) string {
	t.Helper()
	for range 1000 {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(20_000)))
		if err != nil {
			continue
		}
		shutDown(l.(*net.TCPListener))
		if err := l.Close(); err != nil {
			t.Fatalf("proxytest: closing a listener: %v", err)
		}
		if _, isUsed := returned.LoadOrStore(l.Addr().String(), true); !isUsed {
			return l.Addr().String()
		}
	}
	t.Fatal("proxytest: none of 1,000 random ports is free")
	return ""
}

// shutDown ends the listening for all copies of a socket, where the system allows that. A child
// process that is just starting has such a copy, which would occupy the port after Close.
func shutDown(l *net.TCPListener) {
	file, err := l.File()
	if err != nil {
		return
	}
	defer file.Close()
	if conn, err := net.FileConn(file); err == nil {
		_ = conn.(*net.TCPConn).CloseRead()
		conn.Close()
	}
}
