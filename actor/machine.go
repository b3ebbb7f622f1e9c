package raft

import (
	"example.com/raftactor/actor/machine"
)

// A Machine is your replicated state machine. It must be deterministic. [machine.Machine] has its
// methods: Apply, Query, Snapshot and Restore.
type Machine = machine.Machine

// Command is a committed command. [machine.Command] has its fields.
type Command = machine.Command

// A View is the state of a machine at one time. [machine.View] has its methods.
type View = machine.View

// BytesView is the [View] of a small state that Snapshot has encoded already:
//
//	func (c *counter) Snapshot() (raft.View, error) {
//		return raft.BytesView(strconv.Itoa(c.n)), nil
//	}
type BytesView = machine.BytesView

// A CommandChecker is a [Machine] that checks commands before they enter the log.
// [machine.CommandChecker] has its method.
type CommandChecker = machine.CommandChecker

// A StateHasher is a [Machine] whose members compare their states. [machine.StateHasher] has its
// method.
type StateHasher = machine.StateHasher

// A DurableMachine is a [Machine] whose state outlives its process. [machine.DurableMachine] has
// its method.
type DurableMachine = machine.DurableMachine

// A BatchMachine is a [Machine] that applies several commands at once. [machine.BatchMachine] has
// its method.
type BatchMachine = machine.BatchMachine
