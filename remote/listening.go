package raftremote

import (
	"fmt"
	"net"
	"strings"
)

// listenAddress returns the IP address and the port that are bound, or "" without a listener.
func (s *running) listenAddress() string {
	if s.listener == nil {
		return ""
	}
	return s.listener.Addr().String()
}

// boundAddress is like listenAddress. If remoting listens for this Remote, it returns the address
// that remoting will bind.
func (s *running) boundAddress() string {
	if s.listener != nil || s.cfg.Listen == "" {
		return s.listenAddress()
	}
	at, _ := net.ResolveTCPAddr("tcp", s.cfg.Listen) // remoting reports the error
	return at.String()
}

// describeLoopback returns a warning if a host name in Listen has resolved to a loopback address,
// and otherwise "". On Debian and Ubuntu, a host's own name resolves to 127.0.1.1. That is not an
// error, because all members may be on one host.
func describeLoopback(listen, bound string) string {
	host, _, _ := net.SplitHostPort(listen)
	ip, port, _ := net.SplitHostPort(bound)
	name := "." + strings.ToLower(strings.TrimSuffix(host, "."))
	if !net.ParseIP(ip).IsLoopback() || net.ParseIP(host) != nil ||
		strings.HasSuffix(name, ".localhost") {
		return ""
	}
	return fmt.Sprintf("this process listens only on %s, because %s means loopback on its host, "+
		"so other hosts cannot connect: set Listen (RAFTACTOR_LISTEN) to :%s", bound, host, port)
}
