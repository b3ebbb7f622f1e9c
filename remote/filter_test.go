package raftremote

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
)

type stateless struct{ raft.Machine }

func (stateless) Apply(raft.Command) ([]byte, error) { return nil, nil }

func TestTheFilterKnowsAllActorsOfTheLibrary(t *testing.T) {
	t.Parallel()
	system, logger := actor.NewActorSystem(), hclog.NewNullLogger()
	r, err := Start(system, Config{Listen: "127.0.0.1:0", Insecure: true, Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Stop(t.Context())
	pid, err := raft.Spawn(system.Root, raft.Config{
		Group: "g", ID: 1, Members: []raft.Member{{ID: 1, Address: r.Address()}},
		Store: raft.NewMemoryStore(), Transport: r.Transport(), Logger: logger,
	}, func() raft.Machine { return stateless{} })
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = system.Root.StopFuture(pid).Wait() }()
	client := raft.NewClient(system, pid)
	defer client.Close()
	if _, err := client.Propose(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	for _, bucket := range system.ProcessRegistry.LocalPIDs.LocalPIDs {
		for _, name := range bucket.Keys() {
			if !isInternal(name) && name != "eventstream" && name != "deadletter" {
				t.Errorf("the filter does not protect %q", name)
			}
		}
	}
}
