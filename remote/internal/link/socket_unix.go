//go:build linux || darwin

package link

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// A tcpSocket waits by means of TCP_NOTSENT_LOWAT. The option alone is not enough: Linux adds up to
// 64 KiB to its last packet without checking the limit. However, poll does honor the limit.
type tcpSocket struct {
	raw syscall.RawConn
	// bytesMax is the present limit, or zero.
	bytesMax int
	// unwritten is the argument and the result of try. try is the method value tryWrite, cached to
	// avoid an allocation per call.
	unwritten []byte
	try       func(fd uintptr) bool
}

// socketOf returns nil if a connection has no socket.
func socketOf(c net.Conn) socket {
	switch c := c.(type) {
	case socket:
		return c
	case syscall.Conn:
		if raw, err := c.SyscallConn(); err == nil {
			return &tcpSocket{raw: raw}
		}
	}
	return nil
}

// AwaitSent implements [socket]. The next write reports an error of the connection. If the kernel
// lacks the option, the backlog builds up in the socket, but everything else works.
func (s *tcpSocket) AwaitSent(bytesMax int) {
	_ = s.raw.Write(func(fd uintptr) (isDone bool) {
		if bytesMax != s.bytesMax {
			s.bytesMax = bytesMax // Linux reports POLLOUT below half of the option's value
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, 2*bytesMax)
		}
		ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
		return ready > 0 || err != nil
	})
}

// TryWrite implements [nonblockingSocket].
func (s *tcpSocket) TryWrite(b []byte) (n int) {
	if s.try == nil {
		s.try = s.tryWrite
	}
	s.unwritten = b
	_ = s.raw.Write(s.try)
	n, s.unwritten = len(b)-len(s.unwritten), nil
	return n
}

func (s *tcpSocket) tryWrite(fd uintptr) (isDone bool) {
	if n, err := unix.Write(int(fd), s.unwritten); err == nil {
		s.unwritten = s.unwritten[n:]
	}
	return true
}
