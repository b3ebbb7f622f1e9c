package core

import (
	"fmt"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/config"
)

// A child has the same name in each run of its member. The subscribers of an earlier run can
// therefore send it a message while Proto.Actor is still spawning it.
func TestAChildTakesMessagesWhileItIsSpawned(t *testing.T) {
	system := actor.NewActorSystem()
	defer system.Shutdown()
	var got []string
	done := make(chan struct{})
	receive := actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started, *actor.Terminated:
			got = append(got, fmt.Sprintf("%T", m))
		case string:
			if got = append(got, m); m == "late" {
				close(done)
			}
		}
	})
	props := ChildProps(config.Config{}, func() actor.Actor { return receive })
	props.Configure(actor.WithOnInit(func(ctx actor.Context) { // the name is already registered
		process, _ := system.ProcessRegistry.GetLocal(ctx.Self().Id)
		process.SendSystemMessage(ctx.Self(), &actor.Terminated{Who: system.NewLocalPID("other")})
		process.SendUserMessage(ctx.Self(), "early")
	}))
	pid := system.Root.Spawn(props)
	defer system.Root.Stop(pid)
	system.Root.Send(pid, "late")
	<-done
	want := []string{"*actor.Started", "*actor.Terminated", "early", "late"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
