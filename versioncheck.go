package raftactor

import (
	"sync/atomic"

	raft "example.com/raftactor/actor"
)

// A versionCheck determines the minimum version that a command needs, so that the client can hold
// the command back under Options.OrderPerActor. It is safe for concurrent use.
type versionCheck struct {
	own uint32
	// checker is nil until there is a state machine that checks commands.
	checker atomic.Pointer[raft.CommandChecker]
}

// minVersion returns the MinVersion function for a group's configuration. It returns nil unless
// OrderPerActor is set.
func (o Options) minVersion(v *versionCheck) func(command []byte) uint32 {
	if !o.OrderPerActor {
		return nil
	}
	return v.of
}

// use sets the checker that v.of consults from now on.
func (v *versionCheck) use(checker raft.CommandChecker) { v.checker.Store(&checker) }

// watch wraps newMachine, so that v uses each new state machine that is a [raft.CommandChecker].
func (v *versionCheck) watch(newMachine func() raft.Machine) func() raft.Machine {
	return func() raft.Machine {
		machine := newMachine()
		if checker, ok := machine.(raft.CommandChecker); ok {
			v.use(checker)
		}
		return machine
	}
}

// of returns the minimum version that a command needs, or zero if it cannot check the command. The
// command is then sent to the member, which checks it.
func (v *versionCheck) of(command []byte) uint32 {
	defer func() { _ = recover() }()
	if checker := v.checker.Load(); checker != nil {
		if version, err := (*checker).CheckCommand(command, v.own); err == nil {
			return version
		}
	}
	return 0
}
