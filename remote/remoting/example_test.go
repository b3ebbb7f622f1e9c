package remoting_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"example.com/raftactor/remote/remoting"
)

// With mutual TLS, only processes with a certificate of your CA can send to remoting. Each
// certificate names the host of its process, and is valid for a server and a client.
func Example_mutualTLS() {
	config := remote.Configure("0.0.0.0", 7001, remote.WithAdvertisedHost("db1:7001"))
	if err := requireTLS(config, "certs/db1.crt", "certs/db1.key", "certs/ca.crt"); err != nil {
		log.Fatal(err)
	}
	remoting.Prepare(config) // after all other settings
	system := actor.NewActorSystem()
	r := remote.NewRemote(system, config)
	r.Start()
	defer r.Shutdown(false)

	transport, err := remoting.New(system, r)
	if err != nil {
		log.Fatal(err)
	}
	defer transport.Stop(context.Background())
	// Pass the transport to raft.Spawn, and stop the member before this function returns.
}

func requireTLS(config *remote.Config, certFile, keyFile, caFile string) error {
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return err
	}
	pem, err := os.ReadFile(caFile)
	if err != nil {
		return err
	}
	ca := x509.NewCertPool()
	if !ca.AppendCertsFromPEM(pem) {
		return fmt.Errorf("%s contains no certificate", caFile)
	}
	mutual := credentials.NewTLS(&tls.Config{
		Certificates: []tls.Certificate{certificate},
		RootCAs:      ca,
		ClientCAs:    ca,
		ClientAuth:   tls.RequireAndVerifyClientCert,
	})
	config.ServerOptions = []grpc.ServerOption{grpc.Creds(mutual)}
	config.DialOptions = []grpc.DialOption{grpc.WithTransportCredentials(mutual)}
	return nil
}
