package producttest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
)

// storedCommands returns the first commands in the log of a member.
func storedCommands(t *testing.T, system *actor.ActorSystem, v *listValue, count int) (all []string) {
	client := raft.NewClient(system, v.PID())
	defer client.Close()
	for applied, err := range client.Applied(patient(t), 1) {
		must(t, err)
		if all = append(all, string(applied.Data)); len(all) == count {
			break
		}
	}
	return all
}

func TestOnlyACommandThatMayBeTheFirstHasAStamp(t *testing.T) {
	forEachSender(t, nil, func(t *testing.T, g *listGroup, sender int) {
		for n := range 3 {
			propose(t, g.values[sender], numbered{N: n})
			time.Sleep(time.Second) // a follower applies the command
		}
		got := storedCommands(t, g.processes[0].System, g.values[0], 3)
		if want := []string{"{\"N\":0}\r", `{"N":1}`, `{"N":2}`}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestAClientStampsTheFirstCommandOfANewGroupOfTheSameName(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp)) // it keeps the port open
		old, err := raftactor.Open(p.System, "list", p.Options, appendNumber)
		must(t, err)
		client, err := raftactor.Connect(w.System(), "list", p.Address,
			raftactor.Options{Insecure: true}, appendNumber)
		must(t, err)
		defer client.Close(context.Background())
		for range 3 {
			propose(t, client, numbered{})
		}
		must(t, old.Delete(patient(t)))
		fresh, err := raftactor.Open(p.System, "list", p.Options, appendNumber)
		must(t, err)
		defer fresh.Close(context.Background())
		propose(t, client, numbered{})
		if got := storedCommands(t, p.System, fresh, 1)[0]; got != "{\"N\":0}\r" {
			t.Errorf("got %q, want a stamp", got)
		}
	})
}

func TestAuthorizeSeesTheJSONOfACommandWithoutItsStamp(t *testing.T) {
	// A follower forwards the command to the leader, which alone has the rule.
	forEachSender(t, func(all []*simtest.Process) {
		o := &all[0].Options
		connections, err := raftremote.Start(all[0].System, raftremote.Config{
			Listen: o.Address, Insecure: true,
			Authorize: func(_ raftremote.Identity, r raftremote.Request) error {
				if p, ok := r.Message.(*raft.Propose); ok && string(p.Command) != `{"N":1}` {
					return errors.New("only 1 is allowed")
				}
				return nil
			},
		})
		must(t, err)
		o.Remote, o.Address, o.Insecure = connections, "", false
	}, func(t *testing.T, g *listGroup, sender int) {
		defer g.processes[0].Options.Remote.Stop(context.Background())
		_, err := g.values[sender].Propose(patient(t), numbered{N: 2})
		if isRemote := sender != 0; errors.Is(err, raft.ErrDenied) != isRemote {
			t.Errorf("got %v, want ErrDenied only for another process", err)
		}
		propose(t, g.values[sender], numbered{N: 1})
		if got := storedCommands(t, g.processes[0].System, g.values[0], 1)[0]; got[len(got)-1] != '\r' {
			t.Errorf("the log begins with %q, want a stamp", got)
		}
	})
}
