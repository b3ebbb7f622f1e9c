package main

import (
	"errors"
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/bubbletest"
)

func TestEachKindOfFindingFailsAScenario(t *testing.T) {
	for want, cause := range map[string]func(*witness){
		"failed calls: 1":         func(w *witness) { w.onFailedCall(errors.New("timed out")) },
		"warnings: 1":             func(w *witness) { w.logger.Named("raft").Warn("disk stalled") },
		"LeaderChanged events: 1": func(w *witness) { w.onEvent(&raft.LeaderChanged{Leader: 2}) },
	} {
		bubbletest.Run(t, func(t *testing.T) {
			w := newWitness()
			w.onEvent(&raft.LeaderChanged{Leader: 1})
			w.logger.Info("elected")
			if err := errors.Join(w.awaitSettledLeaders(t.Context()), w.verdict()); err != nil {
				t.Fatalf("after the start: got %v, want no error", err)
			}
			cause(w)
			if err := w.verdict(); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}
