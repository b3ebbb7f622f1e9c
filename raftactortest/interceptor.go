package raftactortest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/fatetest"
	"example.com/raftactor/internal/platform/persystem"
)

// failingTimeoutMax is the longest timeout of a request that the kit fails. A caller that waits
// longer has chosen to outlast the faults.
const failingTimeoutMax = time.Minute

// An interceptor stands between the program and the library, in one run of a process. It injects
// failures into requests, and counts their outcomes. It implements [fatetest.Chooser] and
// [fatetest.Observer].
type interceptor struct {
	*raftActors
	crashPoint
	process string
	fates   *fateChooser
	tally   *tally
	journal *journal
	// isServing reports whether the program has returned, and its process has not ended.
	isServing func() bool

	// losesReply is true if the test has called LoseReply since the last command.
	losesReply atomic.Bool
	// doubted describes the last request in the current call of Work that took effect although it
	// returned ErrUnknown, so that a repetition can be reported. It may be nil.
	doubted atomic.Pointer[string]
}

// fateTexts describes each injected outcome, as the end of a sentence about a request.
var fateTexts = map[fatetest.Fate]string{
	fatetest.Rejected:    "fails, and has no effect",
	fatetest.RequestLost: "gets ErrUnknown, and has no effect",
	fatetest.ReplyLost:   "gets ErrUnknown after its effect",
	fatetest.Delayed:     "gets ErrUnknown before its effect",
	fatetest.Repeated:    "loses its effects, and runs again",
}

func (i *interceptor) OnRequest(
	ctx context.Context, r fatetest.Request,
) (fatetest.Fate, func(fatetest.Outcome)) {
	caller := persystem.CallerOf(ctx)
	// Inject nothing into the library's own requests. Only the caller that is recorded in the context
	// tells the program's reads from the library's.
	if !i.isServing() || persystem.IsManaged(i.system, r.Group) ||
		r.Class == fatetest.Read && caller == persystem.OtherCaller {
		return fatetest.Untouched, nil
	}
	isWrite := r.Class != fatetest.Read && r.Class != fatetest.Alarm
	fate, to, text := i.fateOf(ctx, r), targetOf(r), describe(r)
	if r.Class == fatetest.Alarm {
		return fate, func(outcome fatetest.Outcome) {
			if fate == fatetest.Delayed && outcome == fatetest.Succeeded {
				i.tally.repeatedAlarms.Add(1)
				i.journal.addRepetition("%s: %s is proposed twice", i.process, text)
			}
		}
	}
	i.tally.requests.Add(1)
	if isWrite {
		i.reach(beforeWrite, text)
		if caller != persystem.Workload {
			i.reach(beforeBackgroundWrite, text)
		}
	}
	if doubted := i.doubted.Load(); doubted != nil && *doubted == text {
		i.journal.addRepetition("%s: %s is sent again after ErrUnknown", i.process, text)
	}
	if fate == fatetest.ReplyLost || fate == fatetest.Delayed {
		i.doubted.Store(&text)
	}
	if fate == fatetest.Delayed { // the program gets its error before the outcome is known
		i.journal.addRequest("%s: %s %s", i.process, text, fateTexts[fate])
	}
	return fate, func(outcome fatetest.Outcome) {
		if !i.isServing() || i.record(text, fate, outcome) != fate {
			i.fates.retry(to, fate)
		}
		if isWrite && outcome == fatetest.Succeeded {
			i.reach(afterWrite, text)
		}
		if r.Class == fatetest.Command && caller == persystem.Workload &&
			outcome == fatetest.Succeeded {
			if delay := i.fates.late.delay(ctx); delay > 0 {
				i.journal.addRequest("%s: %s gets its reply %v late", i.process, text, delay)
				awaitClosed(ctx.Done(), delay)
			}
		}
	}
}

func (i *interceptor) fateOf(ctx context.Context, r fatetest.Request) fatetest.Fate {
	if r.Class != fatetest.Alarm && r.Class != fatetest.Read && i.losesReply.Swap(false) {
		return fatetest.ReplyLost
	}
	deadline, hasDeadline := ctx.Deadline()
	canFail := hasDeadline && time.Until(deadline) <= failingTimeoutMax ||
		!hasDeadline && (r.Class == fatetest.FencedCommand || r.Class == fatetest.Alarm)
	if !canFail || ctx.Err() != nil {
		return fatetest.Untouched
	}
	return i.fates.choose(targetOf(r))
}

