package main

import (
	"fmt"
	"testing"

	"github.com/lni/dragonboat/v4"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/report"
	"example.com/raftactor/bench/internal/turn"
	"example.com/raftactor/bench/internal/workload"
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
		"a peer's timeout": {"dragonboat-tan-follower", []error{timeout, nil}, result{2, 1, 0}},
		"only timeouts": {
			"dragonboat-tan-follower", []error{timeout, timeout, timeout}, result{3, 0, 0},
		},
		"a peer's error": {
			"dragonboat-tan-follower",
			[]error{contender.ErrFollows},
			result{1, 0, 1},
		},
		"an own timeout": {ours.Follower.Name, []error{timeout}, result{1, 0, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			s, turns := &report.Series{
				Cell:      workload.Cell{Workload: "W1"},
				Contender: c.contender,
			}, 0
			o, _ := repeatAfterTimeouts(s, func() (turn.Outcome, error) {
				turns++
				return turn.OutcomeOf(workload.Measurement{}, c.errs[turns-1]), nil
			})
			record([]*report.Series{s}, o)
			d := driver{series: []*report.Series{s}}
			if got := (result{turns, len(s.Rounds), len(d.failures())}); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}
