package apply

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// restore restores a snapshot. It skips the snapshot if a newer one has replaced it: the work item
// for the newer one follows, and the file of the older one may be gone.
func (a *applier) restore(ctx actor.Context, m *RestoreSnapshot) error {
	a.trials.abandon()
	meta := m.Meta
	state, err := a.Storage.OpenSnapshot(meta)
	if err == nil {
		defer state.Close()
		state, err = compress.Plain(state)
	}
	if a.isSkipping = node.Index(a.RestoreIndex.Load()) > meta.Index; a.isSkipping {
		return nil
	}
	if err != nil {
		return fmt.Errorf("raft: opening the snapshot at %d: %w", meta.Index, err)
	}
	sessions, own, err := session.ReadHeader(countedReads{state, &a.Stats.RestoreReads},
		state.Size())
	if err != nil {
		return fmt.Errorf("raft: restoring the snapshot at %d: %w", meta.Index, err)
	}
	a.sessions, sessions.DropsData = sessions, a.sessions.DropsData
	restored := &Restored{Index: meta.Index, Bytes: state.Size(), IsKept: a.hasStateOf(m)}
	last := hooks.Position{Index: meta.Index, Term: meta.Term, Time: meta.Time}
	if from := sessions.Suppressed.IdleFrom; from != 0 && from <= meta.Index {
		a.gap, last.Index = subscribe.Gap{Lo: from, Hi: meta.Index + 1}, from-1
	}
	if reader := a.machine.History; reader != nil {
		if meta.Index == a.jump.To {
			reader.SetBridge(a.jump)
		}
		reader.BeforeRestore(last)
	}
	if !restored.IsKept {
		restored.Err = CallMachine("Restore", func() error { return a.machine.Restore(own) })
	}
	if errors.Is(restored.Err, hooks.ErrOtherProgram) {
		return restoreFailed(meta.Index, restored.Err, "")
	}
	if restored.Err != nil {
		if err := a.rebuild(m); err != nil {
			cause := fmt.Errorf("%w; the log cannot replace it: %w", restored.Err, err)
			return restoreFailed(meta.Index, cause, stackOf(restored.Err))
		}
	}
	a.versions, a.lastCommand = subscribe.Versions{{Number: meta.Configuration.Version}}, meta.Index
	covered := reject.New(raftpb.Code_OUTCOME_COMPACTED, raftpb.Outcome_UNKNOWN,
		"a snapshot from the leader covers the command's index, so its outcome is unknown")
	a.resolve(request.Reply{Rejected: covered}, func(c *request.Request) bool {
		return c.Index <= meta.Index
	})
	a.resumeResults(meta.Index)
	a.setApplied(meta.Index)
	a.Stats.IsRestoring.Store(false)
	ctx.Send(a.Member, restored)
	a.answerSkipQuestions()
	a.hashIfWanted()
	if !a.isAhead() {
		a.serveQueries()
	}
	return nil
}

// hasStateOf reports whether a durable state machine has already applied all commands that a
// snapshot covers. Comparing indices is not enough, because the last entries before a snapshot need
// not be commands.
//
// Any state machine has the state of the snapshot that it has just written for a jump. One with a
// history restores it all the same, because that puts the gap into the history.
func (a *applier) hasStateOf(m *RestoreSnapshot) bool {
	if m.Meta.Index == a.jump.To {
		return a.machine.History == nil
	}
	errMissing := errors.New("the machine lacks a command")
	return a.storedIndex > 0 &&
		a.replay(m, a.storedIndex+1, func(*machine.Command) error { return errMissing }) == nil
}

// rebuild builds the state of a snapshot in a new state machine, if the log still has all entries.
func (a *applier) rebuild(m *RestoreSnapshot) error {
	if m.First > 1 {
		return fmt.Errorf("it starts at index %d", m.First)
	}
	if err := a.replaceMachine(); err != nil {
		return err
	}
	a.versions = nil
	return a.replay(m, 1, func(c *machine.Command) error {
		_, err := a.applyCommand(c)
		return err
	})
}

var errDurable = errors.New("the machine is durable")

// replaceMachine replaces a failed state machine by a new one in the initial state. The failed one
// cannot be reused, because it may have stopped halfway, with a lock held.
func (a *applier) replaceMachine() error {
	if a.isDurable() {
		return errDurable
	}
	fresh := a.newMachine()
	if reflect.ValueOf(fresh.Machine).Comparable() && fresh.Machine == a.machine.Machine {
		return errors.New("newMachine has returned the same machine again")
	}
	return a.setMachine(fresh)
}

func (a *applier) isDurable() bool { return a.machine.Durable != nil }

// replay calls visit for each command in the log from index next up to the snapshot's index. It
// omits the commands that the snapshot lists as never applied, such as duplicates.
func (a *applier) replay(
	m *RestoreSnapshot, next node.Index, visit func(*machine.Command) error,
) error {
	for next <= m.Meta.Index {
		entries, err := a.readCovered(m, next)
		if err != nil {
			return err
		}
		for i := range entries {
			if err := a.replayEntry(&entries[i], visit); err != nil {
				return err
			}
		}
		next += node.Index(len(entries))
	}
	return nil
}

func (a *applier) replayEntry(e *node.Entry, visit func(*machine.Command) error) error {
	if e.Kind != node.EntryCommand || a.sessions.Suppressed.Contains(e.Index) {
		return a.updateVersion(e)
	}
	c, err := session.Decode(e.Data)
	if err != nil || c.Kind == session.KindOpenSession {
		return err
	}
	command := a.commandOf(e, c.Data)
	return visit(&command)
}

// readCovered returns at least one of the entries that a snapshot covers, from an index on.
func (a *applier) readCovered(m *RestoreSnapshot, from node.Index) ([]node.Entry, error) {
	if first := max(m.First, a.sessions.Suppressed.From); from < first {
		return nil, fmt.Errorf("it is complete only from index %d", first)
	}
	if k := from - m.First; k < node.Index(len(m.InMemory)) {
		return m.InMemory[k:], nil
	}
	entries, err := a.Storage.ReadEntries(from, m.Meta.Index+1, subscribe.ReplayBytesMax)
	if err == nil && len(entries) == 0 {
		err = fmt.Errorf("index %d was compacted", from)
	}
	return entries, err
}

// countedReads counts the reads from a snapshot.
type countedReads struct {
	io.ReaderAt
	count *atomic.Uint64
}

func (r countedReads) ReadAt(p []byte, offset int64) (int, error) {
	r.count.Add(1)
	return r.ReaderAt.ReadAt(p, offset)
}

// restoreFailed returns the error for a state machine that cannot use the snapshot at an index.
func restoreFailed(index node.Index, err error, stack string) error {
	cause := fmt.Errorf("raft: the machine failed to restore the snapshot at %d: %w", index, err)
	return &rafterr.MachineError{Kind: raftpb.Failure_MACHINE, Cause: cause, Stack: stack}
}
