package value

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	raft "example.com/raftactor/actor"
)

// A replica is a copy of the state, to which a reader applies the group's commands.
type replica struct {
	stateCopy
	reader *reader
	// groupID is the ID of the group that the state comes from. If it is zero, the client chooses
	// the group from which the commands come.
	groupID uint64
	// confirmed is the index up to which confirm has verified the commands of a newer version.
	confirmed raft.Index
	// isOutdated is true if this program has already failed to reproduce the group's state. confirm
	// then verifies only single commands, because in a series, a later command may hide a difference.
	isOutdated bool
}

// errOutdated ends a replica, which would otherwise show a state that the group never had.
var errOutdated = errors.New("this program is older than the group's: upgrade it")

// shortPause is how long confirm first waits for a further command, before it assumes that the
// stream has delivered all applied commands.
const shortPause = 100 * time.Millisecond

// commands returns the group's commands after the replica's index.
func (r *replica) commands(ctx context.Context) iter.Seq2[raft.Command, error] {
	return r.commandsAfter(ctx, r.Index)
}

func (r *replica) commandsAfter(
	ctx context.Context, index raft.Index,
) iter.Seq2[raft.Command, error] {
	return r.reader.group.Client().Commands(ctx, r.groupID, index+1)
}

// follow applies the commands, and yields each with its change. It returns nil when yield has
// returned false.
func (r *replica) follow(
	ctx context.Context, commands iter.Seq2[raft.Command, error],
	yield func(raft.Command, Change) bool,
) error {
	for c, err := range commands {
		if err != nil {
			return err
		}
		change := Change{Index: c.Index, State: r.state}
		if change.Command, err = r.next(ctx, c); err != nil {
			return err
		}
		change.Result, change.Err = r.reader.apply(r.state, change.Command)
		if !yield(c, change) {
			return nil
		}
	}
	return ctx.Err()
}

// next decodes the next command to apply. It returns errOutdated unless this program can apply the
// command with the same effect as the group.
func (r *replica) next(ctx context.Context, c raft.Command) (any, error) {
	if r.isPartial {
		return nil, fmt.Errorf("%w: the state has unknown fields", errOutdated)
	}
	r.origin = r.origin.After(c.Data)
	command, err := r.reader.decodeStreamed(&c, r.origin, true)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errOutdated, err)
	}
	if c.Version > r.reader.cfg.Version && c.Index > r.confirmed {
		err = r.confirm(ctx, c)
	}
	return command.Keep(), err
}

// confirm verifies that this program applies commands of a newer version correctly. The client may
// have the group's apply function and merely lack Options.Version, or its function may really be
// older. To find out, confirm applies the command first and its successors to a second copy of the
// state, and compares the copy with the group's current state.
func (r *replica) confirm(ctx context.Context, first raft.Command) error {
	cfg, encoding := r.reader.cfg, r.reader.encoding
	if r.confirmed == 0 && !r.isOutdated {
		r.reader.logger().Warn("the group has a higher version, so this client fetches its "+
			"state to check the effect of commands: upgrade the program, or set Options.Version",
			"version", cfg.Version, "group-version", first.Version)
	}
	present, err := r.reader.fetch(ctx, requestState)
	if err != nil {
		return err
	}
	trial, err := r.copied(encoding)
	if err != nil {
		return fmt.Errorf("%w: copying the state: %w", errOutdated, err)
	}
	if err := r.try(&trial, first); err != nil {
		return err
	}
	last := present.Index
	if r.isOutdated || present.isPartial {
		last = first.Index
	}
	// The stream yields only commands, so it may never reach the index last, whose entry need not be a
	// command. Then only silence shows that all commands have arrived. Try a short wait first, and a
	// long one if the states differ.
	for _, pause := range []time.Duration{shortPause, cfg.AskTimeout} {
		if err := r.tryThrough(ctx, &trial, last, pause); err != nil {
			return err
		}
		if !present.isPartial && trial.isRestoredAs(encoding, present.state) {
			r.confirmed = trial.Index
			return nil
		}
		if trial.Index >= last {
			break
		}
	}
	return fmt.Errorf("%w: the group has version %d, Options.Version is %d, and the commands from "+
		"index %d have another effect here", errOutdated, first.Version, cfg.Version,
		first.Index)
}

// tryThrough applies the next commands to a copy, until it reaches the index last, or no command
// arrives for the duration pause.
func (r *replica) tryThrough(
	ctx context.Context, trial *stateCopy, last raft.Index, pause time.Duration,
) error {
	if trial.Index >= last {
		return nil
	}
	flowing, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(pause, cancel)
	defer silence.Stop()
	for c, err := range r.commandsAfter(flowing, trial.Index) {
		switch {
		case flowing.Err() != nil:
			return ctx.Err()
		case err != nil:
			return err
		case c.Index > last:
			trial.Index = last
			return nil
		}
		silence.Stop()
		if err := r.try(trial, c); err != nil || c.Index == last {
			return err
		}
		silence.Reset(pause)
	}
	return nil
}

// try applies a command to a copy. It catches a panic, which an older apply function may raise.
func (r *replica) try(trial *stateCopy, c raft.Command) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w: %w", errOutdated, err)
		}
	}()
	defer recoverAs(&err, "apply")
	command, err := r.reader.decodeCommand(c, r.origin)
	if err == nil {
		_, _ = r.reader.apply(trial.state, command.Pointer)
		trial.Index = c.Index
	}
	return err
}
