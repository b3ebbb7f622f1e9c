// Package loopback finds free addresses for the servers of tests and benchmarks.
package loopback

import (
	"errors"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
)

const (
	// The ports are below the ephemeral range, in which an outgoing connection could take a port
	// before its server listens.
	firstPort, ports = 10_000, 20_000
	// Processes reserve a port by occupying a second port, its mark (see reserve). markOffset is the
	// distance between the two, so that the mark does not block a server that listens on the reserved
	// port on all interfaces.
	markOffset = 30_000
)

// tried contains the ports that Address has tried, because a test may outlast a reservation.
var tried sync.Map

// Address returns a free address, a different one for each call. On Linux, no other process gets it
// from Address in the next minute.
func Address() (string, error) {
	for range 1000 {
		port := firstPort + rand.IntN(ports)
		if _, isOld := tried.LoadOrStore(port, true); !isOld && reserve(port) && isFree(port) {
			return at(port).String(), nil
		}
	}
	return "", errors.New("none of 1,000 random ports is free")
}

func at(port int) *net.TCPAddr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port} }

// markOf returns the address that marks a port as reserved. It has a different IP address than the
// servers of tests, which may use any port.
func markOf(port int) *net.TCPAddr {
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2), Port: port + markOffset}
}

// reserve tries to reserve a port against other processes, and reports whether it has succeeded. It
// opens a connection from the address markOf(port), and closes that side first. The address then
// stays in TIME_WAIT, during which no process can connect from it. A reservation thus needs neither
// a file nor a descriptor, and expires by itself.
func reserve(port int) bool {
	if runtime.GOOS != "linux" { // other systems may lack 127.0.0.2
		return true
	}
	l, err := net.ListenTCP("tcp", at(0))
	if err != nil {
		return false
	}
	defer l.Close()
	mark, err := net.DialTCP("tcp", markOf(port), l.Addr().(*net.TCPAddr))
	if err != nil {
		return false
	}
	defer mark.Close()
	if mark.CloseWrite() != nil {
		return false
	}
	accepted, err := l.Accept() // otherwise the listener would reset the connection
	return err == nil && accepted.Close() == nil
}

func isFree(port int) bool {
	l, err := net.ListenTCP("tcp", at(port))
	if err != nil {
		return false
	}
	shutDown(l)
	return l.Close() == nil
}

// shutDown stops the listening for all duplicates of a socket, where the system allows that. A
// child process that is just starting holds a duplicate, which would keep the port occupied after
// Close.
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
