package main

import (
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

// A plainMember is a raft actor of raft.Spawn, with a client in its actor system.
type plainMember struct {
	system *actor.ActorSystem
	pid    *actor.PID
	client *raft.Client
}

// A plainGroup is a fixture with three members. The first one leads.
type plainGroup func() []plainMember

// A network connects an actor system that listens at an address.
type network func(t *table, system *actor.ActorSystem, address string) raft.Transport

func newPlainGroup(t *table, connect network) plainGroup {
	return fixture(t, func() (g []plainMember) {
		var members []raft.Member
		for k, address := range threeAddresses() {
			members = append(members, raft.Member{ID: raft.ID(k + 1), Address: address})
		}
		storage := persist.Options{SegmentBytes: t.segmentBytes()}
		for _, m := range members {
			system := t.newSystem()
			store := must(persist.Open(t.tempDir(), storage))
			pid := must(raft.Spawn(system.Root, raft.Config{
				Group: groupName, ID: m.ID, Members: members, Store: store, Limits: patientLimits,
				Transport: connect(t, system, m.Address),
			}, func() raft.Machine { return new(counter) }))
			member := plainMember{system, pid, raft.NewClient(system, pid)}
			t.cleanup(func() {
				member.client.Close()
				check(system.Root.StopFuture(pid).Wait())
				check(store.Close())
			})
			g = append(g, member)
		}
		for _, m := range g {
			must(raft.Ready(background, m.system, m.pid))
		}
		check(g[0].client.TransferLeadership(background, 1))
		return g
	})
}

func (g plainGroup) leader() plainMember   { return g()[0] }
func (g plainGroup) follower() plainMember { return g()[1] }

// proposeBytes returns a load in which count goroutines propose a command at a member.
func proposeBytes(member func() plainMember, count int, command []byte) load {
	return callers(member, count, func(m plainMember) {
		must(m.client.Propose(background, command))
	})
}

func overLink(t *table, system *actor.ActorSystem, address string) raft.Transport {
	config := raftremote.Config{Listen: address, Insecure: true, PeerTimeout: peerTimeout}
	r := must(raftremote.Start(system, config))
	t.cleanup(func() { _ = r.Stop(background) }) // the measurement is over
	return r.Transport()
}

func overRemoting(t *table, system *actor.ActorSystem, address string) raft.Transport {
	return must(remoting.New(system, startRemoting(t, system, address)))
}

func startRemoting(t *table, system *actor.ActorSystem, address string) *remote.Remote {
	at := must(net.ResolveTCPAddr("tcp4", address))
	r := remote.NewRemote(system, remote.Configure(at.IP.String(), at.Port, remoting.Prepare))
	r.Start()
	t.cleanup(func() { r.Shutdown(false) })
	return r
}

// newOutsider returns a fixture with remoting, but without a member.
func newOutsider(t *table) func() *actor.ActorSystem {
	return fixture(t, func() *actor.ActorSystem {
		system := t.newSystem()
		startRemoting(t, system, freeAddress())
		return system
	})
}

// A counter is a state machine that counts its commands.
type counter struct{ count int64 }

func (c *counter) Apply(raft.Command) ([]byte, error) {
	c.count++
	return c.Query(nil)
}

func (c *counter) Query([]byte) ([]byte, error) { return strconv.AppendInt(nil, c.count, 10), nil }

func (c *counter) Snapshot() (raft.View, error) { return raft.BytesView(fmt.Sprint(c.count)), nil }

func (c *counter) Restore(r io.Reader) error {
	_, err := fmt.Fscan(r, &c.count)
	return err
}
