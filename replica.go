package raftactor

import (
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
)

// A replica is a copy of the state, to which a reader applies the group's commands.
type replica[S, C, R any] struct {
	stateCopy[S]
	machine *machine[S, C, R] // for its function, encoding and version
}

// errOutdated ends a replica, which would otherwise show a state that the group never had.
var errOutdated = errors.New("this program is older than the group's: upgrade it")

// decode returns a command, or errOutdated unless this program knows its whole effect.
func (r *replica[S, C, R]) decode(c raft.Command) (*C, error) {
	m := r.machine
	switch {
	case c.Version > m.version:
		return nil, fmt.Errorf("%w: the group has version %d, and Options.Version is %d",
			errOutdated, c.Version, m.version)
	case r.isPartial:
		return nil, fmt.Errorf("%w: the state has unknown fields", errOutdated)
	}
	command, err := decodeCommand[C](m.encoding, c, stored)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errOutdated, err)
	}
	return command, nil
}
