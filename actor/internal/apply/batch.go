package apply

import (
	"fmt"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// A batch collects the entries for a [machine.BatchMachine]. Its memory is reused.
type batch struct {
	machine machine.BatchMachine // or nil
	entries []node.Entry
	// isScheduled reports that an applyCollected is in the applier's mailbox.
	isScheduled bool

	steps    []step
	commands []machine.Command
}

// applyCollected is a message that the applier sends to itself when it begins a batch, so it
// arrives after all work that was already in the mailbox. A state machine that waits for its disk
// thus gets everything that was committed meanwhile in one batch.
type applyCollected struct{}

func (applyCollected) IgnoreDeadLetterLogging() {}

func (a *applier) collect(entries []node.Entry) {
	a.batch.entries = append(a.batch.entries, entries...)
	if !a.batch.isScheduled {
		a.batch.isScheduled = true
		a.ctx.Send(a.ctx.Self(), applyCollected{})
	}
}

func (a *applier) applyCollected() error {
	entries := a.batch.entries
	if len(entries) == 0 {
		return nil
	}
	a.batch.entries = entries[:0]
	defer clear(entries)
	return a.apply(entries)
}

// applyBatch applies the commands in entries with one call of the state machine.
func (a *applier) applyBatch(entries []node.Entry) error {
	if a.IsHalted.Load() {
		return errStopped
	}
	steps := append(a.batch.steps[:0], make([]step, len(entries))...)
	commands := a.batch.commands[:0]
	for i := range entries {
		s := &steps[i]
		if err := a.prepare(&entries[i], s); err != nil {
			return err
		}
		if s.kind == stepApply {
			commands = append(commands, s.command)
			a.setResult(&s.id, &s.reply) // a retry later in this batch must be seen as a duplicate
		}
	}
	results, err := a.applyCommands(commands)
	if err != nil {
		return err
	}
	for i := range steps {
		switch s, first := &steps[i], entries[0].Index; {
		case s.kind == stepApply:
			s.reply.Result, results = results[0], results[1:]
			a.sessions.SetData(&s.id, s.reply.Result)
		case s.kind == stepDuplicate && s.reply.Index >= first:
			s.reply = steps[s.reply.Index-first].reply
		}
		a.finish(&entries[i], &steps[i])
	}
	clear(steps)
	clear(commands)
	a.batch.steps, a.batch.commands = steps, commands
	return nil
}

// applyCommands returns the result of each command. If a batch fails without an effect, it applies
// one command after the other, so that the error names the index.
func (a *applier) applyCommands(commands []machine.Command) (results [][]byte, err error) {
	if len(commands) == 0 {
		return nil, nil
	}
	first, last := &commands[0], &commands[len(commands)-1]
	err = a.callApply("ApplyBatch", first, last, func() (err error) {
		results, err = a.batch.machine.ApplyBatch(commands)
		return err
	})
	if err == nil && len(results) != len(commands) {
		return nil, fmt.Errorf("raft: ApplyBatch returned %d results for %d commands",
			len(results), len(commands))
	}
	if err == nil {
		return results, nil
	}
	durable := a.machine.Durable
	if first == last || durable == nil || durable.AppliedIndex() >= first.Index {
		return nil, a.applyFailed(first, last, err)
	}
	a.Logger.Warn("batch failed; applying its commands one by one",
		"first-index", uint64(first.Index), "last-index", uint64(last.Index), "error", err)
	results = make([][]byte, len(commands))
	for i := range commands {
		if results[i], err = a.applyCommand(&commands[i]); err != nil {
			return nil, err
		}
	}
	return results, nil
}
