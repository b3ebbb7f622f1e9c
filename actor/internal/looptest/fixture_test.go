package looptest_test

import (
	"testing"

	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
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

// spawnAlone returns a group whose only member, 1, leads.
func spawnAlone(t *testing.T, configure func(*config.Config)) *actortest.Fixture {
	f := actortest.NewFixture(t, 1)
	f.Configure = configure
	f.SpawnFounders()
	f.Elect()
	return f
}

// spawnSleepless spawns the founders, has them woken at each tick, and returns the leader. It is
// for tests that count ticks in a status, which has the times of its member's last turn.
func spawnSleepless(f *actortest.Fixture) (leader node.ID) {
	f.NeverSleeps = true
	f.SpawnFounders()
	return f.Elect()
}
