package protoremote

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"
)

// SharedTLS is an option without an effect. It marks the server options of a port that remoting
// shares with members that have TLS.
type SharedTLS struct{ grpc.EmptyServerOption }

// AdmitsStrangers reports whether the server of a configuration accepts a connection in plain text,
// without a certificate, or with a self-signed one. gRPC's options are opaque, so it tries all
// three on a server in memory. It does not try a shared port with TLS, whose filter limits the
// rights of each sender.
func AdmitsStrangers(config *remote.Config) bool {
	if slices.Contains(config.ServerOptions, grpc.ServerOption(SharedTLS{})) {
		return false
	}
	listener, server := bufconn.Listen(64<<10), grpc.NewServer(config.ServerOptions...)
	go func() { _ = server.Serve(listener) }() // until Stop
	defer server.Stop()
	host, _, _ := net.SplitHostPort(config.AdvertisedHost)
	plain := func(c net.Conn) net.Conn { return c }
	secured := func(certificate *tls.Certificate) func(net.Conn) net.Conn {
		settings := &tls.Config{
			InsecureSkipVerify: true, // the server is this process
			ServerName:         host, NextProtos: []string{"h2"},
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				return certificate, nil
			},
		}
		return func(c net.Conn) net.Conn { return tls.Client(c, settings) }
	}
	return isGreeted(listener, plain) || isGreeted(listener, secured(&tls.Certificate{})) ||
		isGreeted(listener, secured(selfSigned()))
}

// selfSigned returns a certificate that no CA has issued.
func selfSigned() *tls.Certificate {
	public, private, _ := ed25519.GenerateKey(rand.Reader) // the reader never fails
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	der, _ := x509.CreateCertificate(rand.Reader, template, template, public, private) // valid
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
}

// greetingTimeout limits a trial. A server answers or closes the connection at once, unless the
// program's own credentials wait for something.
const greetingTimeout = 5 * time.Second

// isGreeted reports whether the server begins HTTP/2 on a new connection.
func isGreeted(listener *bufconn.Listener, wrap func(net.Conn) net.Conn) bool {
	const preface, settingsFrame = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 4
	raw, err := listener.DialContext(context.Background())
	if err != nil {
		return false
	}
	defer raw.Close()
	_ = raw.SetDeadline(time.Now().Add(greetingTimeout)) // it cannot fail in memory
	c := wrap(raw)
	if _, err := c.Write([]byte(preface)); err != nil {
		return false
	}
	var header [9]byte // the length in three bytes, and then the type
	_, err = io.ReadFull(c, header[:])
	return err == nil && header[0] == 0 && header[3] == settingsFrame
}

// IsOnLoopback reports whether a configuration listens only for the processes of this host.
func IsOnLoopback(config *remote.Config) bool {
	at, err := net.ResolveIPAddr("ip", strings.Trim(config.Host, "[]"))
	return err == nil && at.IP.IsLoopback()
}
