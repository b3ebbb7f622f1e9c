package looptest_test

import (
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
	"example.com/raftactor/raftpb"
)

func TestAParentSpawnsItsMemberAgainAtOnce(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, end := range map[string]func(actor.Context, *actor.PID){
		"poison": actor.Context.Poison, "stop": actor.Context.Stop,
		"restart": func(actor.Context, *actor.PID) { panic("restart") },
	} {
		t.Run(name, func(t *testing.T) {
			store, err := persist.Open(t.TempDir(), persist.Options{Logger: hclog.NewNullLogger()})
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close()
			system, spawned := actortest.QuietSystem(), make(chan error, 1)
			parent := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
				var member *actor.PID
				isEnding := false
				return actor.ReceiveFunc(func(ctx actor.Context) {
					switch ctx.Message().(type) {
					case *actor.Restarting, *actor.Stopping:
						isEnding = true
					case *actor.Started, *actor.Terminated:
						if !isEnding {
							var err error
							member, err = spawn.RaftActor(ctx, actortest.LoneConfig(store),
								actortest.NewCounter)
							spawned <- err
						}
					case string:
						ctx.Send(member, &raftpb.Propose{})
						end(ctx, member)
					}
				})
			}))
			for round := range 9 { // the default supervisor allows ten restarts
				if round > 0 {
					system.Root.Send(parent, "end")
				}
				if err := <-spawned; err != nil {
					t.Fatalf("round %d: %v", round, err)
				}
			}
			if err := system.Root.StopFuture(parent).Wait(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestSpawnDoesNotWaitForARunningMember(t *testing.T) {
	system, cfg := actortest.QuietSystem(), actortest.LoneConfig(memory.NewStore())
	cfg.RequestTimeout = time.Hour
	pid, err := spawn.RaftActor(system.Root, cfg, actortest.NewCounter)
	if err != nil {
		t.Fatal(err)
	}
	defer system.Root.Stop(pid)
	if _, err := spawn.RaftActor(actortest.QuietSystem().Root, cfg, actortest.NewCounter); !errors.Is(err,
		node.ErrInUse) {
		t.Errorf("with the same store: got %v, want ErrInUse", err)
	}
	cfg.Store = memory.NewStore()
	if _, err := spawn.RaftActor(system.Root, cfg, actortest.NewCounter); !errors.Is(err, node.ErrInUse) {
		t.Errorf("with the same name: got %v, want ErrInUse", err)
	}
}
