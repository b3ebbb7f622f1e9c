package client

import (
	"bytes"
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/asynkron/protoactor-go/actor"
	sdk "go.opentelemetry.io/otel/sdk/metric"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/raftpb"
)

type bufferView struct{ bytes.Buffer }

func (*bufferView) Release() {}

// expectCollected waits until nothing refers to a value any more.
func expectCollected[T any](t *testing.T, p weak.Pointer[T]) {
	t.Helper()
	for start := time.Now(); p.Value() != nil; runtime.GC() {
		if time.Since(start) > actortest.HangTimeout/4 {
			t.Fatalf("the %T stays in memory", p.Value())
		}
	}
}

func TestAMeterProviderKeepsNoEndedActor(t *testing.T) {
	system := actor.NewActorSystem(
		actor.WithMetricProviders(sdk.NewMeterProvider(sdk.WithReader(sdk.NewManualReader()))),
		actor.WithLoggerFactory(actortest.QuietSystem().Config.LoggerFactory))
	views, machines := make(chan weak.Pointer[bufferView], 1),
		make(chan weak.Pointer[actortest.Journal], 1)
	pid, err := spawn.RaftActor(system.Root, actortest.LoneConfig(memory.NewStore()),
		func() machine.Machine {
			m := &actortest.Journal{OtherView: func() machine.View {
				v := &bufferView{}
				views <- weak.Make(v)
				return v
			}}
			machines <- weak.Make(m)
			return m
		})
	if err != nil {
		t.Fatal(err)
	}
	client := New(system, pid)
	if _, err := client.Propose(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := client.TakeSnapshot(t.Context(), pid); err != nil {
		t.Fatal(err)
	}
	expectCollected(t, <-views)
	client.Close()
	system.Root.Stop(pid)
	expectCollected(t, weak.Make(client))
	expectCollected(t, <-machines)
	runtime.KeepAlive(system)
}

func TestAnyTextFitsIntoAStatus(t *testing.T) {
	for _, text := range []string{"bad key \xff", strings.Repeat("é", 1<<20)} {
		f := actortest.NewFixture(t, 1)
		f.Spawn(1, &actortest.Journal{OnSnapshot: func() error { return errors.New(text) }})
		f.Apply(f.Elect(), "a")
		if _, err := proto.Marshal(actortest.Done[*raftpb.Rejected](f, 1,
			&raftpb.TakeSnapshot{})); err != nil {
			t.Error(err)
		}
		encoded, err := proto.Marshal(actortest.Done[*raftpb.Status](f, 1,
			&raftpb.GetStatus{Details: true}))
		if err != nil || len(encoded) > 64<<10 || !bytes.Contains(encoded, []byte(text[:6])) {
			t.Errorf("got %d bytes and %v, want a small status with the text", len(encoded), err)
		}
	}
}

func TestAClientWithoutMembersSurvivesItsTicks(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.System.EventStream.Subscribe(func(event any) {
		if e, ok := event.(*actor.SupervisorEvent); ok {
			t.Errorf("%s panicked: %v", e.Child.Id, e.Reason)
		}
	})
	client := newClient(f.System, Config{Timer: f.Clock, Scheduler: f.Scheduler})
	doing(f, func() {
		if _, err := client.Ready(t.Context(), f.PIDs[leader]); err != nil {
			t.Error(err)
		}
	})
	f.Pass(5)
}
