package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	tea "github.com/charmbracelet/bubbletea"

	"example.com/raftactor"
	"example.com/raftactor/raftactortest"
)

type fleet = raftactortest.Fleet[*user]

// A user takes the place of the screen, in a process of the test kit.
type user struct {
	tell     func(message)
	outcomes chan outcome
	// ended is closed when the process ends. A line waits until then, however long that takes.
	ended <-chan struct{}

	mu    sync.Mutex
	lines []line // guarded by mu
}

func startUser(ctx context.Context, system *actor.ActorSystem, o raftactor.Options) (*user, error) {
	c, err := open(system, o)
	if err != nil {
		return nil, err
	}
	u := &user{outcomes: make(chan outcome, 1), ended: ctx.Done()}
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
		return &participant{chat: c, show: u.show}
	}))
	u.tell = func(m message) { system.Root.Send(pid, m) }
	return u, nil
}

func (u *user) show(event tea.Msg) {
	switch e := event.(type) {
	case outcome:
		u.outcomes <- e
	case []line:
		u.mu.Lock()
		defer u.mu.Unlock()
		u.lines = append(u.lines, e...)
	}
}

func (u *user) seen() []line {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Clone(u.lines)
}

func TestALineWaitsForAMajority(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 3, startUser, func(t *testing.T, f *fleet) {
		ann := f.Process(1).App()
		f.Process(1).Cut()
		ann.tell(message{"Ann", "hello"})
		f.Advance(time.Hour)
		if len(ann.outcomes) > 0 {
			t.Fatalf("got %+v without a majority", <-ann.outcomes)
		}
		f.Process(1).Heal()
		if got := <-ann.outcomes; got.number != 1 || got.err != nil {
			t.Errorf("got %+v, want line 1", got)
		}
	})
}

func TestAllUsersSeeTheSameLinesUnderFaults(t *testing.T) {
	t.Parallel()
	raftactortest.Explore(t, 3, func(t *testing.T) raftactortest.Scenario[*user] {
		var count atomic.Int64
		var acknowledged sync.Map // the text of each number
		work := func(_ context.Context, u *user, _ *rand.Rand) error {
			text := fmt.Sprint("text ", count.Add(1))
			time.Sleep(100 * time.Millisecond) // all lines fit into the room
			u.tell(message{"Ann", text})
			select {
			case o := <-u.outcomes:
				if o.err == nil {
					acknowledged.Store(o.number, text)
				}
				return o.err
			case <-u.ended:
				return context.Canceled
			}
		}
		check := func(f *fleet) {
			lines, texts := f.Process(1).App().seen(), map[string]bool{}
			for k, l := range lines {
				want, isAcknowledged := acknowledged.LoadAndDelete(l.Number)
				isInOrder := l.Number == lines[0].Number+k
				if !isInOrder || texts[l.Text] || isAcknowledged && want != l.Text {
					t.Fatalf("line %d of the screen is %v, and %v was acknowledged", k+1, l, want)
				}
				texts[l.Text] = true
			}
			for number := range acknowledged.Range {
				t.Errorf("line %d was acknowledged, and is not shown", number)
			}
			for _, p := range f.Processes() {
				if got := p.App().seen(); !slices.Equal(got, lines) {
					t.Errorf("%v shows %v, want %v", p, got, lines)
				}
			}
		}
		return raftactortest.Scenario[*user]{Program: startUser, Work: work, Check: check}
	})
}
