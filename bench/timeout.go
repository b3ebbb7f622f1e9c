package main

import (
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/report"
	"example.com/raftactor/bench/internal/turn"
)

// Another library may lose a request under load: dragonboat's follower does so now and then. The
// outcome of that command is unknown, so the replicas are of no further use. But a ratio needs the
// best peer, so its turn is repeated with new replicas. A timeout of raftactor is a failure.

// timeoutsMax is the number of timeouts in one turn after which a peer is out of the run.
const timeoutsMax = 3

// repeatAfterTimeouts calls take until it ends without a peer's timeout, or too often with one.
func repeatAfterTimeouts(
	s *report.Series, take func() (turn.Outcome, error),
) (o turn.Outcome, err error) {
	for range timeoutsMax {
		if o, err = take(); !o.IsTimeout || lineup.RoleOf(s.Contender) != lineup.RolePeer {
			return o, err
		}
		s.Timeouts++
	}
	s.IsExcused = true
	return o, err
}
