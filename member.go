package raftactor

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A Member is a member that runs your own state machine, a [raft.Machine]. It joins, repairs itself
// and is administered like the member of a [Value]. All methods are safe for concurrent use.
type Member struct {
	handle
	askTimeout        time.Duration
	hasDefaultTimeout bool
}

// OpenMachine starts a member of the group called name. newMachine must return a state machine in
// its initial state, as for [raft.Spawn].
//
// The options are those of [Open], with five exceptions. Setting Codec is an error.
// DeterministicCodec, Strict, TimeZones and HistoryBytes have no effect.
func OpenMachine(
	system *actor.ActorSystem, name string, o Options, newMachine func() raft.Machine,
) (*Member, error) {
	var faults error
	if newMachine == nil {
		faults = errors.New("newMachine is nil")
	}
	if o.Codec != nil {
		faults = errors.Join(faults,
			errors.New("a state machine has its own encoding: set no Codec"))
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
