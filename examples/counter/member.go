package main

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

const group = "counter"

// A member is a raft actor, in this process or in another one.
type member struct {
	pid *actor.PID
	// fail stops the member without waiting, and returns how it did that.
	fail func() string
	// close stops the member if it still runs, and waits.
	close func() error
}

// startActors starts three members in this process. It returns those that run, also with an error.
func startActors(system *actor.ActorSystem, dir string) (members []member, err error) {
	cfg := raft.Config{
		Members:   []raft.Member{{ID: 1}, {ID: 2}, {ID: 3}},
		Transport: raft.NewMemoryTransport(),
	}
	for _, founder := range cfg.Members {
		cfg.ID = founder.ID
		m, err := spawn(system, cfg, dir)
		if err != nil {
			return members, err
		}
		members = append(members, m)
	}
	return members, nil
}

// spawn starts a raft actor. Its store is in a directory below dir, or without dir in memory.
func spawn(system *actor.ActorSystem, cfg raft.Config, dir string) (member, error) {
	cfg.Group, cfg.Store = group, raft.NewMemoryStore()
	closeStore := func() error { return nil }
	if dir != "" {
		store, err := persist.Open(filepath.Join(dir, fmt.Sprint(cfg.ID)), persist.Options{})
		if err != nil {
			return member{}, err
		}
		cfg.Store, closeStore = store, store.Close
	}
	pid, err := raft.Spawn(system.Root, cfg, func() raft.Machine { return &counter{} })
	if err != nil {
		return member{}, errors.Join(err, closeStore())
	}
	return member{
		pid: pid,
		fail: func() string {
			system.Root.Stop(pid)
			return "stops"
		},
		close: func() error { return errors.Join(system.Root.StopFuture(pid).Wait(), closeStore()) },
	}, nil
}
