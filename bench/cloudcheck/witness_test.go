package main

import (
	"io"
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
)

func TestAStepFailsAtEachFindingThatItCannotExcuse(t *testing.T) {
	handOver := func(o *observer) {
		o.onEvent(&raft.LeaderChanged{Term: 2})
		o.onEvent(&raft.LeaderChanged{Member: 2, Leader: 2, Term: 2})
	}
	loseLeader := func(o *observer) { o.onEvent(&raft.LeaderChanged{Term: 1}) }
	for _, tt := range []struct {
		want   kind // empty for no finding
		excuse excuse
		cause  func(*observer)
	}{
		{"", noExcuse, func(o *observer) { o.logger.Info("elected") }},
		{failedCall, stoppedProcess, func(o *observer) { o.observe(failedCall, "timed out") }},
		{warning, stoppedProcess, func(o *observer) { o.logger.Named("raft").Warn("stalled") }},
		{protoActorWarning, handovers, func(o *observer) { o.newSystem().Logger().Error("lost") }},
		{leaderChanged, noExcuse, handOver},
		{"", handovers, handOver},
		{leaderLost, stoppedProcess, loseLeader},
		{"", stoppedProcess, func(o *observer) { o.isStopping.Store(true); loseLeader(o) }},
	} {
		w := newWitness(io.Discard)
		o := newObserver("db1", w.record)
		o.onEvent(&raft.LeaderChanged{Leader: 1, Term: 1})
		w.forget()
		tt.cause(o)
		err := w.verdict(tt.excuse)
		if (err == nil) != (tt.want == "") ||
			err != nil && !strings.HasPrefix(err.Error(), string(tt.want)+": 1,") {
			t.Errorf("with the excuse %q: got %v, want the finding %q", tt.excuse, err, tt.want)
		}
	}
}
