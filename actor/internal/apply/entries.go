package apply

import (
	"fmt"
	"slices"
	"time"

	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A step is the handling of one entry: prepare decides what to do, the state machine applies the
// command unless it is suppressed, and finish replies.
type step struct {
	kind  stepKind
	reply request.Reply
	// command and id are set only for a stepApply. id is zero without a session.
	command machine.Command
	id      session.CommandID
}

type stepKind uint8

const (
	stepDone       stepKind = iota // the reply is complete
	stepApply                      // the command is passed to the state machine
	stepDuplicate                  // the reply repeats an earlier result, or reports its loss
	stepResultLost                 // a durable state machine applied it earlier; the result is gone
)

// apply applies committed entries.
func (a *applier) apply(entries []node.Entry) error {
	if len(entries) > 0 && entries[0].Index != a.applied+1 {
		return fmt.Errorf("raft: applying index %d after %d", entries[0].Index, a.applied)
	}
	a.headStart.give()
	start, applyRun := time.Now(), a.applyEach
	if a.batch.machine != nil {
		applyRun = a.applyBatch
	}
	for rest := entries; len(rest) > 0; {
		count := min(len(rest), int(a.nextStop()-a.applied))
		if err := applyRun(rest[:count]); err != nil {
			return err
		}
		rest = rest[count:]
		a.hashIfDue()
	}
	a.headStart.recordRun(start)
	// The raft actor polls the applied index at each tick. Wake it earlier only if it has to pass
	// more entries to the state machine or to subscribers.
	a.unreportedBytes += node.EntriesBytes(entries)
	if a.unreportedBytes > a.UnappliedBytesMax/8 || a.Hub.Awaited.Load() != 0 {
		a.unreportedBytes = 0
		a.ctx.Send(a.Member, Progressed{})
	}
	if len(entries) > 0 {
		a.sessions.DropOldResults(a.applied, entries[len(entries)-1].Time)
	}
	a.reportEviction()
	a.answerSkipQuestions()
	a.dropOutdatedFailures()
	if !a.isAhead() {
		a.serveQueries()
	}
	return nil
}

func (a *applier) applyEach(entries []node.Entry) (err error) {
	for i := range entries {
		if a.IsHalted.Load() {
			return errStopped
		}
		var s step
		if err = a.prepare(&entries[i], &s); err != nil {
			return err
		}
		if s.kind == stepApply {
			if s.reply.Result, err = a.applyCommand(&s.command); err != nil {
				return err
			}
			a.markDetail(&s.reply)
			a.setResult(&s.id, &s.reply)
		}
		a.finish(&entries[i], &s)
	}
	return nil
}

// applyCommand passes one command to the state machine's Apply.
func (a *applier) applyCommand(c *machine.Command) (result []byte, err error) {
	if err := a.callApply("Apply", c, c, func() (err error) {
		result, err = a.machine.Apply(*c)
		return err
	}); err != nil {
		return nil, a.applyFailed(c, c, err)
	}
	return result, nil
}

// callApply is [CallMachine] for a method that applies the commands from first to last. If the
// method calls runtime.Goexit, callApply cannot return an error. It then fails the member itself,
// so that the error still names the index.
func (a *applier) callApply(method string, first, last *machine.Command, call func() error) error {
	hasReturned := false
	defer func() {
		if !hasReturned {
			a.check(a.applyFailed(first, last, async.ErrGoexit))
		}
	}()
	err := CallMachine(method, call)
	hasReturned = true
	return err
}

// applyFailed returns the error for a state machine that has failed at one of the commands from
// first to last. The error includes the remedy, and the stack of a panic. If there is only one
// command, it also records the failure.
func (a *applier) applyFailed(first, last *machine.Command, err error) error {
	failure := &rafterr.MachineError{Kind: raftpb.Failure_COMMAND, Stack: stackOf(err)}
	indices, index := fmt.Sprintf("one of the indices %d to %d", first.Index, last.Index), "INDEX"
	if first == last {
		indices, index = fmt.Sprintf("index %d", first.Index), fmt.Sprint(first.Index)
		failure.Index = first.Index
		a.recordFailure(hooks.PositionOf(*first))
	}
	failure.Cause = fmt.Errorf("raft: the machine failed to apply %s: %w", indices, err)
	failure.Advice = fmt.Sprintf("\"raftctl log DIR --from %s\" shows the command; remove "+
		"the cause, or, if it fails on all members, restart all members with RAFTACTOR_SKIP=%s "+
		"(Options.Skip), or with its index in Config.Skip", index, a.skipSetting(index))
	if a.hasSucceeded(last.Index) {
		failure.Advice = "this member has applied the command before its restart, so do not skip " +
			"it: run the former program, or a new one that can apply it"
	}
	return failure
}

// prepare updates the sessions and the version, and decides whether the state machine gets the
// entry's command.
func (a *applier) prepare(e *node.Entry, s *step) error {
	s.reply = request.Reply{Index: e.Index, Term: e.Term}
	if e.Kind != node.EntryCommand {
		return a.updateVersion(e)
	}
	if len(a.Skip) == 0 && e.Index > a.storedIndex {
		if data, ok := a.sessions.Next(e.Data, &s.id); ok {
			a.lastCommand, s.kind = e.Index, stepApply
			a.fillCommand(&s.command, e, data)
			return nil
		}
	}
	c, err := session.Decode(e.Data)
	switch {
	case err != nil:
		return err
	case c.Kind == session.KindOpenSession:
		s.reply.Index = node.Index(a.sessions.Open(&c))
		s.reply.SessionBytesMax = a.sessions.BytesMax()
		return nil
	case c.Kind == session.KindSessionCommand:
		if verdict, known := a.sessions.Check(&c.CommandID); verdict != session.Apply {
			a.sessions.Suppressed.Add(e.Index)
			s.kind, s.reply = suppressedReply(c.CommandID, verdict, known)
			return nil
		}
	}
	if slices.Contains(a.Skip, e.Index) {
		return a.skip(e.Index, &c.CommandID, s)
	}
	a.lastCommand = e.Index
	if e.Index <= a.storedIndex {
		a.setResult(&c.CommandID, &request.Reply{Index: e.Index, Term: session.TermLost})
		s.kind = stepResultLost
		return nil
	}
	s.kind, s.id = stepApply, c.CommandID
	a.fillCommand(&s.command, e, c.Data)
	return nil
}

func (a *applier) commandOf(e *node.Entry, data []byte) (c machine.Command) {
	a.fillCommand(&c, e, data)
	return c
}

func (a *applier) fillCommand(c *machine.Command, e *node.Entry, data []byte) {
	c.Index, c.Term, c.Time, c.Data = e.Index, e.Term, time.Unix(0, e.Time).UTC(), data
	c.Version = a.versions.At(e.Index)
}

// updateVersion records the version in a configuration entry.
func (a *applier) updateVersion(e *node.Entry) error {
	if e.Kind != node.EntryConfiguration {
		return nil
	}
	c, err := node.DecodeConfiguration(e.Data)
	if err != nil {
		return fmt.Errorf("raft: applying index %d: %w", e.Index, err)
	}
	if c.Version != a.versions.At(e.Index) {
		a.versions = append(a.versions, subscribe.Version{From: e.Index, Number: c.Version})
		a.versionFrom = a.lastCommand + 1
	}
	return nil
}

// setResult stores the result of a command in its session. It does nothing for a command without a
// session.
func (a *applier) setResult(id *session.CommandID, r *request.Reply) {
	if id.Sequence != 0 {
		a.sessions.SetResult(id, session.Result{
			Index: r.Index, Term: r.Term, Data: r.PlainResult(), Detail: r.Detail(),
		})
	}
}

// finish records that an entry is applied, and replies to its requests.
func (a *applier) finish(e *node.Entry, s *step) {
	if e.Term > a.term { // terms never decrease, so entries of earlier terms cannot follow
		a.term = e.Term
		superseded := reject.New(raftpb.Code_SUPERSEDED, raftpb.Outcome_NOT_APPLIED,
			"another entry was committed in place of the command")
		a.resolve(request.Reply{Rejected: superseded}, func(c *request.Request) bool {
			return c.Term < e.Term
		})
	}
	a.addResult(e.Index, s)
	if a.OnApplied != nil && s.kind == stepApply {
		a.OnApplied(s.command, s.reply.PlainResult())
	}
	a.setApplied(e.Index)
	if len(a.awaited) > 0 {
		a.answer(e, &s.reply)
	}
}
