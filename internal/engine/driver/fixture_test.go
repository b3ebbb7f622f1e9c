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

// spawnSleepless spawns the founders, has them woken at each tick, and returns the leader. It is
// for tests that count ticks in a status, which has the times of its member's last turn.
func spawnSleepless(f *actortest.Fixture) (leader node.ID) {
	var members []*raftActor
	for _, m := range f.Founders {
		members = append(members, spawnMember(f, m.ID))
	}
	f.BeforeTick = func() {
		for _, r := range members {
			r.ticks.WakeAfter(1)
		}
	}
	return f.Elect()
}
