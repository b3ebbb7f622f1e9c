package node

import (
	"errors"
	"slices"
)

// These errors are the results of a dry run, which checks whether a member could stop: see
// [RollCall.Stopping]. If the node rejects a removal or a demotion because the group needs the
// member, its error also matches one of the last three.
var (
	// ErrNotNeeded means that the group can work without the member.
	ErrNotNeeded = errors.New("node: the group can do without the member")
	// ErrNeededToStore means that too few of the other voters store commands.
	ErrNeededToStore = errors.New("node: the majority needs the member")
	// ErrNeededToApply means that the state machines of the other voters hang.
	ErrNeededToApply = errors.New("node: only the member applies commands")
	// ErrNeededToElect means that the other voters do not reach each other in time.
	ErrNeededToElect = errors.New("node: an election needs the member")
)

// A neededError is the rejection of a membership change. It wraps the reason why the member is
// needed.
type neededError struct {
	error
	need error
}

func (e neededError) Unwrap() error { return e.need }

func needed(need error, id ID, format string, args ...any) error {
	return neededError{membershipError(id, format, args...), need}
}

// A remainder describes the voters that remain without one member, and the size of the majority
// that they must form. Removing the member shrinks the configuration and can lower that size.
// Stopping the member leaves the size unchanged.
type remainder struct {
	voters
	majority int
}

func remainderAfterChange(c Configuration) remainder {
	v := newVoters(c)
	return remainder{v, len(v)/2 + 1}
}

func remainderAfterStop(all voters, id ID) remainder {
	others := slices.DeleteFunc(slices.Clone(all), func(other ID) bool { return other == id })
	return remainder{others, len(all)/2 + 1}
}

func (r remainder) hasMajority(yes func(ID) bool) bool { return r.count(yes) >= r.majority }
