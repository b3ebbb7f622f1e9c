package loadtest

import (
	"context"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A call is a way to send a command.
type call string

const (
	ask                call = "ask"
	askWithoutCallback call = "ask-nil"
	// askBothWays omits the callback of each third command.
	askBothWays call = "ask-both"
	// askAndStop spawns an actor for each command, and stops it after handlerTimeout.
	askAndStop call = "ask-stop"
	submit     call = "submit"
	propose    call = "propose"
	message    call = "message"
)

const defaultTimeout, handlerTimeout = 5 * sec, 3 * sec

func (c call) isPaced() bool { return c != propose && c != message }

func (c call) omitsCallbacks() bool { return c == askWithoutCallback || c == askBothWays }

func (c call) isOrdered() bool { return c.isPaced() && c != askAndStop }

// of returns the call for one command. A probe needs its outcome.
func (c call) of(number int, isProbe bool) call {
	switch {
	case !c.omitsCallbacks():
		return c
	case isProbe, c == askBothWays && number%3 != 2:
		return ask
	}
	return askWithoutCallback
}

// send returns at once. ctx has the deadline for the calls that take one.
func (s *site) send(ctx context.Context, how call, c command, done func(error)) {
	root := s.System.Root
	askFrom := func(pid *actor.PID, callback func(int, error)) {
		root.Send(pid, func(ctx actor.Context) { s.value.Ask(ctx, c, callback) })
	}
	switch how {
	case ask:
		askFrom(s.asker, func(_ int, err error) { done(err) })
	case askWithoutCallback:
		askFrom(s.asker, nil)
		done(errNoCallback)
	case askAndStop:
		pid, once := root.Spawn(askerProps), new(sync.Once)
		finish := func(_ int, err error) { once.Do(func() { root.Stop(pid); done(err) }) }
		askFrom(pid, finish)
		time.AfterFunc(handlerTimeout, func() { finish(0, raft.ErrUnknown) })
	case submit:
		root.Send(s.asker, func(actor.Context) { // the mailbox keeps the order while Submit blocks
			proposal := s.value.Submit(ctx, c)
			go func() {
				_, err := proposal.Result()
				done(err)
			}()
		})
	case propose:
		go func() {
			_, err := s.value.Propose(ctx, c)
			done(err)
		}()
	case message:
		go func() { done(s.request(c)) }()
	}
}

// request sends a plain message, and waits for its reply.
func (s *site) request(c command) error {
	proposal, err := raftactor.Messages[command, int]{}.Propose(c)
	if err != nil {
		return err
	}
	reply, err := s.System.Root.RequestFuture(s.value.PID(), proposal, time.Minute).Result()
	if rejected, ok := reply.(*raft.Rejected); ok {
		return rejected.Err()
	}
	return err
}