// record counts the outcome of a request, and adds it to the journal. It returns the failure that
// the request has actually had, which differs from the injected one if a different fault has
// interfered.
func (i *interceptor) record(
	text string, chosen fatetest.Fate, outcome fatetest.Outcome,
) (actual fatetest.Fate) {
	switch {
	case outcome == fatetest.Succeeded && chosen == fatetest.Untouched:
		return chosen
	case outcome == fatetest.Succeeded:
		actual = chosen
		i.tally.unknownWithEffect.Add(1)
	case outcome == fatetest.Unknown && chosen == fatetest.RequestLost,
		outcome == fatetest.NotApplied && chosen == fatetest.Delayed:
		actual = fatetest.RequestLost
		i.tally.unknownWithoutEffect.Add(1)
	case outcome == fatetest.NotApplied:
		actual = fatetest.Rejected
		i.tally.notApplied.Add(1)
	default:
		i.tally.unknownUndetermined.Add(1)
		i.journal.addRequest("%s: %s gets ErrUnknown, and may have an effect", i.process, text)
		return fatetest.Untouched
	}
	if actual != fatetest.Delayed {
		i.journal.addRequest("%s: %s %s", i.process, text, fateTexts[actual])
	}
	return actual
}

func (i *interceptor) OnTurn(r fatetest.Request, hasFailed bool) fatetest.Fate {
	if !i.isServing() {
		return fatetest.Untouched
	}
	if hasFailed {
		i.tally.discardedTurns.Add(1)
		i.journal.addRequest("%s: %s fails by itself", i.process, describe(r))
		return fatetest.Untouched
	}
	fate := i.fates.choose(targetOf(r))
	switch fate {
	case fatetest.Rejected:
		i.tally.discardedTurns.Add(1)
		i.journal.addRequest("%s: %s is discarded", i.process, describe(r))
	case fatetest.Repeated:
		i.tally.repeatedMessages.Add(1)
		i.journal.addRepetition("%s: %s %s", i.process, describe(r), fateTexts[fate])
	}
	return fate
}

func (i *interceptor) OnActivation(kind, identity string) {
	i.tally.countActivation(grainName{kind, identity}, i.process)
}

func (i *interceptor) OnStreamEnd(group string, err error) {
	if errors.Is(err, raft.ErrCompacted) && !persystem.IsManaged(i.system, group) {
		i.tally.compactedStreams.Add(1)
		i.journal.addRequest("%s: a stream of %q ends with ErrCompacted", i.process, group)
	}
}

// onEvent gets the events of the actor system.
func (i *interceptor) onEvent(event any) {
	switch e := event.(type) {
	case *raft.Failed:
		i.setFailure(e.Group, e.Err)
	case *raft.LeaderChanged:
		leads := e.Leader == e.Member
		if hasLed := i.swapLeads(e.Group, leads); hasLed && !leads && i.isServing() {
			i.tally.lostLeaderships.Add(1)
		}
	case *raft.SnapshotRestored:
		if !i.advance(e.Group, uint64(e.Index)) {
			return
		}
		i.tally.restores.Add(1)
		if !persystem.IsManaged(i.system, e.Group) {
			i.journal.add("%s restores a snapshot of %q while it runs", i.process, e.Group)
		}
	}
}

// describe names a request in the report of a failure.
func describe(r fatetest.Request) string {
	switch r.Class {
	case fatetest.Read:
		return fmt.Sprintf("a read of %q", r.Group)
	case fatetest.Alarm:
		return fmt.Sprintf("the alarm %s of %q", quoteCommand(r.Command), r.Group)
	case fatetest.GrainCall:
		return fmt.Sprintf("the call %s to %s %q", quoteMessage(r.Message), r.Kind, r.Identity)
	case fatetest.CallTurn, fatetest.LetterTurn:
		return fmt.Sprintf("the turn of %s %q for %s", r.Kind, r.Identity, quoteMessage(r.Message))
	}
	return fmt.Sprintf("the command %s to %q", quoteCommand(r.Command), r.Group)
}

func quoteCommand(command []byte) string {
	return quote(strings.TrimSuffix(startOf(command), "\r"))
}

func quoteMessage(m proto.Message) string {
	if packed, ok := m.(*anypb.Any); ok {
		if unpacked, err := packed.UnmarshalNew(); err == nil {
			m = unpacked
		}
	}
	return fmt.Sprintf("%s{%s}", proto.MessageName(m).Name(), startOf(fmt.Append(nil, m)))
}
