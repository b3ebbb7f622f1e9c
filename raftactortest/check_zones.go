package raftactortest

import (
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
)

// A time in a command arrives with its offset, but without its zone. A week after 09:00 in Berlin
// may then be 10:00, although a direct call of the apply function gives 09:00. A run therefore also
// applies the commands with their zones to a further state, and compares the instants.

var errLostZone = errors.New("the effect depends on the zone of a time, and a command keeps only " +
	"the offset: let the caller compute local times, and send the name of the zone as a string")

// applyWithZones applies a command to zoned, and returns its outcome. It returns nil as long as no
// command has lost a zone. kept must not have applied the command yet.
func (r *run[S, C, R]) applyWithZones(original C, proposed *raft.Propose) (*outcome[R], error) {
	command, err := r.decode(proposed)
	if err != nil || !codec.RestoreZones(&command, &original) && r.zoned == nil {
		return nil, err
	}
	if r.zoned == nil {
		if r.zoned, err = r.roundTrip(r.kept); err != nil {
			return nil, fmt.Errorf("the snapshot fails: %w", err)
		}
	}
	result, refusal := r.apply(r.zoned, command)
	return &outcome[R]{result, refusal}, nil
}

// compareInstants returns errLostZone if two values differ in more than the zones of their times.
func compareInstants[T any](a, b *T) error {
	x, errA := codec.Fingerprint(a)
	y, errB := codec.Fingerprint(b)
	if err := errors.Join(errA, errB); err != nil || x == y {
		return err
	}
	return errLostZone
}

// compareWithZones returns errLostZone if an outcome differs from the one with zones, which may be
// nil. It ignores the text of an error, which often prints a time.
func (o outcome[R]) compareWithZones(zoned *outcome[R]) error {
	switch {
	case zoned == nil || o.refusal != nil && zoned.refusal != nil:
		return nil
	case o.refusal != nil || zoned.refusal != nil:
		return errLostZone
	}
	return compareInstants(&o.result, &zoned.result)
}
