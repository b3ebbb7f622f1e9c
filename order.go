package raftactor

import (
	"sync/atomic"

	raft "example.com/raftactor/actor"
)

// A versionCheck finds the version that a command needs, for Options.OrderPerActor. It is safe for
// concurrent use.
type versionCheck struct {
	own uint32
	// checker is nil until there is a state machine that checks commands.
	checker atomic.Pointer[raft.CommandChecker]
}

// minVersion returns the function for the configuration of a group, or nil without the option.
func (o Options) minVersion(v *versionCheck) func(command []byte) uint32 {
	if !o.OrderPerActor {
		return nil
	}
	return v.of
}

// use lets a checker decide from now on.
func (v *versionCheck) use(checker raft.CommandChecker) { v.checker.Store(&checker) }

// watch returns a newMachine whose state machine decides, if it checks commands.
func (v *versionCheck) watch(newMachine func() raft.Machine) func() raft.Machine {
	return func() raft.Machine {
		machine := newMachine()
		if checker, ok := machine.(raft.CommandChecker); ok {
			v.use(checker)
		}
		return machine
	}
}

// of returns zero if it cannot check a command. The command then goes to the member, which does.
func (v *versionCheck) of(command []byte) uint32 {
	defer func() { _ = recover() }()
	if checker := v.checker.Load(); checker != nil {
		if version, err := (*checker).CheckCommand(command, v.own); err == nil {
			return version
		}
	}
	return 0
}
