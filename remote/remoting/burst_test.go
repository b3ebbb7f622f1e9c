package remoting_test

import (
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/remote/remoting"
)

// An echo replies to each command with the command, and counts the commands.
type echo struct{ applied *atomic.Int64 }

func (e echo) Apply(c raft.Command) ([]byte, error) {
	e.applied.Add(1)
	return c.Data, nil
}

func (echo) Query([]byte) ([]byte, error) { return nil, nil }
func (echo) Snapshot() (raft.View, error) { return raft.BytesView(nil), nil }
func (echo) Restore(io.Reader) error      { return nil }

// withWrappedInbox shows the transport only the documented methods of an inbox.
type withWrappedInbox struct{ node.Transport }

func (w withWrappedInbox) Register(
	group string, id node.ID, inbox node.Receiver,
) (node.Link, error) {
	return w.Transport.Register(group, id, struct{ node.Receiver }{inbox})
}

func TestAFollowerForwardsBurstsIfBothMembersTakeThem(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	hosts, probe := startHosts(t, 2, remoting.Prepare), &persystem.BurstProbe{From: 1}
	persystem.EdgesOf(hosts[1].system).Bursts = probe
	leader, follower := hosts[0].startTransport(t), hosts[1].startTransport(t)
	for group, c := range map[string]struct {
		transports  [2]node.Transport
		wantsBursts bool
	}{
		"plain":            {[2]node.Transport{leader, follower}, true},
		"wrapped-leader":   {[2]node.Transport{withWrappedInbox{leader}, follower}, false},
		"wrapped-follower": {[2]node.Transport{leader, withWrappedInbox{follower}}, false},
	} {
		probe.Forwarded.Store(0)
		client, applied := startEchoes(t, group, hosts, c.transports)
		proposed := int64(0)
		waittest.Until(t, "a burst in group "+group, func() bool {
			proposed += proposeConcurrently(t, client)
			return !c.wantsBursts || probe.Forwarded.Load() > 0
		})
		if got := probe.Forwarded.Load(); got > 0 && !c.wantsBursts {
			t.Errorf("%s: got %d forwarded bursts, want none", group, got)
		}
		waittest.Until(t, "each command once", func() bool { return applied.Load() == 2*proposed })
	}
}

// startEchoes starts a group whose first member leads. It returns a client at the second member,
// and the number of commands that both have applied together.
func startEchoes(
	t *testing.T, group string, hosts []*host, transports [2]node.Transport,
) (client *raft.Client, applied *atomic.Int64) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	applied = new(atomic.Int64)
	members := []raft.Member{
		{ID: 1, Address: hosts[0].system.Address()}, {ID: 2, Address: hosts[1].system.Address()},
	}
	for k, h := range hosts {
		pid, err := raft.Spawn(h.system.Root, raft.Config{
			Group: group, ID: members[k].ID, Members: members, Store: raft.NewMemoryStore(),
			Transport: transports[k], Logger: hclog.NewNullLogger(),
		}, func() raft.Machine { return echo{applied} })
		check(t, err)
		t.Cleanup(func() { _ = h.system.Root.StopFuture(pid).Wait() })
		if k == 1 {
			_, err = raft.Ready(ctx, h.system, pid)
			check(t, err)
			client = raft.NewClient(h.system, pid)
			t.Cleanup(client.Close)
		}
	}
	check(t, client.TransferLeadership(ctx, 1))
	return client, applied
}

// proposeConcurrently checks that each caller gets the results of its own commands.
func proposeConcurrently(t *testing.T, client *raft.Client) (commands int64) {
	const callers, calls = 64, 16
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var all sync.WaitGroup
	for caller := range callers {
		all.Go(func() {
			for call := range calls {
				command := fmt.Sprint(caller, "/", call)
				result, err := client.Propose(ctx, []byte(command))
				if err != nil || string(result.Data) != command {
					t.Errorf("got %q and the error %v, want %q", result.Data, err, command)
				}
			}
		})
	}
	all.Wait()
	return callers * calls
}
