package raftactor_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/loopback"
)

// freeAddress stands for an address such as "db1:7001".
func freeAddress() string {
	address, err := loopback.Address()
	check(err)
	return address
}

// Each actor system stands for a process. Outside a test, set TLS instead of Insecure, and Dir
// instead of InMemory.
func ExampleConnect() {
	ctx, address := context.Background(), freeAddress()
	options := raftactor.Options{Founders: "1=" + address, Insecure: true, InMemory: true}
	member, err := raftactor.Open(newSystem(), "bank", options, apply)
	if err != nil {
		panic(err)
	}
	defer member.Close(ctx)

	client, err := raftactor.Connect(newSystem(), "bank", address,
		raftactor.Options{Insecure: true}, apply)
	if err != nil {
		panic(err)
	}
	defer client.Close(ctx)
	fmt.Println(client.Propose(ctx, transfer{"ann", "bob", 30}))
	// Output: 70 <nil>
}

// A member in production has a directory and a certificate.
func ExampleOpen_threeProcesses() {
	system := newSystem()
	v, err := raftactor.Open(system, "bank", raftactor.Options{
		ID:       1, // 2 and 3 in the other processes
		Founders: "1=db1:7001,2=db2:7001,3=db3:7001",
		Dir:      "/var/lib/bank",
		TLS:      "certs/db1",
	}, apply)
	check(err)
	defer v.Close(context.Background())
}

// A client in production knows several addresses, so that it can start while a member is down.
func ExampleConnect_tls() {
	system := newSystem()
	v, err := raftactor.Connect(system, "bank", "db1:7001,db2:7001,db3:7001", raftactor.Options{
		TLS:    "certs/client",
		Limits: raft.Limits{RequestTimeout: time.Minute}, // the longest outage that Ask waits for
	}, apply)
	check(err)
	defer v.Close(context.Background())
}

// A process opens the groups that it had before its restart, and two new ones.
func ExampleStoredGroups() {
	dir, err := os.MkdirTemp("", "tenants")
	check(err)
	defer os.RemoveAll(dir)
	ctx, system, options := context.Background(), newSystem(), raftactor.Options{Dir: dir}

	stored, err := raftactor.StoredGroups(system, options)
	check(err)
	tenants := map[string]*raftactor.Value[bank, transfer, int]{}
	for _, name := range append(stored, "ann", "bob") {
		if tenants[name] == nil {
			tenants[name], err = raftactor.Open(system, name, options, apply)
			check(err)
		}
	}
	defer tenants["ann"].Close(ctx)
	fmt.Println(tenants["bob"].Delete(ctx), raftactor.Groups(system))
	// Output: <nil> [ann]
}

// A process passes its leaderships on before it stops, so that the others need no election.
func ExampleDrain() {
	ctx := context.Background()
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", freeAddress(), freeAddress(), freeAddress())
	systems := []*actor.ActorSystem{newSystem(), newSystem(), newSystem()}
	var members []*raftactor.Value[bank, transfer, int]
	for k, system := range systems {
		options := raftactor.Options{
			ID: uint64(k + 1), Founders: founders, Insecure: true, InMemory: true,
		}
		v, err := raftactor.Open(system, "bank", options, apply)
		if err != nil {
			panic(err)
		}
		defer v.Close(ctx)
		members = append(members, v)
	}
	fmt.Println(members[0].Propose(ctx, transfer{"ann", "bob", 30}))

	fmt.Println(raftactor.Drain(ctx, systems[0]), members[0].Close(ctx))
	fmt.Println(members[1].Propose(ctx, transfer{"ann", "bob", 30}))
	// Output:
	// 70 <nil>
	// <nil> <nil>
	// 40 <nil>
}

// The function would read the accounts from the system that the group replaces.
func ExampleNewImport() {
	ctx, system := context.Background(), newSystem()
	accounts := raftactor.NewImport(func(b *bank) (raft.Index, error) {
		b.Accounts = map[string]int{"ann": 1000, "bob": 5}
		return 4711, nil // the highest revision in the data, or 0
	})
	v, err := raftactor.Open(system, "bank", raftactor.Options{Import: accounts}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	fmt.Println(v.Propose(ctx, transfer{"ann", "bob", 30}))
	// Output: 970 <nil>
}
