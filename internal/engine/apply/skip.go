package apply

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/node"
)

// Skips lists the indices that a member skips: the indices in its configuration, and the indices
// that were named without a group and whose commands have failed, or may have failed. It is safe
// for concurrent use.
type Skips struct {
	mu      sync.Mutex
	indices []node.Index // guarded by mu
}

// Add adds an index, unless it is there.
func (s *Skips) Add(index node.Index) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.indices, index) {
		s.indices = append(s.indices, index)
	}
}

// All returns the indices. The caller must not change them.
func (s *Skips) All() []node.Index {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.indices
}

// newMachine returns a new state machine in its initial state.
func (a *applier) newMachine() *hooks.Machine {
	m := hooks.MachineOf(a.NewMachine())
	if storage, ok := hooks.As[hooks.ScratchStorage](a.Storage); ok && m.SetScratch != nil {
		m.SetScratch(storage.UseScratch())
	}
	return m
}

// skip records that a command is skipped, so that subscribers do not get it, and its requests are
// rejected.
func (a *applier) skip(index node.Index, id *session.CommandID, s *step) {
	a.Logger.Warn("command skipped", "index", uint64(index))
	a.sessions.Suppressed.Add(index)
	a.setResult(id, &request.Reply{Index: index, Term: session.TermSkipped})
	s.kind, s.reply = stepDone, skippedReply(index)
}

// skipSetting returns the value of Options.Skip that skips index in addition to the current ones.
func (a *applier) skipSetting(index string) string {
	elements := slices.Clone(a.machine.Trial.Setting)
	if elements == nil { // the member was spawned with a raft.Config, not with Options
		for _, skipped := range a.Skip {
			elements = append(elements, fmt.Sprintf("%s:%d", a.Group, skipped))
		}
	}
	return strings.Join(append(elements, a.Group+":"+index), ",")
}

// countBeforeTrial returns the number of entries before the first entry on trial. An entry is on
// trial if the operator has named its index without a group: its command is skipped only if the
// state machine fails at it.
func (a *applier) countBeforeTrial(entries []node.Entry) int {
	count := len(entries)
	for _, index := range a.machine.Trial.Indices {
		if index >= entries[0].Index {
			count = int(min(node.Index(count), index-entries[0].Index))
		}
	}
	return count
}

// applyOnTrial applies an entry, and skips its command if the state machine fails at it.
func (a *applier) applyOnTrial(e *node.Entry) error {
	hasFailed := a.hasFailedAt(e) && !slices.Contains(a.Skip, e.Index)
	if hasFailed {
		a.Skip = append(slices.Clip(a.Skip), e.Index)
	}
	var s step
	if err := a.prepare(e, &s); err != nil {
		return err
	}
	if hasFailed {
		a.reportFailedTrial(e.Index)
	}
	switch s.kind {
	case stepApply:
		if err := a.try(&s); err != nil {
			return err
		}
	case stepResultLost: // unknown whether a durable state machine applied it
		a.Skips.Add(e.Index)
	}
	a.finish(e, &s)
	return nil
}

// try applies a command that is to be skipped only if it fails. After a failure, it undoes the
// command's effects, and skips it.
func (a *applier) try(s *step) (failure error) {
	index := s.command.Index
	setting := a.skipSetting(fmt.Sprint(index))
	a.Logger.Warn("trying a command that an index without a group in Skip names; if it hangs or "+
		"ends the process, name the group", "index", uint64(index), "setting", setting)
	undo := a.prepareUndo(index)
	if s.reply.Result, failure = a.applyAlone(&s.command); failure == nil {
		a.Logger.Warn("applied a command that an index without a group in Skip names, because it "+
			"has not failed; if the release 0.3 has skipped it in this group, restart with "+
			"this setting before the next snapshot", "index", uint64(index), "setting", setting)
		a.markDetail(&s.reply)
		a.setResult(&s.id, &s.reply)
		return nil
	}
	if err := undo(); err != nil {
		return fmt.Errorf("raft: the index %d in Skip needs the name of its group, because the "+
			"command cannot be undone: %w; %w", index, err, failure)
	}
	a.skip(index, &s.id, s)
	a.reportFailedTrial(index)
	return nil
}

// reportFailedTrial makes the member list a skipped command in its status, compare the skip with
// its peers, and record it in a snapshot.
func (a *applier) reportFailedTrial(index node.Index) {
	a.Skips.Add(index)
	a.compare(&Compare{Subject: node.SubjectSkipped, Index: index})
	a.ctx.Send(a.Member, &TrialFailed{Index: index})
}

// applyAlone applies one command, with ApplyBatch if the state machine has that method, and
// otherwise with Apply.
func (a *applier) applyAlone(c *machine.Command) ([]byte, error) {
	if a.batch.machine == nil {
		return a.applyCommand(c)
	}
	results, err := a.applyCommands([]machine.Command{*c})
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

// prepareUndo returns a function that restores the current state if the command at index fails,
// even if it fails halfway and with a lock held.
func (a *applier) prepareUndo(index node.Index) (undo func() error) {
	if a.isDurable() {
		// After a failure, the state machine's memory may reflect half of the command, and a new instance
		// would share its files.
		return func() error { return errDurable }
	}
	var state bytes.Buffer
	if failure := a.copyState(&state); failure != nil {
		return func() error {
			before := &RestoreSnapshot{Meta: node.SnapshotMeta{Index: index - 1}, First: 1}
			if err := a.rebuild(before); err != nil {
				return fmt.Errorf("%w; the log cannot replace a snapshot: %w", failure, err)
			}
			return nil
		}
	}
	return func() error {
		if err := a.replaceMachine(); err != nil {
			return err
		}
		return CallMachine("Restore", func() error {
			return a.machine.Restore(bytes.NewReader(state.Bytes()))
		})
	}
}

func (a *applier) copyState(to *bytes.Buffer) error {
	return CallMachine("Snapshot", func() error {
		view, err := a.machine.Snapshot()
		if err != nil {
			return err
		}
		defer view.Release()
		_, err = view.WriteTo(to)
		return err
	})
}

// recallTrials runs after a restore. The snapshot may cover indices that are to be skipped only on
// failure (Trial.Indices). recallTrials adds them to Skips if their commands were skipped, or may
// have been.
func (a *applier) recallTrials(snapshot node.Index) {
	for _, index := range a.machine.Trial.Indices {
		known := &a.sessions.Suppressed
		if index <= snapshot && (index < known.From || known.Contains(index)) {
			a.Skips.Add(index)
			a.compare(&Compare{Subject: node.SubjectSkipped, Index: index})
		}
	}
}
