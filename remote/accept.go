package raftremote

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"example.com/raftactor/remote/internal/link"
)

// accept accepts connections until the listener is closed.
func (s *running) accept() {
	for {
		raw, err := s.listener.Accept()
		switch {
		case err == nil:
			go s.serve(raw)
		case errors.Is(err, net.ErrClosed):
			return
		default:
			s.transport.WarnRarely("cannot accept a connection", err)
			time.Sleep(acceptPause)
		}
	}
}

// acceptPause is the pause after an error, for example because the process has too many open files.
const acceptPause = 50 * time.Millisecond

func (s *running) serve(raw net.Conn) {
	if c, _ := s.admit(raw); c != nil {
		s.gateway.serve(c)
	}
}

// admit authenticates a connection. It passes a raftactor connection to the link and returns nil,
// returns a connection of Proto.Actor's remoting to the caller, and rejects any other.
func (s *running) admit(raw net.Conn) (*admittedConn, error) {
	c, err := s.authenticate(raw)
	if err == nil && c.isLink() {
		s.transport.Accept(c.Conn, c.activity, c.identity, func() { s.handshakes.remove(raw) })
		return nil, nil
	}
	if err == nil {
		err = s.countRemoting(c)
	}
	if err != nil {
		s.reject(raw, err)
		return nil, err
	}
	s.handshakes.remove(raw)
	return &admittedConn{
		rewoundConn{c.Conn, c.start}, c.identity, func() { s.remotingConns.remove(c) },
	}, nil
}

// http2Start is the start of a connection of Proto.Actor's remoting.
const http2Start = "PRI * HT"

// countRemoting counts a connection of remoting, or returns why it is not accepted.
func (s *running) countRemoting(c *authenticated) error {
	switch {
	case s.listener == nil:
	case string(c.start) != http2Start:
		return fmt.Errorf("%q is no message of raftactor: check the port that the sender uses",
			c.start)
	case !s.transport.HasRemoting():
		return errors.New("the sender seems to use Proto.Actor's remoting, which this system " +
			"lacks: start remoting here, on any port, or call raftremote.Start at the sender")
	}
	if err := s.checkCluster(c.identity); err != nil && c.identity.Certificate != nil {
		return err
	}
	if !s.remotingConns.add(c, s.cfg.ClientConnectionsMax) {
		return fmt.Errorf("there are %d connections of Proto.Actor's remoting already, the limit",
			s.cfg.ClientConnectionsMax)
	}
	return nil
}

func (s *running) reject(raw net.Conn, err error) {
	s.handshakes.remove(raw)
	s.transport.WarnRejected(raw.RemoteAddr(), err)
	raw.Close()
}

// An authenticated connection has completed the TLS handshake, if there is one, and its first bytes
// have been read.
type authenticated struct {
	net.Conn
	activity *link.Activity
	identity Identity
	start    []byte
}

// isLink reports whether the other side is raftactor, as opposed to Proto.Actor's remoting.
func (c *authenticated) isLink() bool { return string(c.start) == link.Preamble }

// authenticate performs the TLS handshake, if there is TLS, and reads the first bytes. The caller
// removes the connection from s.handshakes.
func (s *running) authenticate(raw net.Conn) (*authenticated, error) {
	s.handshakes.add(raw)
	ctx, cancel := context.WithTimeout(context.Background(), s.transport.HandshakeTimeout())
	defer cancel()
	stop := context.AfterFunc(ctx, func() { raw.Close() })
	defer stop()
	c := &authenticated{
		activity: &link.Activity{Conn: raw},
		start:    make([]byte, len(link.Preamble)),
	}
	c.Conn = c.activity
	if s.cfg.TLS != nil && s.cfg.InsecureRemoting {
		if _, err := io.ReadFull(c.Conn, c.start); err != nil {
			return nil, fmt.Errorf("reading the first bytes: %w", err)
		}
		if string(c.start) == http2Start { // remoting in plain text
			s.handshakes.start(raw)
			return c, nil
		}
		c.Conn = &rewoundConn{c.activity, bytes.Clone(c.start)}
	}
	if s.cfg.TLS != nil {
		var err error
		c.Conn, c.identity, err = s.cfg.TLS.server(ctx, c.Conn, func() { s.handshakes.start(raw) })
		if errors.As(err, new(tls.RecordHeaderError)) {
			_, _ = raw.Write(link.EncodeRefusal("it requires TLS, and this system does not use it"))
			err = errors.New("the other system does not use TLS: set TLS there, or Insecure " +
				"here; for Proto.Actor's remoting in a protected network, set InsecureRemoting")
		}
		if err != nil {
			return nil, err
		}
	}
	if _, err := io.ReadFull(c.Conn, c.start); err != nil {
		return nil, fmt.Errorf("reading the first bytes: %w", err)
	}
	if s.cfg.TLS == nil && bytes.HasPrefix(c.start, []byte(tlsHandshakeRecord)) {
		_, _ = raw.Write([]byte(tlsAlertRecord))
		return nil, errors.New("the other system uses TLS, and this one does not: set TLS here, " +
			"or Insecure there")
	}
	s.handshakes.start(raw)
	return c, nil
}

const (
	// tlsHandshakeRecord is the start of a TLS connection.
	tlsHandshakeRecord = "\x16\x03"
	// tlsAlertRecord ends a TLS connection with "handshake failure".
	tlsAlertRecord = "\x15\x03\x03\x00\x02\x02\x28"
)

// A rewoundConn returns the bytes that have already been read from its connection, and then the
// rest.
type rewoundConn struct {
	net.Conn
	start []byte
}

func (c *rewoundConn) Read(b []byte) (int, error) {
	if len(c.start) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.start)
	c.start = c.start[n:]
	return n, nil
}
