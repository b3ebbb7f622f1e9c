package servicetest

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net/netip"
	"os"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proctest"
)

// RaftOptions returns no more options than the guides set: a founder finds its address in Founders,
// and a client has none. Without a certificate, they are Insecure.
func RaftOptions(w proctest.Wiring) raftactor.Options {
	o := raftactor.Options{
		ID: w.ID, Dir: w.Dir, Founders: w.Founders, Join: w.Join, TLS: w.TLS, Insecure: w.TLS == "",
	}
	if w.Dir != "" {
		o.Listen = w.Listen
	}
	if w.Join != "" {
		o.Address = w.Address
	}
	return o
}

// RemoteConfig returns the configuration of remoting. With a certificate, it has mutual TLS.
func RemoteConfig(w proctest.Wiring) *remote.Config {
	at := netip.MustParseAddrPort(cmp.Or(w.RemotingListen, w.Remoting))
	config := remote.Configure(at.Addr().String(), int(at.Port()))
	if w.RemotingListen != "" {
		config.AdvertisedHost = w.Remoting
	}
	if w.TLS == "" {
		return config
	}
	certificateFile, keyFile, caFile := w.TLSFiles()
	ca := x509.NewCertPool()
	ca.AppendCertsFromPEM(Must(os.ReadFile(caFile)))
	mutual := credentials.NewTLS(&tls.Config{
		Certificates: []tls.Certificate{Must(tls.LoadX509KeyPair(certificateFile, keyFile))},
		RootCAs:      ca, ClientCAs: ca, ClientAuth: tls.RequireAndVerifyClientCert,
	})
	config.ServerOptions = []grpc.ServerOption{grpc.Creds(mutual)}
	config.DialOptions = []grpc.DialOption{grpc.WithTransportCredentials(mutual)}
	return config
}
