package driver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// Spawn implements raft.Spawn.
func Spawn(
	parent actor.SpawnerContext, cfg config.Config, newMachine func() machine.Machine,
) (pid *actor.PID, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), cfg.WithDefaults().RequestTimeout)
	defer cancel()
	for range async.Attempts(ctx, respawnPauseMin, respawnPauseMax) {
		pid, err = trySpawn(parent, cfg, newMachine)
		// Under a test's scheduler, the earlier actor has no turn in which to end during a pause.
		if !errors.Is(err, node.ErrInUse) || cfg.Scheduler != nil ||
			isRunning(parent.ActorSystem(), cfg) {
			break
		}
	}
	return pid, err
}

// Pauses while an earlier actor of a member ends. A store does not report when it is done.
const respawnPauseMin, respawnPauseMax = time.Millisecond, 20 * time.Millisecond

func trySpawn(
	parent actor.SpawnerContext, cfg config.Config, newMachine func() machine.Machine,
) (*actor.PID, error) {
	r, err := newRaftActor(parent, cfg, newMachine)
	if err != nil {
		return nil, err
	}
	pid, err := parent.SpawnNamed(r.props(), process.MemberName(cfg.Group, cfg.ID))
	if err != nil {
		r.Storage.Close()
		if errors.Is(err, actor.ErrNameExists) {
			// the earlier actor of the member has not terminated
			err = errors.Join(node.ErrInUse, err)
		}
		return nil, fmt.Errorf("raft: spawning member %d of group %q: %w", cfg.ID, cfg.Group, err)
	}
	if cfg.Scheduler == nil { // a test's scheduler runs the first turn only after this call
		awaitClosed(r.started, r.Config.RequestTimeout) // from then on, other systems find the member
	}
	return pid, nil
}

// newRaftActor checks the configuration, and opens the storage.
func newRaftActor(
	parent actor.SpawnerContext, cfg config.Config, newMachine func() machine.Machine,
) (*raftActor, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if newMachine == nil {
		return nil, fmt.Errorf("raft: spawning member %d of group %q: newMachine is nil", cfg.ID,
			cfg.Group)
	}
	r := &raftActor{
		Member: core.Member{
			Config: cfg.WithDefaults(), Keeper: cfg.Keeper,
			Transport: hooks.TransportOf(cfg.Transport),
		},
		newMachine: newMachine, started: make(chan struct{}),
	}
	spawnedAt := time.Now()
	if err := r.open(); err != nil {
		return nil, err
	}
	r.System = parent.ActorSystem()
	r.wire(spawnedAt)
	return r, nil
}

// props returns this actor also for a restart by Proto.Actor. It has failed then, and stops.
func (r *raftActor) props() *actor.Props {
	return actor.PropsFromProducer(func() actor.Actor { return r },
		actor.WithMailbox(r.mailboxProducer()), actor.WithSpawnFunc(r.spawnSelf))
}

// spawnSelf spawns a child under the same name as other members, because other systems look for it
// there.
func (r *raftActor) spawnSelf(
	system *actor.ActorSystem, _ string, props *actor.Props, parent actor.SpawnerContext,
) (*actor.PID, error) {
	if r.Config.Scheduler == nil { // the sender's goroutines would change a test's order of messages
		async.Start(system) // the mailbox may reject requests before the first turn
	}
	// The application's middleware may have set another mailbox.
	props = props.Clone(actor.WithMailbox(r.mailboxProducer()), async.WithAddress())
	return async.Spawn(system, process.MemberName(r.Config.Group, r.Config.ID), props, parent)
}

func (r *raftActor) mailboxProducer() actor.MailboxProducer {
	options := mailbox.Options{
		Classify: classify, Copy: request.Copy,
		Overloaded: func(m any) any { return request.RejectUnqueued(&r.Stats, m) },
		DeadLetter: func(system *actor.ActorSystem, self *actor.PID, message any) {
			if f, ok := message.(*request.Forward); ok {
				f.Drop() // its follower keeps it for the next leader
				return
			}
			async.SendDeadLetter(system, actor.NewPID(async.Address(system), self.Id), message)
		},
		Reply:         async.Send,
		EchoesHeaders: true,
		Dropped:       func(any) { r.Stats.Count(stats.PeerDropped) },
		PeerBytesMax:  r.Config.PeerBytesMax,
		RequestsMax:   r.Config.RequestsMax, RequestBytesMax: r.Config.RequestBytesMax,
	}
	if r.Config.Scheduler != nil { // the test chooses the order of turns
		return r.Config.Scheduler.New(options)
	}
	return mailbox.New(options)
}
