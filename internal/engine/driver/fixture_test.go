package driver

import (
	"example.com/raftactor/internal/engine/actortest"
	"example.com/raftactor/internal/engine/client"
	"example.com/raftactor/node"
)

// clientOf makes a client of members, whose worker the fixture runs.
func clientOf(f *actortest.Fixture, cfg client.Config, ids ...node.ID) *client.Client {
	for _, id := range ids {
		cfg.Members = append(cfg.Members, f.PID(id))
	}
	cfg.Timer, cfg.Scheduler, cfg.Seed = f.Clock, f.Scheduler, f.Seed
	c, err := client.NewWithConfig(f.System, cfg)
	if err != nil {
		f.Fatal(err)
	}
	return c
}
