package mailbox

import (
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// A Scheduler runs mailboxes under a test's control, without goroutines: one turn at a time, on the
// goroutine that calls Step or Run. Otherwise its mailboxes behave like those of [New]. If all
// actors of a system have mailboxes of one scheduler, and nothing else is random (clock,
// goroutines, map order), then equal choices give equal runs.
//
// Actors may spawn, stop, watch and fail within a turn. They must not wait, not even for a future,
// since the actor that completes it cannot run. A test waits for futures after Run, and creates
// them with a negative timeout, which Proto.Actor treats as none.
//
// The zero Scheduler is ready for use. Any goroutine may post messages, but only one at a time may
// call Step or Run.
type Scheduler struct {
	// Trace, if set, is called before each turn with the actor and its message: a system message, a
	// user message, or a *Batch. Set it before the first turn.
	Trace func(self *actor.PID, message any)

	mu    sync.Mutex
	ready []*Mailbox // guarded by mu; the mailboxes with work, in the order in which they got it
}

// New returns a producer of mailboxes with lanes, as [New] does. It panics if the options are
// invalid.
func (s *Scheduler) New(options Options) actor.MailboxProducer {
	options = options.withDefaults()
	return func() actor.Mailbox { return newMailbox(options, s.add) }
}

// NewSingleLane returns a producer of mailboxes without lanes, batches or limits. Their actors
// receive one message at a time, as with Proto.Actor's own mailbox.
func (s *Scheduler) NewSingleLane() actor.MailboxProducer {
	return func() actor.Mailbox {
		m := newMailbox(Options{}.withDefaults(), s.add)
		m.singleLane = true
		return m
	}
}

// Runnable returns the actors that have work, in the order in which they received it.
func (s *Scheduler) Runnable() []*actor.PID {
	s.mu.Lock()
	defer s.mu.Unlock()
	pids := make([]*actor.PID, len(s.ready))
	for i, m := range s.ready {
		pids[i] = m.ownerPID()
	}
	return pids
}

// Len returns the number of actors that have work.
func (s *Scheduler) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.ready)
}

// Step runs one turn of the i-th runnable actor. If the actor has more work, it moves to the end of
// the runnable actors.
func (s *Scheduler) Step(i int) {
	s.mu.Lock()
	m := s.ready[i]
	s.ready = slices.Delete(s.ready, i, i+1)
	s.mu.Unlock()

	t := m.next()
	if t.kind == noTurn {
		return
	}
	if s.Trace != nil {
		s.Trace(m.ownerPID(), t.message)
	}
	m.deliver(t)
	m.runIfReady()
}

// Run runs turns, always of the first runnable actor, until there is none or turnsMax are done. It
// returns the number of turns.
func (s *Scheduler) Run(turnsMax int) (turns int) {
	for turns < turnsMax && s.Len() > 0 {
		s.Step(0)
		turns++
	}
	return turns
}

func (s *Scheduler) add(m *Mailbox, _ bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ready = append(s.ready, m)
}
