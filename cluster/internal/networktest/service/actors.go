package service

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/persist"
	"example.com/raftactor/remote/remoting"
)

const group = "count"

// actors follows docs/start/remoting.md. A client has no member, transport or store.
type actors struct {
	system    *actor.ActorSystem
	remote    *remote.Remote
	transport *remoting.Transport
	store     *persist.Store
	member    *actor.PID
	client    *raft.Client
}

func startActors(system *actor.ActorSystem, config *remote.Config, s Settings) *actors {
	a := &actors{system: system, remote: remote.NewRemote(system, config)}
	a.remote.Start()
	var members []raft.Member
	var pids []*actor.PID
	for k, address := range s.Peers[:MemberCount] {
		members = append(members, raft.Member{ID: raft.ID(k + 1), Address: address})
		pids = append(pids, actor.NewPID(address, raft.Name(group, raft.ID(k+1))))
	}
	if !s.isMember() {
		a.client = raft.NewClient(system, pids...)
		return a
	}
	a.transport = servicetest.Must(remoting.New(system, a.remote))
	a.store = servicetest.Must(persist.Open(s.Dir, persist.Options{}))
	a.member = servicetest.Must(raft.Spawn(system.Root, raft.Config{
		Group: group, ID: raft.ID(s.ID), Members: members,
		Store: a.store, Transport: a.transport,
	}, func() raft.Machine { return new(counter) }))
	a.client = raft.NewClient(system, a.member)
	return a
}

func (a *actors) awaitReady(ctx context.Context) error {
	for ctx.Err() == nil {
		if _, err := a.client.Query(ctx, nil); err == nil {
			break
		}
	}
	return ctx.Err()
}

func (a *actors) call(ctx context.Context, number int) (err error) {
	if number%2 == 0 {
		_, err = a.client.Propose(ctx, make([]byte, 100))
	} else {
		_, err = a.client.Query(ctx, nil)
	}
	return err
}

func (a *actors) shutDown() error {
	a.client.Close()
	if a.member == nil {
		a.remote.Shutdown(false)
		return nil
	}
	err := a.system.Root.StopFuture(a.member).Wait()
	err = errors.Join(err, a.transport.Stop(context.Background()))
	a.remote.Shutdown(false)
	return errors.Join(err, a.store.Close())
}

// A counter counts its commands.
type counter struct{ n int }

func (c *counter) Apply(raft.Command) ([]byte, error) {
	c.n++
	return c.Query(nil)
}

func (c *counter) Query([]byte) ([]byte, error) { return fmt.Append(nil, c.n), nil }
func (c *counter) Snapshot() (raft.View, error) { return raft.BytesView(fmt.Sprint(c.n)), nil }

func (c *counter) Restore(snapshot io.Reader) error {
	_, err := fmt.Fscan(snapshot, &c.n)
	return err
}
