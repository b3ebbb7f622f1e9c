package main

import (
	"strings"
	"testing"

	"example.com/raftactor/bench/internal/contender/ours"
	"example.com/raftactor/bench/internal/workload"
)

func TestFailoverHasMoreRoundsUnlessAskedOtherwise(t *testing.T) {
	tests := map[string]int{"": 30, "-quick": 5, "-rounds 2": 2, "-quick -rounds 7": 7}
	for args, want := range tests {
		o, err := parse(strings.Fields("-workloads W1,failover "+args), &strings.Builder{})
		if err != nil {
			t.Fatal(err)
		}
		if got := o.roundsOf(workload.Cell{Workload: "failover"}); got != want {
			t.Errorf("%q: got %d rounds, want %d", args, got, want)
		}
	}
}

func TestFlagsThatAreWrongSayWhatIsAllowed(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"-workloads W9", "W1, W2, W3"},
		{"-contenders unknown", ours.Name},
		{"-payload 8", "from 16"},
		{"-concurrency many", "list of numbers"},
		{"-rounds 0", "from 1"},
		{"-groups -1", "from 1"},
		{"-duration 1ns", "from 10ms"},
		{"-cpuprofile x", "one turn"},
		{"-keys 5", "from 100"},
		{"-rate -1", "from 1"},
		{"-limit -1s", "positive"},
		{"-first-warmup -1s", "positive"},
		{"-workloads kv -contenders etcd -rounds 1 -cpuprofile x", "W1 to W3"},
		{"extra", "no flag"},
	} {
		_, err := parse(strings.Fields(test.args), &strings.Builder{})
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v", test.args, err)
		}
	}
}

func TestQuickLeavesWhatWasAskedFor(t *testing.T) {
	o, err := parse(strings.Fields("-quick -workloads W2 -payload 256"), &strings.Builder{})
	if err != nil || len(o.workloads) != 1 || o.payloads[0] != 256 || o.rounds != 1 {
		t.Errorf("got %+v, %v", o, err)
	}
}
