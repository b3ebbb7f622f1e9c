//go:build !linux && !darwin

package link

import "net"

// socketOf returns nil for a real connection: this platform has no TCP_NOTSENT_LOWAT.
func socketOf(c net.Conn) socket {
	s, _ := c.(socket)
	return s
}
