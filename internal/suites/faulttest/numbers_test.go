//go:build unix

package faulttest

import (
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proctest"
)

// numbers is the state of a group whose commands should be 1, 2, 3 and so on.
type numbers struct {
	Count int
	// Fault describes the first command that was not the next number.
	Fault string
}

type numbersValue = raftactor.Value[numbers, int, int]

// addNumber accepts every number, so that it cannot repair a wrong order. It returns the count.
func addNumber(s *numbers, n int) (int, error) {
	s.Count++
	if n != s.Count && s.Fault == "" {
		s.Fault = fmt.Sprintf("command %d is at position %d", n, s.Count)
	}
	return s.Count, nil
}

// A numbersMember has the calls that a child serves. Each answers with a text.
type numbersMember struct {
	system *actor.ActorSystem
	value  *numbersValue
}

// runNumbersMember runs a member until its standard input ends.
func runNumbersMember(o raftactor.Options) error {
	system := actor.NewActorSystem()
	v, err := raftactor.Open(system, "numbers", o, addNumber)
	if err != nil {
		return err
	}
	return proctest.Serve(numbersMember{system, v})
}

func (m numbersMember) Drain(_ struct{}, outcome *string) error {
	*outcome = fmt.Sprint(raftactor.Drain(context.Background(), m.system))
	raftactor.Resume(m.system)
	return nil
}

func (m numbersMember) Transfer(id uint64, outcome *string) error {
	*outcome = fmt.Sprint(m.value.TransferLeadership(context.Background(), id))
	return nil
}

func (m numbersMember) State(_ struct{}, state *string) error {
	return m.value.Read(context.Background(), func(s *numbers) { *state = fmt.Sprint(*s) })
}

// unansweredMax limits the commands of a numberer that have no result yet.
const unansweredMax = 1024

// A numberer is an actor like the one in "A value in actors" of docs/start/actors.md. It proposes
// numbers, and checks that their results and its subscription have each one once, in order.
type numberer struct {
	value *numbersValue
	// marks gets each number of results that is a multiple of markInterval, and complete the number
	// of commands whenever results and subscription have all that the actor may propose.
	marks, complete chan int
	markInterval    int
	// failure gets the first broken promise.
	failure chan error

	allowed, asked, answered, applied int
}

// allowUpTo lets a numberer propose the numbers up to this one.
type allowUpTo int

func (n *numberer) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		n.value.AskRead(ctx, func(_ *numbers, err error) {
			n.expect(err == nil, "reading: %v", err)
			n.value.Subscribe(ctx)
			n.complete <- 0
		})
	case allowUpTo:
		n.allowed = int(m)
		n.askMore(ctx)
	case *raftactor.Applied[int, int]:
		n.applied++
		n.expect(m.Command == n.applied && m.Result == n.applied,
			"message %d of the subscription is %+v", n.applied, m)
		n.reportIfComplete()
	case *raftactor.SubscriptionEnded:
		n.expect(false, "the subscription has ended after %d commands: %v", n.applied, m.Err)
	}
}

func (n *numberer) askMore(ctx actor.Context) {
	for n.asked < min(n.allowed, n.answered+unansweredMax) {
		n.asked++
		number := n.asked
		n.value.Ask(ctx, number, func(count int, err error) {
			n.answered++
			n.expect(err == nil && count == number && n.answered == number,
				"callback %d is that of command %d, with %d, %v", n.answered, number, count, err)
			if n.answered%n.markInterval == 0 {
				n.marks <- n.answered
			}
			n.reportIfComplete()
			n.askMore(ctx)
		})
	}
}

func (n *numberer) reportIfComplete() {
	if n.answered == n.allowed && n.applied == n.allowed {
		n.complete <- n.allowed
	}
}

func (n *numberer) expect(holds bool, format string, args ...any) {
	if !holds && len(n.failure) == 0 {
		n.failure <- fmt.Errorf(format, args...)
	}
}
