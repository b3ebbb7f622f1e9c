package producttest

import (
	"errors"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func TestPlainMessagesWorkRightAfterOpen(t *testing.T) {
	simulate(t, func(t *testing.T) {
		for _, codec := range []raftactor.Codec{nil, gobCodec{}} {
			messages := raftactor.Messages[int, int]{Codec: codec}
			system, o := newSystem(t), raftactor.Options{Dir: t.TempDir(), Codec: codec, Version: 1}
			proposer, subscriber := newProbe(system), newProbe(system)
			v := closing(t)(raftactor.Open(system, "sum", o, addUp))
			system.Root.Send(v.PID(), &raft.Subscribe{Subscriber: subscriber.pid})
			for _, n := range []int{5, -1} {
				request, err := messages.Propose(n)
				if err != nil {
					t.Fatal(err)
				}
				system.Root.RequestWithCustomSender(v.PID(), request, proposer.pid)
			}
			if got, err := messages.Result(nextOf[*raft.Proposed](t, proposer.got)); got != 5 {
				t.Errorf("got %d, %v, want 5", got, err)
			}
			_, err := messages.Result(nextOf[*raft.Proposed](t, proposer.got))
			if !errors.Is(err, errNegative) {
				t.Errorf("got %v, want %v", err, errNegative)
			}
			nextOf[*raft.SubscriptionStarted](t, subscriber.got)
			if got, err := messages.Command(nextOf[*raft.Applied](t, subscriber.got)); got != 5 {
				t.Errorf("got %d, %v, want 5", got, err)
			}
		}
	})
}

func TestAValueEndsWithItsActor(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system, o := newSystem(t), raftactor.Options{Dir: t.TempDir()}
		v := closing(t)(raftactor.Open(system, "sum", o, addUp))
		addAll(t, v, 1)
		system.Root.Poison(v.PID())
		<-v.Done()
		if _, err := v.Propose(t.Context(), 1); !errors.Is(err, raft.ErrStopped) {
			t.Errorf("got %v, want ErrStopped", err)
		}
		v = closing(t)(raftactor.Open(newSystem(t), "sum", o, addUp)) // the directory is free
		if got, err := v.Propose(t.Context(), 1); got != 2 {
			t.Errorf("got %d, %v, want 2", got, err)
		}
	})
}

func TestThePIDGetsTheAddressOfALaterPort(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system := newSystem(t)
		v := closing(t)(raftactor.Open(system, "sum", raftactor.Options{}, addUp))
		o := reachable(t)
		closing(t)(raftactor.Open(system, "other", o, addUp))
		pid := v.PID()
		reply, err := system.Root.PoisonFuture(pid).Result()
		if err != nil || pid.Address != o.Address || !reply.(*actor.Terminated).Who.Equal(pid) {
			t.Errorf("got the PID %v, and %v, %v, want the address %s", pid, reply, err, o.Address)
		}
	})
}
