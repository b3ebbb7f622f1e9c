package raftactor

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A Member is a member with the program's own [raft.Machine]. It joins, heals and is administered
// as that of a [Value] is. All methods are safe for concurrent use.
type Member struct {
	handle
	askTimeout        time.Duration
	hasDefaultTimeout bool
}

// OpenMachine starts a member of the group called name. newMachine returns a machine in its initial
// state, as for [raft.Spawn]. All options apply, except Codec.
func OpenMachine(
	system *actor.ActorSystem, name string, o Options, newMachine func() raft.Machine,
) (*Member, error) {
	var faults error
	if newMachine == nil {
		faults = errors.New("newMachine is nil")
	}
	if o.Codec != nil {
		faults = errors.Join(faults, errors.New("a machine has its own encoding: set no Codec"))
	}
	m, err := o.open(system, name, faults, machineSource(newMachine, o.Import))
	if err != nil {
		return nil, err
	}
	return &Member{memberHandle(m), o.askTimeout(), o.Limits.RequestTimeout == 0}, nil
}

// Client returns the client for commands, queries and subscriptions. It ends with the member, so do
// not close it.
func (m *Member) Client() *raft.Client { return (*raft.Client)(m.group.Client()) }
