package main

import (
	"fmt"
	"testing"

	"github.com/lni/dragonboat/v4"
)

func TestOnlyATimeoutOfAPeerIsRepeatedAndFailsNoRun(t *testing.T) {
	timeout := fmt.Errorf("worker 1: %w", dragonboat.ErrTimeout)
	type result struct {
		turns, rounds, failures int
	}
	for name, c := range map[string]struct {
		contender string
		errs      []error
		want      result
	}{
		"a peer's timeout": {dragonboatFollower.name, []error{timeout, nil}, result{2, 1, 0}},
		"only timeouts": {
			dragonboatFollower.name, []error{timeout, timeout, timeout}, result{3, 0, 0},
		},
		"a peer's error": {dragonboatFollower.name, []error{errFollows}, result{1, 0, 1}},
		"an own timeout": {openFollower.name, []error{timeout}, result{1, 0, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			s, turns := seriesOf(c.contender, 1), 0
			o, _ := s.repeatAfterTimeouts(func() (outcome, error) {
				turns++
				return outcomeOf(measurement{}, c.errs[turns-1]), nil
			})
			record([]*series{s}, o)
			d := driver{series: []*series{s}}
			if got := (result{turns, len(s.Rounds), len(d.failures())}); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestARepeatedTurnHasANote(t *testing.T) {
	s := seriesOf(dragonboatFollower.name, 1, 100)
	s.Timeouts = 2
	wantTables(t, []*series{s}, "dragonboat-tan-follower has timed out in W1", "new replicas: 2.")
}
