// Package service is the program that package networktest runs on each host. It is configured as
// the guides show, and imports only the public API, so that it also builds with the last
// release.
package service

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"example.com/raftactor"
	"example.com/raftactor/remote/remoting"
)

// MemberCount is the number of members. A further process is a client.
const MemberCount = 3

// callInterval is the time between two calls of a process. It does not wait for their results.
const callInterval = 20 * time.Millisecond

// A Program is a way to use remoting. Each program also pings the other processes.
type Program string

// The programs.
const (
	Actors Program = "actors" // raft.Spawn over remote/remoting, and raft.Client
	Value  Program = "value"  // raftactor.Open and Connect
	Grains Program = "grains" // ordinary and durable grains
	Pings  Program = "pings"  // only the application's messages
)

// A Port has the address at which a process listens, and the one by which the others reach it.
type Port struct{ Listen, Advertised string }

// Settings describe one process.
type Settings struct {
	Program Program
	// Index is the position of this process in Remoting and Links.
	Index           int
	Remoting, Links []Port
	Dir             string
	// CertDir has the files ca.crt, host.crt and host.key for remoting. Empty means no TLS.
	CertDir string
	// SharesPort gives a cluster no configuration of remoting, which then uses the port of the
	// link.
	SharesPort bool
	// SendsNoPings suits processes whose remoting changes its port.
	SendsNoPings bool
	// LinkTLS is the certificate for raftactor.Options. Empty means no TLS.
	LinkTLS string
	// Balancer, if it is not empty, is the only address that a client of Value or Grains is given.
	Balancer string
	// IsPatient gives the cluster long timeouts and few partitions, for a busy machine.
	IsPatient bool
}

func (s Settings) isMember() bool { return s.Index < MemberCount }

// An app is a started program.
type app interface {
	awaitReady(context.Context) error
	call(ctx context.Context, number int) error
	shutDown() error
}

// Run writes a [Report] to the standard output ten times a second. When the standard input ends,
// it waits for its calls, shuts down, and writes a last one.
func Run(s Settings) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(os.Stderr, nil))
	}))
	r := newReporter(system)
	running, stop := context.WithCancel(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	go r.run()
	spawnEcho(system, r)

	var a app
	switch config := s.remoteConfig(); s.Program {
	case Actors:
		a = startActors(system, config, s)
	case Value:
		a = startValue(system, config, s)
	case Grains:
		a = startGrains(system, config, s)
	case Pings:
		a = startPings(system, config)
	}
	if !s.SendsNoPings {
		go ping(running, system, s, r)
	}
	if a.awaitReady(running) == nil {
		load(running, a, r)
	}
	if err := a.shutDown(); err != nil {
		log.Panic("shutting down: ", err)
	}
	r.write()
}

func load(running context.Context, a app, r *reporter) {
	var calls sync.WaitGroup
	for number := 0; running.Err() == nil; number++ {
		calls.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
			defer cancel()
			r.count(number, func() error { return a.call(ctx, number) })
		})
		time.Sleep(callInterval)
	}
	calls.Wait()
}

func (s Settings) raftOptions() raftactor.Options {
	var founders []string
	for k, port := range s.Links[:MemberCount] {
		founders = append(founders, fmt.Sprint(k+1, "=", port.Advertised))
	}
	options := must(raftactor.OptionsFromEnv()) // for the options that the last release lacks
	options.TLS, options.Insecure = s.LinkTLS, s.LinkTLS == ""
	if port := s.Links[s.Index]; s.SharesPort {
		options.Address, options.Listen = port.Advertised, port.Listen
	}
	switch {
	case s.isMember():
		options.ID, options.Dir, options.Listen = uint64(s.Index+1), s.Dir, s.Links[s.Index].Listen
	case s.Balancer != "":
		options.Join = s.Balancer
		return options
	}
	options.Founders = strings.Join(founders, ",")
	return options
}

func (s Settings) remoteConfig() *remote.Config {
	if s.SharesPort {
		return nil
	}
	port := s.Remoting[s.Index]
	at := netip.MustParseAddrPort(port.Listen)
	config := remote.Configure(at.Addr().String(), int(at.Port()),
		remote.WithAdvertisedHost(port.Advertised))
	if s.CertDir != "" {
		certificate := must(tls.LoadX509KeyPair(s.CertDir+"/host.crt", s.CertDir+"/host.key"))
		ca := x509.NewCertPool()
		ca.AppendCertsFromPEM(must(os.ReadFile(s.CertDir + "/ca.crt")))
		mutual := credentials.NewTLS(&tls.Config{
			Certificates: []tls.Certificate{certificate},
			RootCAs:      ca, ClientCAs: ca, ClientAuth: tls.RequireAndVerifyClientCert,
		})
		config.ServerOptions = []grpc.ServerOption{grpc.Creds(mutual)}
		config.DialOptions = []grpc.DialOption{grpc.WithTransportCredentials(mutual)}
	}
	remoting.Prepare(config)
	return config
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return v
}
