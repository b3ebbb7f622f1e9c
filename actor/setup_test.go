package raft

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
)

type bufferView struct{ bytes.Buffer }

func (*bufferView) Release() {}

// expectCollected waits until nothing refers to a value any more.
func expectCollected[T any](t *testing.T, p weak.Pointer[T]) {
	t.Helper()
	for start := time.Now(); p.Value() != nil; runtime.GC() {
		if time.Since(start) > hangTimeout/4 {
			t.Fatalf("the %T stays in memory", p.Value())
		}
	}
}

func TestAMeterProviderKeepsNoEndedActor(t *testing.T) {
	system := actor.NewActorSystem(
		actor.WithMetricProviders(sdk.NewMeterProvider(sdk.WithReader(sdk.NewManualReader()))),
		actor.WithLoggerFactory(quietSystem().Config.LoggerFactory))
	views, machines := make(chan weak.Pointer[bufferView], 1), make(chan weak.Pointer[journal], 1)
	pid, err := Spawn(system.Root, loneConfig(NewMemoryStore()), func() Machine {
		m := &journal{otherView: func() View {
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
	client := NewClient(system, pid)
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
		f := newFixture(t, 1)
		f.spawn(1, &journal{onSnapshot: func() error { return errors.New(text) }})
		f.apply(f.elect(), "a")
		if _, err := proto.Marshal(done[*Rejected](f, 1, &TakeSnapshot{})); err != nil {
			t.Error(err)
		}
		encoded, err := proto.Marshal(done[*Status](f, 1, &GetStatus{Details: true}))
		if err != nil || len(encoded) > 64<<10 || !bytes.Contains(encoded, []byte(text[:6])) {
			t.Errorf("got %d bytes and %v, want a small status with the text", len(encoded), err)
		}
	}
}

func TestAClientWithoutMembersSurvivesItsTicks(t *testing.T) {
	f, leader := newGroup(t)
	f.system.EventStream.Subscribe(func(event any) {
		if e, ok := event.(*actor.SupervisorEvent); ok {
			t.Errorf("%s panicked: %v", e.Child.Id, e.Reason)
		}
	})
	client := newClient(f.system, ClientConfig{timer: f.clock, scheduler: f.scheduler})
	f.doing(func() {
		if _, err := client.Ready(t.Context(), f.pids[leader]); err != nil {
			t.Error(err)
		}
	})
	f.pass(5)
}
