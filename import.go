package raftactor

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"runtime/debug"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/value"
	"example.com/raftactor/persist"
)

// An Import is existing data with which a new group begins. Make one with [NewImport], and set it
// as Options.Import.
type Import struct {
	// load takes a value of the type target.
	load   func(into any) (raft.Index, error)
	target reflect.Type
}

// NewImport returns the import of the data that load reads, for example from another system.
//
// For [Open], T is *S, and load fills an empty state. For [OpenMachine], T is the type of the
// machine, and load fills a new one. A durable machine may have the data of an interrupted import,
// which load must replace. load returns an index up to 2^52, or 0. The commands of the group get
// higher indices, so revisions that the data has taken from another log keep growing.
//
// Only the founder with the lowest ID calls load, within Open, and only if no founder has the group
// yet. To learn that, it waits up to a minute for the other founders. It stores the state as the
// group's first snapshot, which all other members receive, and keeps that snapshot only if a trial
// restores it. After an error or a crash before that, the next Open calls load again. So keep the
// old data until the group runs.
func NewImport[T any](load func(into T) (raft.Index, error)) *Import {
	i := &Import{target: reflect.TypeFor[T]()}
	if load != nil {
		i.load = func(into any) (raft.Index, error) { return load(into.(T)) }
	}
	return i
}

// checkTarget returns an error unless load can fill a state or a machine.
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

// A source makes the machines of a member, and the first state of its group.
type source struct {
	newMachine func() raft.Machine
	// load is nil without an import.
	load func() (raft.View, raft.Index, error)
	// check restores the snapshot of load as a trial. It is nil if the view checks itself.
	check func(snapshot io.Reader) error
	// checker checks commands as the machines will. It is nil if only a machine can.
	checker raft.CommandChecker
	// stamp is the white space with which the default encoding may end a command.
	stamp string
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

// machineSource returns the source of the program's own machine. The import may be nil.
func machineSource(newMachine func() raft.Machine, i *Import) source {
	if i == nil {
		return source{newMachine: newMachine}
	}
	m := &importedMachine{Import: i, newMachine: newMachine}
	return source{newMachine: m.next, load: m.fill, check: m.check}
}

// An importedMachine fills the program's own machine. fill and check are called before next, if at
// all.
type importedMachine struct {
	*Import
	newMachine func() raft.Machine
	// durable is the filled machine if it is durable, until the member has it. A second one could
	// not open the same database. Any other machine is new, as on the other members.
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
		err = errors.New("the machine's Snapshot has returned no view")
	}
	return view, index, err
}

// check restores the snapshot into a new machine, as the other members will. A durable machine
// replaces its own state instead.
func (m *importedMachine) check(snapshot io.Reader) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic in Restore: %v\n%s", reason, debug.Stack())
		}
		if err != nil {
			err = fmt.Errorf("the machine cannot restore its own snapshot, so nothing is "+
				"imported: correct its Snapshot or Restore: %w", err)
		}
	}()
	if m.durable != nil {
		return m.durable.Restore(snapshot)
	}
	return m.newMachine().Restore(snapshot)
}
