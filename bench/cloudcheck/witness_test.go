package main

import (
	"io"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

func TestAStepFailsAtEachFindingThatItCannotExcuse(t *testing.T) {
	handOver := func(o *observer) {
		o.onEvent(&raft.LeaderChanged{Term: 2})
		o.onEvent(&raft.LeaderChanged{Member: 2, Leader: 2, Term: 2})
	}
	loseLeader := func(o *observer) { o.onEvent(&raft.LeaderChanged{Term: 1}) }
	missGossip := func(o *observer) {
		o.newSystem().Logger().Warn("sendGossipForMember failed", "error", actor.ErrTimeout)
	}
	inATrial := scenario{steps: []step{{excuse: noExcuse}}}.quick().steps[0].excuse
	for _, tt := range []struct {
		want   kind // empty for no finding
		excuse excuse
		cause  func(*observer)
	}{
		{"", noExcuse, func(o *observer) { o.logger.Info("elected") }},
		{failedCall, stoppedProcess, func(o *observer) { o.observe(failedCall, "timed out") }},
		{warning, stoppedProcess, func(o *observer) { o.logger.Named("raft").Warn("stalled") }},
		{protoActorWarning, handovers, func(o *observer) { o.newSystem().Logger().Error("lost") }},
		{protoActorWarning, inATrial, func(o *observer) { o.newSystem().Logger().Error("lost") }},
		{lateGossip, noExcuse, missGossip},
		{"", inATrial, missGossip},
		{"", stoppedProcess, missGossip},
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
