package hosttest

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// A socket is a connection or a listener.
type socket = syscall.Conn

// dropPackets makes the kernel discard all that arrives at a socket, without an answer.
func dropPackets(s socket) error {
	acceptNothing := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	return control(s, func(fd int) error {
		return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, acceptNothing)
	})
}

func passPackets(s socket) error {
	return control(s, func(fd int) error {
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DETACH_FILTER, 0)
	})
}

func control(s socket, f func(fd int) error) error {
	raw, err := s.SyscallConn()
	if err != nil {
		return err
	}
	var failure error
	err = raw.Control(func(fd uintptr) { failure = f(int(fd)) })
	return errors.Join(err, failure)
}
