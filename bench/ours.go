package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
)

const ownName = "raftactor"

// ours has every setting at its default, sessions included.
var ours = contender{
	name:  ownName,
	kinds: []kind{inMemory, inProcess, inProcesses, inFailover},
	start: startOurs, connect: connectOurs, handsOver: true, hasGroups: true,
}

// home is what replicas share that live in one actor system.
type home struct {
	system     *actor.ActorSystem
	store      raft.Store
	transport  raft.Transport
	disconnect func(context.Context) error // nil in memory
	disk       *persist.Store              // nil in memory
	residents  int                         // those that run; the last one shuts the house
}

// A connector gives a home a transport over TCP.
type connector func(*home, raftremote.Config) error

func connectByLink(h *home, config raftremote.Config) error {
	connections, err := raftremote.Start(h.system, config)
	if err == nil {
		h.transport, h.disconnect = connections.Transport(), connections.Stop
	}
	return err
}

func startOurs(p plan) ([]replica, error) { return startOursWith(p, connectByLink) }

func startOursWith(p plan, connect connector) ([]replica, error) {
	logger := newOurLogger(p)
	var members []raft.Member
	for _, m := range p.members {
		members = append(members, raft.Member{ID: raft.ID(m.number), Address: m.address})
	}
	var shared *home
	if p.kind == inMemory {
		shared = &home{system: newSystem(), store: raft.NewMemoryStore(), transport: raft.NewMemoryTransport()}
	}
	return p.startEach(func(number uint64) (_ replica, err error) {
		h := shared
		if h == nil {
			if h, err = openHome(p.members[number-1], connect, logger); err != nil {
				return nil, err
			}
		}
		r := &ourReplica{home: h, number: raft.ID(number), machine: &ourMachine{}}
		h.residents++
		for g := range p.groups {
			machine := r.machine
			if g > 0 {
				machine = &ourMachine{}
			}
			pid, err := raft.Spawn(h.system.Root, raft.Config{
				Group: ourGroup(g), ID: r.number, Members: members,
				Store: h.store, Transport: h.transport, Logger: logger,
			}, func() raft.Machine { return machine })
			if err != nil {
				return nil, errors.Join(err, r.stop())
			}
			r.pids = append(r.pids, pid)
		}
		r.client = raft.NewClient(h.system, r.pids[0])
		return r, nil
	})
}

// connectOurs starts a client in an actor system without members.
func connectOurs(p plan) (replica, error) {
	h, err := openHome(endpoint{address: "127.0.0.1:0"}, connectByLink, newOurLogger(p))
	if err != nil {
		return nil, err
	}
	h.residents++
	var members []*actor.PID
	for _, m := range p.members {
		members = append(members, actor.NewPID(m.address, raft.Name(ourGroup(0), raft.ID(m.number))))
	}
	client := raft.NewClient(h.system, members...)
	return &ourReplica{home: h, client: client, machine: &ourMachine{}}, nil
}

func newOurLogger(p plan) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Name: ownName, Level: hclog.Warn, Output: p.log})
}

// ourGroup names a group; 0 takes the load.
func ourGroup(number int) string { return fmt.Sprintf("bench-%d", number) }

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

// openHome makes an actor system that is reached over TCP, with a store if the endpoint has a
// directory.
func openHome(at endpoint, connect connector, logger hclog.Logger) (*home, error) {
	h := &home{system: newSystem()}
	config := raftremote.Config{Listen: at.address, Insecure: true, Logger: logger}
	if at.dir != "" {
		disk, err := persist.Open(at.dir, persist.Options{Logger: logger})
		if err != nil {
			return nil, err
		}
		h.store, h.disk = disk, disk
	}
	if err := connect(h, config); err != nil {
		return nil, errors.Join(err, h.leave())
	}
	return h, nil
}

// leave is called for each resident, and shuts the house behind the last one.
func (h *home) leave() error {
	if h.residents--; h.residents > 0 {
		return nil
	}
	var faults []error
	if h.disconnect != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		faults = append(faults, h.disconnect(ctx))
	}
	if h.disk != nil {
		faults = append(faults, h.disk.Close())
	}
	h.system.Shutdown()
	return errors.Join(faults...)
}

// pause waits a moment, or until the context is done.
func pause(ctx context.Context, moment time.Duration) {
	t := time.NewTimer(moment)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}
