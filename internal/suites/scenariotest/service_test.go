package scenariotest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A service is an actor that answers each request in the callback of a command.
type service struct {
	replica *replica
	pid     *actor.PID
	// unanswered counts the requests without a reply, and succeeded those whose command is applied.
	unanswered, succeeded atomic.Int64
}

// startService returns a service with so many requests in its mailbox.
func (r *replica) startService(requestCount int) *service {
	s, root, start := &service{replica: r}, r.run.system.Root, time.Now()
	s.unanswered.Store(int64(requestCount))
	s.pid = root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		value, isRequest := ctx.Message().(int)
		if !isRequest {
			return
		}
		r.Ask(ctx, command{Value: value}, func(_ receipt, err error) {
			if s.unanswered.Add(-1); err == nil {
				s.succeeded.Add(1)
			} else if !r.isExpected(context.Background(), err, time.Since(start)) {
				r.program.scenario.report("calm: Ask of %v has the error %v", r, err)
			}
		})
	}))
	for _, value := range r.group.recordBlindly("Ask of a service", requestCount) {
		root.Send(s.pid, value)
	}
	return s
}

// stop stops the service, which has no children. It must answer all requests.
func (s *service) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), recoveryTime)
	defer cancel()
	if err := raftactor.Poison(ctx, s.replica.run.system, s.pid); err != nil {
		return err
	}
	if count := s.unanswered.Load(); count > 0 {
		return fmt.Errorf("calm: the service at %v has not answered %d requests", s.replica, count)
	}
	return nil
}

// playPlainMessages has an actor subscribe and propose with the messages of package raft. It gets
// the results and the commands that follow its subscription, and no older ones.
func (s *scenario) playPlainMessages() {
	r := pick(s, s.members).replicaOf(s.groups[0])
	s.logf("plain messages to %v", r)
	values, root := r.group.recordBlindly("a plain Propose", 50), r.run.system.Root
	var messages raftactor.Messages[command, receipt]
	var results, applied atomic.Int64
	defer root.Poison(root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Request(r.PID(), &raft.Subscribe{})
			for _, value := range values {
				request, _ := messages.Propose(command{Value: value})
				ctx.Request(r.PID(), request)
			}
		case *raft.Proposed:
			results.Add(1)
		case *raft.Applied:
			c, err := messages.Command(m)
			if c.Value == 0 && err == nil { // an alarm
				return
			}
			if k := int(applied.Add(1)) - 1; err != nil || k < len(values) && c.Value != values[k] {
				s.report("calm: a plain subscriber gets %+v and %v as its command %d", c, err, k)
			}
		case *raft.Rejected, *raft.SubscriptionEnded:
			s.report("calm: a plain sender gets %v", m)
		}
	})))
	s.require(func(context.Context) error {
		if want := int64(len(values)); results.Load() < want || applied.Load() < want {
			return fmt.Errorf("calm: a plain sender has %d results and %d commands, want %d",
				results.Load(), applied.Load(), want)
		}
		return nil
	})
}

// plainCommandCount plain commands leave each sender, plainPause apart, so that they outlast a
// handover.
const plainCommandCount, plainPause = 40, 500 * time.Microsecond

// startPlainSenders has an actor at each other member send plain commands while a program stops.
// No sender repeats a command, so each needs its result at once. wait waits for those.
func (s *scenario) startPlainSenders(stopping *program) (wait func()) {
	undo := s.slowDown(100 * time.Microsecond)
	var senders sync.WaitGroup
	for _, r := range replicasOf(s.groups[0], s.members) {
		if r.program != stopping {
			senders.Go(r.sendPlainCommands)
		}
	}
	time.Sleep(s.between(plainPause, plainCommandCount*plainPause/2))
	return func() {
		senders.Wait()
		undo()
	}
}

func (r *replica) sendPlainCommands() {
	s, root := r.program.scenario, r.run.system.Root
	var unanswered sync.WaitGroup
	sender := root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *raft.Proposed:
			unanswered.Done()
		case *raft.Rejected:
			s.report("calm: a plain sender at %v gets %v", r, m)
			unanswered.Done()
		}
	}))
	defer root.Stop(sender)
	for _, value := range r.group.recordBlindly("a plain Propose", plainCommandCount) {
		request, _ := raftactor.Messages[command, receipt]{}.Propose(command{Value: value})
		unanswered.Add(1)
		root.RequestWithCustomSender(r.PID(), request, sender)
		time.Sleep(plainPause)
	}
	unanswered.Wait()
}
