package raft

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// A meter runs the member's metrics actor.
type meter struct {
	*core.Member

	// pid is nil if the actor system has no metrics.
	pid *actor.PID
}

var meterRegistries = persystem.NewSlot[stats.Registry](nil)

// start spawns the metrics actor, if the actor system has a metrics provider. The metrics actor is
// not a child of the raft actor, so that a stopping member does not wait for the provider.
func (m *meter) start(status func() *raftpb.Status, clock stats.Clock) {
	provider := m.System.Config.MetricsProvider
	if provider == nil {
		return
	}
	m.pid = m.System.Root.SpawnPrefix(core.ChildProps(m.Config, func() actor.Actor {
		return &stats.Meter{
			Provider: provider, Group: m.Config.Group, ID: m.Config.ID, Stats: &m.Stats,
			Logger: m.Logger, Status: status, Clock: clock, Registry: meterRegistries.Of(m.System),
		}
	}), actorname.MemberName(m.Config.Group, m.Config.ID)+"/meter/")
}

// stop stops the metrics actor, if there is one.
func (m *meter) stop() {
	if m.pid != nil {
		m.System.Root.Stop(m.pid)
	}
}

// recordFailure makes the metrics show the member as failed, until the member is spawned again or
// the application no longer uses it.
func (m *meter) recordFailure() {
	if m.pid == nil {
		return
	}
	until := context.Background()
	if m.Keeper != nil {
		until = m.Keeper.Present()
	}
	delivery.Post(m.System, m.pid, &stats.Failed{Until: until})
	m.pid = nil // the metrics actor stops itself
}

// recordLateFailure records a failure that is detected after the member has stopped. It spawns a
// new metrics actor to report the failure, and is safe for concurrent use.
func (m *meter) recordLateFailure() {
	late := meter{Member: m.Member}
	late.start(func() *raftpb.Status { return nil }, nil)
	late.recordFailure()
}
