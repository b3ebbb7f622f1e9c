package driver

import (
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// children spawns the other actors of a member.
type children struct {
	*core

	ctx actor.Context // the raft actor's
	// metricsActor is nil if the actor system has no metrics.
	metricsActor *actor.PID
}

// spawnChild spawns a child that lives as long as the raft actor.
func (c *children) spawnChild(
	name string, producer actor.Producer, options ...actor.PropsOption,
) *actor.PID {
	props := criticalChildProps(c.cfg, c.self, producer).Configure(options...)
	pid, err := c.ctx.SpawnNamed(props, name)
	if err != nil {
		panic(fmt.Errorf("raft: spawning %s: %w", name, err))
	}
	return pid
}

var meterRegistries = persystem.NewSlot[stats.Registry](nil)

// spawnMeter spawns the metrics actor, if the actor system has metrics. It is no child, so that
// stopping does not wait for the metrics provider.
func (c *children) spawnMeter(status func() *raftpb.Status, clock stats.Clock) {
	provider := c.system.Config.MetricsProvider
	if provider == nil {
		return
	}
	c.metricsActor = c.system.Root.SpawnPrefix(childProps(c.cfg, func() actor.Actor {
		return &stats.Meter{
			Provider: provider, Group: c.cfg.Group, ID: c.cfg.ID, Stats: &c.stats, Logger: c.logger,
			Status: status, Clock: clock, Registry: meterRegistries.Of(c.system),
		}
	}), process.MemberName(c.cfg.Group, c.cfg.ID)+"/meter/")
}

// childProps returns the props of an actor of this package, other than the raft actor.
func childProps(c config.Config, producer actor.Producer) *actor.Props {
	if c.Scheduler != nil { // the test chooses the order of turns
		return actor.PropsFromProducer(producer, actor.WithMailbox(c.Scheduler.NewSingleLane()))
	}
	return actor.PropsFromProducer(producer, actor.WithSpawnFunc(async.Spawn), async.WithAddress())
}

// queueGo returns the field Go of a member's [async.Queue]. Under a test's scheduler, an actor
// takes the place of each goroutine, so that the test chooses when it runs.
func queueGo(c config.Config, system *actor.ActorSystem, name string) func(func()) {
	if c.Scheduler == nil {
		return nil
	}
	lane := actor.WithMailbox(c.Scheduler.NewSingleLane())
	prefix := process.MemberName(c.Group, c.ID) + "/" + name + "/"
	return func(run func()) {
		system.Root.SpawnPrefix(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				run()
				ctx.Stop(ctx.Self())
			}
		}, lane), prefix)
	}
}

// criticalChildProps returns the props of a child whose panic fails the member.
func criticalChildProps(c config.Config, owner *actor.PID, producer actor.Producer) *actor.Props {
	return childProps(c, func() actor.Actor {
		return &process.Guard{Actor: producer(), Member: owner}
	}).Configure(actor.WithDispatcher(process.Transient))
}

func (c *children) spawnTransfer(child actor.Actor) *actor.PID {
	return c.ctx.Spawn(criticalChildProps(c.cfg, c.self, func() actor.Actor { return child }))
}

// stopMeter stops the metrics actor, if there is one.
func (c *children) stopMeter() {
	if c.metricsActor != nil {
		c.system.Root.Stop(c.metricsActor)
	}
}

// meterFailure keeps a member that has failed in the metrics: until its keeper gives it up, or it
// is spawned again.
func (c *children) meterFailure() {
	if c.metricsActor == nil {
		return
	}
	until := context.Background()
	if c.keeper != nil {
		until = c.keeper.Present()
	}
	async.Post(c.system, c.metricsActor, &stats.Failed{Until: until})
	c.metricsActor = nil // it stops by itself
}

// meterLateFailure is meterFailure for a member that has stopped. It is safe for concurrent use.
func (c *children) meterLateFailure() {
	late := children{core: c.core}
	late.spawnMeter(func() *raftpb.Status { return nil }, nil)
	late.meterFailure()
}
