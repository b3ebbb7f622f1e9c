package remotetest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
	raftremote "example.com/raftactor/remote"
)

// A client in the process of a member continues when the group removes that member.
func TestClientContinuesWithoutItsOwnMember(t *testing.T) {
	t.Parallel()
	g := startGroup(t, nil)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	system := newSystem()
	address := proxytest.FreeAddress(t)
	remote, err := raftremote.Start(system, raftremote.Config{Listen: address, Insecure: true, Logger: hclog.NewNullLogger()})
	check(t, err)
	defer remote.Stop(ctx)
	pid, err := raft.Spawn(system.Root, raft.Config{
		Group: "g", ID: 4, Store: raft.NewMemoryStore(), Transport: remote.Transport(), Logger: hclog.NewNullLogger(),
	}, func() raft.Machine { return &counter{} })
	check(t, err)
	defer func() { _ = system.Root.StopFuture(pid).Wait() }()
	client := raft.NewClient(system, pid)
	defer client.Close()
	check(t, g.client.AddMember(ctx, 4, address))
	_, err = client.Ready(ctx, pid)
	check(t, err)
	if _, err := client.Propose(ctx, nil); err != nil {
		t.Fatal(err)
	}
	check(t, g.client.RemoveMember(ctx, 4))
	start := time.Now()
	if _, err := client.Propose(ctx, nil); err != nil {
		t.Fatal(err)
	}
	t.Log("continued after", time.Since(start))
}

// A system that only has clients cannot have a member.
func TestMemberNeedsAPort(t *testing.T) {
	system, remote, _ := startClient(t, "")
	_, err := raft.Spawn(system.Root, raft.Config{
		Group: "g", ID: 1, Members: []raft.Member{{ID: 1, Address: "127.0.0.1:1"}}, Store: raft.NewMemoryStore(),
		Transport: remote.Transport(), Logger: hclog.NewNullLogger(),
	}, func() raft.Machine { return &counter{} })
	if err == nil {
		t.Fatal("the member has started")
	}
	if errors.Is(err, raftremote.ErrStopped) {
		t.Errorf("got %v, want the cause", err)
	}
}
