// Package service is the program that package networktest runs on each host. It is configured as
// the guides show, and is also built with the last release, so it may use only that release's
// public API.
package service

import (
	"context"
	"log"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/internal/harness/proctest"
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

// Settings describe one process.
type Settings struct {
	proctest.Wiring
	Program Program
	// Peers has the address of remoting of each process, the members first.
	Peers []string
	// Contacts are the addresses of links, with commas, at which a client of Value finds its group.
	// A client of Grains uses them if it has no Founders.
	Contacts string
	// SecuresLinks gives the certificate to the links. Otherwise, only remoting has TLS.
	SecuresLinks bool
	// InsecureRemoting is the option of that name.
	InsecureRemoting bool
	// SharesPort gives a cluster no configuration of remoting, which then uses the port of the
	// link.
	SharesPort bool
	// SendsNoPings suits processes whose remoting changes its port.
	SendsNoPings bool
	// IsPatient gives the cluster long timeouts and few partitions, for a busy machine.
	IsPatient bool
}

func (s Settings) isMember() bool { return s.Dir != "" }

// An app is a started program.
type app interface {
	awaitReady(context.Context) error
	call(ctx context.Context, number int) error
	shutDown() error
}

// Run writes a [Report] to the standard output ten times a second. When the standard input ends,
// it waits for its calls, shuts down, and writes a last one.
func Run(s Settings) {
	system := servicetest.NewSystem(slog.NewTextHandler(os.Stderr, nil))
	r := newReporter(system)
	running := proctest.Running()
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
	if !s.SecuresLinks {
		s.TLS = ""
	}
	options := servicetest.RaftOptions(s.Wiring)
	options.InsecureRemoting = s.InsecureRemoting
	if s.SharesPort {
		options.Address, options.Listen = s.Address, s.Listen
	}
	if s.Founders == "" {
		options.Join = s.Contacts
	}
	return options
}

func (s Settings) remoteConfig() *remote.Config {
	if s.SharesPort {
		return nil
	}
	if s.SecuresLinks {
		s.TLS = ""
	}
	config := servicetest.RemoteConfig(s.Wiring)
	remoting.Prepare(config)
	return config
}
