package ours

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/workload"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
)

// Name begins the name of each contender that is raftactor.
const Name = "raftactor"

// Client is raft.Client with a raft.Machine. It has every setting at its default, sessions
// included.
var Client = contender.Contender{
	Name: Name,
	Kinds: []workload.Kind{
		workload.InMemory, workload.InProcess, workload.InProcesses,
		workload.InFailover,
	},
	Start: startMembers, Connect: startClient, HandsOver: true, HasGroups: true,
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

func startMembers(p contender.Plan) ([]contender.Replica, error) {
	return startMembersWith(p, connectByLink)
}

func startMembersWith(p contender.Plan, connect connector) ([]contender.Replica, error) {
	logger := newLogger(p)
	var members []raft.Member
	for _, m := range p.Members {
		members = append(members, raft.Member{ID: raft.ID(m.Number), Address: m.Address})
	}
	var shared *home
	if p.Kind == workload.InMemory {
		shared = &home{
			system: NewSystem(), store: raft.NewMemoryStore(),
			transport: raft.NewMemoryTransport(),
		}
	}
	return p.StartEach(func(number uint64) (_ contender.Replica, err error) {
		h := shared
		if h == nil {
			if h, err = openHome(p.Members[number-1], connect, logger); err != nil {
				return nil, err
			}
		}
		r := &replica{home: h, number: raft.ID(number), machine: &Machine{}}
		h.residents++
		for g := range p.Groups {
			machine := r.machine
			if g > 0 {
				machine = &Machine{}
			}
			pid, err := raft.Spawn(h.system.Root, raft.Config{
				Group: groupName(g), ID: r.number, Members: members,
				Store: h.store, Transport: h.transport, Logger: logger,
			}, func() raft.Machine { return machine })
			if err != nil {
				return nil, errors.Join(err, r.Stop())
			}
			r.pids = append(r.pids, pid)
		}
		r.client = raft.NewClient(h.system, r.pids[0])
		return r, nil
	})
}

// startClient starts a client in an actor system without members.
func startClient(p contender.Plan) (contender.Replica, error) {
	h, err := openHome(contender.Endpoint{Address: "127.0.0.1:0"}, connectByLink, newLogger(p))
	if err != nil {
		return nil, err
	}
	h.residents++
	var members []*actor.PID
	for _, m := range p.Members {
		members = append(members,
			actor.NewPID(m.Address, raft.Name(groupName(0), raft.ID(m.Number))))
	}
	client := raft.NewClient(h.system, members...)
	return &replica{home: h, client: client, machine: &Machine{}}, nil
}

func newLogger(p contender.Plan) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Name: Name, Level: hclog.Warn, Output: p.Log})
}

// groupName names a group; 0 takes the load.
func groupName(number int) string { return fmt.Sprintf("bench-%d", number) }

// NewSystem returns an actor system that logs nothing.
func NewSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

// openHome makes an actor system that is reached over TCP, with a store if the endpoint has a
// directory.
func openHome(at contender.Endpoint, connect connector, logger hclog.Logger) (*home, error) {
	h := &home{system: NewSystem()}
	config := raftremote.Config{Listen: at.Address, Insecure: true, Logger: logger}
	if at.Dir != "" {
		disk, err := persist.Open(at.Dir, persist.Options{Logger: logger})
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
