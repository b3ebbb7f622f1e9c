package hosttest

import (
	"context"
	"net"
	"strings"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// A nameServer answers the queries of one host.
type nameServer struct {
	host *Host
	conn *net.UDPConn
}

// NameServer returns the address for [UseNameServer] in the host's process.
func (h *Host) NameServer() string { return h.nameServer.conn.LocalAddr().String() }

// UseNameServer makes this process send all its queries to a name server, each after a delay. A
// resolver waits five seconds for each server that is down, before it asks the next one.
func UseNameServer(address string, delay time.Duration) {
	dial := func(context.Context, string, string) (net.Conn, error) {
		time.Sleep(delay)
		conn, err := net.Dial("udp", address)
		if err != nil {
			return nil, err
		}
		return lateConn{conn.(*net.UDPConn), delay}, nil
	}
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: dial}
}

// A lateConn stands for the attempt at the next server, which has a deadline of its own.
type lateConn struct {
	*net.UDPConn
	delay time.Duration
}

func (c lateConn) SetDeadline(t time.Time) error { return c.UDPConn.SetDeadline(t.Add(c.delay)) }

func startNameServer(h *Host) *nameServer {
	conn, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	h.network.check(err)
	s := &nameServer{host: h, conn: conn}
	h.network.nameServers.Go(s.serve)
	return s
}

func (s *nameServer) serve() {
	data := make([]byte, 1500)
	for {
		n, from, err := s.conn.ReadFrom(data)
		if err != nil {
			return
		}
		var m dnsmessage.Message
		if m.Unpack(data[:n]) != nil || len(m.Questions) != 1 {
			continue
		}
		s.answer(&m)
		if reply, err := m.Pack(); err == nil {
			_, _ = s.conn.WriteTo(reply, from) // the resolver asks again
		}
	}
}

// answer turns a query into its reply.
func (s *nameServer) answer(m *dnsmessage.Message) {
	network, q := s.host.network, m.Questions[0]
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	m.RCode = dnsmessage.RCodeNameError
	for _, h := range network.Hosts {
		// The name may end with a search domain of this machine.
		if !strings.HasPrefix(q.Name.String(), h.Name+".") {
			continue
		}
		m.RCode = dnsmessage.RCodeSuccess
		if q.Type == dnsmessage.TypeA {
			m.Answers = []dnsmessage.Resource{{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
				Body:   &dnsmessage.AResource{A: network.route(s.host, h).As4()},
			}}
		}
	}
}
