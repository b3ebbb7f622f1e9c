package apply

import (
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

func quietSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

// acceptingMachine applies any command.
type acceptingMachine struct{ machine.Machine }

func (acceptingMachine) Apply(machine.Command) ([]byte, error) { return nil, nil }

func newApplier() *applier {
	a := New(Config{
		Hub: new(subscribe.Hub), Stats: new(stats.Member), UnappliedBytesMax: 1 << 20,
		ChecksumEntries: 4096, IsOutvoted: new(atomic.Bool), IsLeader: new(atomic.Bool),
		IsHalted: new(atomic.Bool),
	}).(*applier)
	a.machine = hooks.MachineOf(acceptingMachine{})
	return a
}

func TestAFrameThatIsNotKnownStopsTheMember(t *testing.T) {
	for name, data := range map[string][]byte{
		"empty": {}, "unknown kind": {200}, "cut off": {session.KindSessionCommand, 1},
		"no sequence": {session.KindSessionCommand, 1, 0, 0},
		"below zero":  {session.KindSessionCommand, 1, 2, 2},
		"no limits":   {session.KindOpenSession},
	} {
		a := newApplier()
		if err := a.apply([]node.Entry{{Index: 1, Term: 1, Kind: 1, Data: data}}); err == nil {
			t.Errorf("%s: applied", name)
		}
	}
}

func TestWhatIsNotKnownToHaveBeenAppliedIsNotPublished(t *testing.T) {
	system := quietSystem()
	a := newApplier()
	hub, _, remove := delivery.NewInbox(system, "hub", 0)
	defer remove()
	a.Hub.Start(subscribe.Config{System: system}, func(actor.Producer) *actor.PID { return hub })
	a.sessions.Suppressed.From = 5
	m := &subscribe.LogChunk{
		Entries: []node.Entry{{
			Index: 4, Kind: node.EntryCommand,
			Data: session.EncodeCommand(nil),
		}},
	}
	a.publish(m)
	if m.First != 5 || len(m.Entries) > 0 {
		t.Errorf("got %+v, want no entry before 5", m)
	}
}
