package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/cloud"
)

const processCount = 3

// A size describes a cluster. All other settings are the defaults.
type size struct{ groups, stateMiB, segmentMiB int }

func (s size) String() string {
	return fmt.Sprintf("%d groups of %d MiB, and segments of %d MiB",
		s.groups, s.stateMiB, s.segmentMiB)
}

// A cluster has a member of each group in each process, and a volume for each process.
type cluster struct {
	size      size
	witness   *witness
	volumes   *cloud.Volumes
	processes []*process
	clients   []*raft.Client // by group; they run in the first process
}

// startCluster returns when each group has committed a command.
func startCluster(ctx context.Context, host *cloud.Host, s size) (_ *cluster, err error) {
	c := &cluster{size: s, witness: newWitness()}
	var members []raft.Member
	var dirs []string
	for id := raft.ID(1); id <= processCount; id++ {
		// The model's network is private, so the ports are free.
		members = append(members, raft.Member{ID: id, Address: fmt.Sprint("127.0.0.1:", 7000+id)})
		dirs = append(dirs, filepath.Join(host.Dir(), fmt.Sprint(id)))
	}
	if c.volumes, err = host.Mount(dirs...); err != nil {
		return nil, err
	}
	if err := c.start(ctx, members, dirs); err != nil {
		return nil, errors.Join(err, c.stop())
	}
	return c, nil
}

func (c *cluster) start(ctx context.Context, members []raft.Member, dirs []string) error {
	// All processes listen before the first member connects, so that no connection fails.
	for i, member := range members {
		p, err := openProcess(member, dirs[i], c.size, c.witness)
		if err != nil {
			return err
		}
		c.processes = append(c.processes, p)
	}
	var spawns, calls errgroup.Group
	for _, p := range c.processes {
		spawns.Go(func() error { return p.spawn(members, c.size) })
	}
	if err := spawns.Wait(); err != nil {
		return err
	}
	for _, pid := range c.processes[0].pids {
		client := raft.NewClient(c.processes[0].system, pid)
		c.clients = append(c.clients, client)
		calls.Go(func() error { return propose(ctx, client, []byte("first")) })
	}
	return calls.Wait()
}

// stop ends all processes, and discards their volumes.
func (c *cluster) stop() error {
	for _, client := range c.clients {
		client.Close()
	}
	var stops errgroup.Group
	for _, p := range c.processes {
		stops.Go(p.stop)
	}
	return errors.Join(stops.Wait(), c.volumes.Unmount())
}
