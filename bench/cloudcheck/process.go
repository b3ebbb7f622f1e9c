package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
)

// A process has the parts of one process of a user: an actor system, a store and a peer link. All
// of them run in this program.
type process struct {
	id     raft.ID
	logger hclog.Logger
	system *actor.ActorSystem
	store  *persist.Store
	link   *raftremote.Remote
	pids   []*actor.PID // by group; nil if the member has not started
}

// shutdownTime bounds the shutdown of a link.
const shutdownTime = 10 * time.Second

func openProcess(member raft.Member, dir string, s size, w *witness) (_ *process, err error) {
	p := &process{id: member.ID, logger: w.logger.With("process", member.ID)}
	options := persist.Options{Logger: p.logger, SegmentBytes: int64(s.segmentMiB) << 20}
	if p.store, err = persist.Open(dir, options); err != nil {
		return nil, err
	}
	p.system = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(raft.NewSlogHandler(p.logger))
	}))
	p.system.EventStream.Subscribe(w.onEvent)
	config := raftremote.Config{Listen: member.Address, Insecure: true, Logger: p.logger}
	if p.link, err = raftremote.Start(p.system, config); err != nil {
		p.system.Shutdown()
		return nil, errors.Join(err, p.store.Close())
	}
	return p, nil
}

// spawn starts a member of each group.
func (p *process) spawn(members []raft.Member, s size) error {
	state := make([]byte, s.stateMiB<<20)
	p.pids = make([]*actor.PID, s.groups)
	var spawns errgroup.Group
	for group := range p.pids {
		spawns.Go(func() (err error) {
			p.pids[group], err = raft.Spawn(p.system.Root, raft.Config{
				Group: fmt.Sprint("group-", group), ID: p.id, Members: members,
				Store: p.store, Transport: p.link.Transport(), Logger: p.logger,
			}, func() raft.Machine { return fixedState(state) })
			return err
		})
	}
	return spawns.Wait()
}

func (p *process) stop() error {
	var stops errgroup.Group
	for _, pid := range p.pids {
		if pid != nil {
			stops.Go(p.system.Root.StopFuture(pid).Wait)
		}
	}
	err := stops.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTime)
	defer cancel()
	defer p.system.Shutdown()
	return errors.Join(err, p.link.Stop(ctx), p.store.Close())
}

// A fixedState is a state machine that ignores its commands. Its snapshots cost I/O, but no CPU
// time for an encoding, which all processes would take from the same cores.
type fixedState []byte

func (fixedState) Apply(raft.Command) ([]byte, error) { return nil, nil }
func (fixedState) Query([]byte) ([]byte, error)       { return nil, nil }
func (s fixedState) Snapshot() (raft.View, error)     { return raft.BytesView(s), nil }

func (fixedState) Restore(r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}
