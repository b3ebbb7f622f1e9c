package raftactor

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"runtime/debug"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/value"
	"example.com/raftactor/persist"
)

// An Import is existing data from which a new group is bootstrapped. Create it with [NewImport],
// and set it as Options.Import.
type Import struct {
	// load is the function of NewImport. Its argument must be assignable to the type target.
	load   func(into any) (raft.Index, error)
	target reflect.Type
}

// NewImport returns an import of the data that load reads, for example from another system.
//
// For [Open], T is *S, and load fills an empty state. For [OpenMachine], T is the type of the state
// machine, and load fills a new one. A durable state machine may still contain data from an
// interrupted import, which load must replace.
//
// load returns the highest revision number in the data, at most 2^52, or 0 if the data has no
// revisions. The group's log indices start above that number, so a program that uses them as
// revisions never sees a revision decrease.
//
// Set the import on all founders. Only the first founder, the one with the lowest ID, calls load.
// It does so within Open, and only if no founder has the group yet. It stores the state as the
// group's first snapshot, tests that the snapshot restores, and sends it to the other members. A
// member that has data ignores the import.
//
// An import works with Options.Dir, with a Store of package persist, and in memory. A group of
// [OpenLocal] needs it at every start.
//
// To add the new group to a running service in a rolling deployment, restart the first founder
// last. Processes that serve other groups stay ready while the new group waits for its import. The
// status of the other founders has the field awaited_import.running meanwhile.
//
// # Failures
//
// An import is atomic. If load fails or the process crashes, the directory contains all of the data
// or none. If it contains none, the next Open calls load again, so keep the old data until the
// group runs.
//
//   - The first founder's Open waits up to a minute for all founders to run with the option. It
//     then fails with the names of the missing ones. The other founders do not wait in Open.
//   - If a founder lacks the option, set it, and restart that founder with the same directory.
//   - If the first founder has a higher Options.Version than the others, the data gets that
//     version. The import waits until a quorum of the founders runs that version, and the remaining
//     older founders fail.
//   - A founder whose directory was repaired prevents the import. Its problem FOUNDING names the
//     remedy.
//   - If the group was bootstrapped without the import, Open returns an error. If that group
//     already has a snapshot, Open only logs that the import is unused. To import, empty the
//     directories of all members.
//
// # Importing twice
//
// An import can run a second time, and bring back the old data. A first founder that has lost its
// disk looks for the group at the other founders and at Options.Join, and imports again if all
// other founders answer that they have no data. So remove the option if there is only one founder,
// or before you remove the other founders. Open rejects the option for a single founder with Join.
//
// If members have moved, add their addresses to Join. If the first founder loses its disk before
// any other founder has received the data, restart the others, too.
//
// A group also imports again if you open it after its deletion, or if it is in memory and all its
// founders have been down at once.
func NewImport[T any](load func(into T) (raft.Index, error)) *Import {
	i := &Import{target: reflect.TypeFor[T]()}
	if load != nil {
		i.load = func(into any) (raft.Index, error) { return load(into.(T)) }
	}
	return i
}

// checkTarget returns an error unless load accepts into, which is a state or a state machine.
func (i *Import) checkTarget(into any) error {
	if t := reflect.TypeOf(into); t == nil || !t.AssignableTo(i.target) {
		return fmt.Errorf("the function of Import takes a %v, want a %T", i.target, into)
	}
	return nil
}

func (o Options) checkImport() error {
	_, isPersist := hooks.As[*persist.Store](o.Store)
	switch {
	case o.Import == nil:
		return nil
	case o.Import.load == nil:
		return errors.New("the Import has no function: make it with NewImport")
	case o.Store != nil && !isPersist:
		return fmt.Errorf("an Import cannot use a Store of the type %T: set Dir, or a Store of "+
			"package persist", o.Store)
	}
	return nil
}

// A source creates the state machines of a member and, with an import, the initial state of its
// group.
type source struct {
	newMachine func() raft.Machine
	// load is nil without an import.
	load func() (raft.View, raft.Index, error)
	// check tests that the snapshot from load can be restored. It is nil without an import, and for a
	// Value, whose snapshots verify themselves.
	check func(snapshot io.Reader) error
	// checker validates commands as the state machine would, even before the member has created its
	// state machine. It is nil for a user's own state machine.
	checker raft.CommandChecker
	// stamp is the white space that the default encoding may append to a command. On a group's first
	// command, it decides how the group decodes time zones: see codec.Stamp.
	stamp string
	// flaw is the result of program.flaw.
	flaw error
}

// valueSource returns the source of a value. The import may be nil.
func valueSource(m *value.Machine, i *Import) source {
	if i == nil {
		return source{checker: m, newMachine: m.NewMachine, stamp: m.Stamp()}
	}
	load := func() (view raft.View, index raft.Index, err error) {
		view, err = m.ViewOfNew(func(state any) error {
			index, err = i.load(state)
			return err
		})
		return view, index, err
	}
	return source{checker: m, newMachine: m.NewMachine, load: load, stamp: m.Stamp()}
}

// machineSource returns the source of a user's own state machine. The import may be nil.
func machineSource(newMachine func() raft.Machine, i *Import) source {
	if i == nil {
		return source{newMachine: newMachine}
	}
	m := &importedMachine{Import: i, newMachine: newMachine}
	return source{newMachine: m.next, load: m.fill, check: m.check}
}

// An importedMachine loads an import into a user's own state machine. If the import runs, the
// member calls the methods fill and check before it asks next for its state machine.
type importedMachine struct {
	*Import
	newMachine func() raft.Machine
	// durable is the state machine that fill has loaded, if it is durable. next returns it to the
	// member, because a second instance could not open the same database. For an in-memory state
	// machine, next creates a new instance, as on the other members.
	durable raft.Machine
}

func (m *importedMachine) next() raft.Machine {
	machine := m.durable
	if machine == nil {
		return m.newMachine()
	}
	m.durable = nil
	return machine
}

func (m *importedMachine) fill() (raft.View, raft.Index, error) {
	machine := m.newMachine()
	if err := m.checkTarget(machine); err != nil {
		return nil, 0, err
	}
	index, err := m.load(machine)
	if err != nil {
		return nil, 0, err
	}
	if durable, ok := machine.(raft.DurableMachine); ok {
		m.durable, index = machine, max(index, durable.AppliedIndex())
	}
	view, err := machine.Snapshot()
	if err == nil && view == nil {
		err = errors.New("the state machine's Snapshot has returned no view")
	}
	return view, index, err
}

// check restores the snapshot into a new state machine, as the other members will. A durable state
// machine restores it into the existing instance instead.
func (m *importedMachine) check(snapshot io.Reader) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic in Restore: %v\n%s", reason, debug.Stack())
		}
		if err != nil {
			err = fmt.Errorf("the state machine cannot restore its own snapshot, so nothing is "+
				"imported: correct its Snapshot or Restore: %w", err)
		}
	}()
	if m.durable != nil {
		return m.durable.Restore(snapshot)
	}
	return m.newMachine().Restore(snapshot)
}
