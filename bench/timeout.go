package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/lni/dragonboat/v4"
)

// Another library may lose a request under load: dragonboat's follower does so now and then. The
// outcome of that command is unknown, so the replicas are of no further use. But a ratio needs the
// best peer, so its turn is repeated with new replicas. A timeout of raftactor is a failure.

// timeoutsMax is the number of timeouts in one turn after which a peer is out of the run.
const timeoutsMax = 3

func isTimeout(err error) bool {
	return errors.Is(err, dragonboat.ErrTimeout) || errors.Is(err, context.DeadlineExceeded)
}

// repeatAfterTimeouts calls takeTurn until it ends without a peer's timeout, or too often with one.
func (s *series) repeatAfterTimeouts(takeTurn func() (outcome, error)) (o outcome, err error) {
	for range timeoutsMax {
		if o, err = takeTurn(); !o.IsTimeout || roleOf(s.Contender) != rolePeer {
			return o, err
		}
		s.Timeouts++
	}
	s.isExcused = true
	return o, err
}

func (s *series) timeoutNote() string {
	return fmt.Sprintf("%s has timed out in %v. Turns that were repeated with new replicas: %d.",
		s.Contender, s.Cell, s.Timeouts)
}
