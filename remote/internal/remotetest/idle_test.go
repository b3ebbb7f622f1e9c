package remotetest

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/node"
	raftremote "example.com/raftactor/remote"
)

// A countingTransport counts the messages that its members send.
type countingTransport struct {
	node.Transport
	address string
	sent    *atomic.Int64
}

func (c countingTransport) Address() string { return c.address }

func (c countingTransport) Register(group string, id node.ID, r node.Receiver) (node.Link, error) {
	l, err := c.Transport.Register(group, id, r)
	return countingLink{l, c.sent}, err
}

type countingLink struct {
	node.Link
	sent *atomic.Int64
}

func (c countingLink) Send(to node.ID, address string, e *node.PeerEnvelope) {
	c.sent.Add(int64(len(e.Messages)))
	c.Link.Send(to, address, e)
}

// A leader that has nothing to do pauses between its heartbeats.
func TestIdleGroupsAreCheap(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var members []raft.Member
		for id := range raft.ID(3) {
			members = append(members, raft.Member{ID: id + 1, Address: w.Address()})
		}
		var sent atomic.Int64
		for _, m := range members {
			system := w.System()
			r, err := raftremote.Start(system, raftremote.Config{Listen: m.Address, Insecure: true})
			check(t, err)
			defer r.Stop(t.Context())
			pid, err := raft.Spawn(system.Root, raft.Config{
				Group: "g", ID: m.ID, Members: members, Store: raft.NewMemoryStore(),
				Transport: countingTransport{r.Transport(), m.Address, &sent},
			}, func() raft.Machine { return &counter{} })
			check(t, err)
			defer func() { _ = system.Root.StopFuture(pid).Wait() }()
		}
		system := w.System()
		startLink(t, system)
		client := raft.NewClient(system, actor.NewPID(members[0].Address, "raft/g/1"))
		defer client.Close()
		_, err := client.Propose(patient(t), nil)
		check(t, err)

		const window, round = 2 * time.Second, 4 // 20 usual intervals; two heartbeats and replies
		for ctx := patient(t); ; {
			sent.Store(0)
			time.Sleep(window)
			if got := sent.Load(); got <= round {
				return
			} else if ctx.Err() != nil {
				t.Fatalf("got %d messages in %v, want at most %d", got, window, round)
			}
		}
	})
}
