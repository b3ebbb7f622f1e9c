package core

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/platform/delivery"
)

// SpawnChild spawns a child actor that lives as long as the raft actor. If the child panics, the
// member fails.
func (m *Member) SpawnChild(
	name string, producer actor.Producer, options ...actor.PropsOption,
) *actor.PID {
	props := CriticalChildProps(m.Config, m.Self, producer).Configure(options...)
	pid, err := m.Context.SpawnNamed(props, name)
	if err != nil {
		panic(fmt.Errorf("raft: spawning %s: %w", name, err))
	}
	return pid
}

// ChildProps returns the props for one of a member's auxiliary actors, such as the metrics actor.
func ChildProps(c config.Config, producer actor.Producer) *actor.Props {
	if c.Scheduler != nil { // a test decides when each actor runs
		return actor.PropsFromProducer(producer, actor.WithMailbox(c.Scheduler.NewSingleLane()))
	}
	return actor.PropsFromProducer(producer, actor.WithSpawnFunc(spawnChild),
		delivery.WithAddress())
}

func spawnChild(
	system *actor.ActorSystem, name string, props *actor.Props, parent actor.SpawnerContext,
) (*actor.PID, error) {
	gated := actor.WithMailbox(delivery.GatedStops(system, delivery.Unbounded))
	return delivery.Spawn(system, name, props.Clone(gated), parent)
}

// queueGo returns the function with which an [async.Queue] starts its goroutine, or nil for the
// default. Under a test's scheduler, the function spawns an actor instead of a goroutine, so that
// the test decides when the queue runs.
func queueGo(c config.Config, system *actor.ActorSystem, name string) func(func()) {
	if c.Scheduler == nil {
		return nil
	}
	lane := actor.WithMailbox(c.Scheduler.NewSingleLane())
	prefix := actorname.MemberName(c.Group, c.ID) + "/" + name + "/"
	return func(run func()) {
		system.Root.SpawnPrefix(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				run()
				ctx.Stop(ctx.Self())
			}
		}, lane), prefix)
	}
}

// CriticalChildProps returns the props of a child whose panic fails the member.
func CriticalChildProps(c config.Config, owner *actor.PID, producer actor.Producer) *actor.Props {
	return ChildProps(c, func() actor.Actor {
		return &childactor.Guard{Actor: producer(), Member: owner}
	}).Configure(actor.WithDispatcher(childactor.Transient))
}

// SpawnTask spawns a child for a single task, such as the transfer of a snapshot.
func (m *Member) SpawnTask(child actor.Actor) *actor.PID {
	producer := func() actor.Actor { return child }
	return m.Context.Spawn(CriticalChildProps(m.Config, m.Self, producer))
}

// StopChild stops a child of the raft actor.
func (m *Member) StopChild(pid *actor.PID) { m.Context.Stop(pid) }
