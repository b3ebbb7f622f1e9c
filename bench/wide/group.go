package main

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/loopback"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/remote/certs"
)

const groupName = "wide"

var background = context.Background()

// patientLimits and peerTimeout keep a busy host from causing elections and timeouts.
var patientLimits = raft.Limits{
	ElectionTimeout: 2 * time.Second, DiskStallTimeout: raft.Unlimited, RequestTimeout: time.Minute,
}

const peerTimeout = 20 * time.Second

// A place is the part of a group at which a call is made.
type place string

const (
	leader   place = "leader"
	follower place = "follower"
	client   place = "client"
)

var places = []place{leader, follower, client}

// A setup is the difference from three durable members without TLS.
type setup struct {
	historyBytes int
	system       []actor.ConfigOption
	hasTLS       bool
}

// A host is a member or a client, with its actor system.
type host[S, C, R any] struct {
	*raftactor.Value[S, C, R]
	system *actor.ActorSystem
	// address is empty for a client.
	address string
}

// A group is a fixture with three members and a client.
type group[S, C, R any] func() map[place]host[S, C, R]

func newGroup[S, C, R any](t *table, s setup, apply func(*S, C) (R, error)) group[S, C, R] {
	return fixture(t, func() map[place]host[S, C, R] {
		dir, addresses := t.tempDir(), threeAddresses()
		authority := must(certs.NewAuthority())
		options := func(p place, identity string) raftactor.Options {
			o := patientOptions()
			o.HistoryBytes = s.historyBytes
			if s.hasTLS {
				check(authority.WriteFiles(dir, string(p), identity, "127.0.0.1"))
				o.TLS, o.Insecure = filepath.Join(dir, string(p)), false
			}
			return o
		}
		hosts := map[place]host[S, C, R]{}
		keep := func(p place, h host[S, C, R]) {
			hosts[p] = h
			t.cleanup(func() { closeValue(h) })
		}
		for k, p := range []place{leader, follower, "third"} {
			o, system := options(p, "raft://raftactor/"+addresses[k]), t.newSystem(s.system...)
			o.ID, o.Dir, o.Founders = uint64(k+1), t.tempDir(), founders(addresses)
			v := must(raftactor.Open(system, groupName, o, apply))
			keep(p, host[S, C, R]{v, system, addresses[k]})
		}
		for _, h := range hosts {
			check(h.Read(background, func(*S) {}))
		}
		check(hosts[leader].TransferLeadership(background, 1))
		o, system := options(client, "raft://raftactor"), t.newSystem(s.system...)
		v := must(raftactor.Connect(system, groupName, strings.Join(addresses, ","), o, apply))
		keep(client, host[S, C, R]{Value: v, system: system})
		return hosts
	})
}

// after returns the group once its leader has applied n copies of a command.
func (g group[S, C, R]) after(t *table, n int, command C) group[S, C, R] {
	return fixture(t, func() map[place]host[S, C, R] {
		g.propose(leader, largeInFlight, command)(n)
		return g()
	})
}

// at returns the fixture of one place.
func (g group[S, C, R]) at(p place) func() host[S, C, R] {
	return func() host[S, C, R] { return g()[p] }
}

// propose returns a load in which count goroutines propose a command.
func (g group[S, C, R]) propose(p place, count int, command C) load {
	return callers(g.at(p), count, func(h host[S, C, R]) { must(h.Propose(background, command)) })
}

// asks returns a load in which an actor keeps count calls in flight.
func (g group[S, C, R]) asks(
	p place, count int, call func(_ host[S, C, R], _ actor.Context, done func(error)),
) load {
	return func(n int) {
		h := g()[p]
		callHost := func(ctx actor.Context, done func(error)) { call(h, ctx, done) }
		asker{inFlight: count, call: callHost}.run(h.system, n)
	}
}

func (t *table) newSystem(options ...actor.ConfigOption) *actor.ActorSystem {
	system := silentSystem(options...)
	persystem.EdgesOf(system).SegmentBytes = t.segmentBytes()
	return system
}

// silentSystem returns an actor system without a log, because a call that fails ends the program.
func silentSystem(options ...actor.ConfigOption) *actor.ActorSystem {
	silent := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
	return actor.NewActorSystem(append(options, actor.WithLoggerFactory(silent))...)
}

// segmentBytes returns the size of the files of a log, or zero for the default. A store fills its
// files in advance, which would be most of the work of -quick.
func (t *table) segmentBytes() int64 {
	if t.isQuick {
		return 1 << 20
	}
	return 0
}

func patientOptions() raftactor.Options {
	return raftactor.Options{Limits: patientLimits, PeerTimeout: peerTimeout, Insecure: true}
}

// foundingOptions is patientOptions for a group whose start waits for several election timeouts,
// and whose rows outlast an election. With -quick, it has the default timeout.
func (t *table) foundingOptions() raftactor.Options {
	o := patientOptions()
	if t.isQuick {
		o.Limits.ElectionTimeout = 0
	}
	return o
}

// loneOptions returns the options of a group's only founder.
func (t *table) loneOptions() raftactor.Options {
	o := t.foundingOptions()
	o.Dir, o.Address = t.tempDir(), freeAddress()
	o.Founders = founders([]string{o.Address})
	return o
}

func freeAddress() string { return must(loopback.Address()) }

func threeAddresses() []string { return []string{freeAddress(), freeAddress(), freeAddress()} }

func founders(addresses []string) string {
	var members []string
	for k, address := range addresses {
		members = append(members, fmt.Sprint(k+1, "=", address))
	}
	return strings.Join(members, ",")
}

func closeValue(v interface{ Close(context.Context) error }) {
	ctx, cancel := context.WithTimeout(background, time.Minute)
	defer cancel()
	_ = v.Close(ctx) // the measurement is over
}
