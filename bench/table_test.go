package main

import (
	"strings"
	"testing"
)

func seriesOf(contender string, outstanding int, perSecond ...float64) *series {
	s := &series{Cell: cell{Workload: "W1", PayloadBytes: 16, Outstanding: outstanding}, Contender: contender}
	for _, p := range perSecond {
		s.Rounds = append(s.Rounds, measurement{PerSecond: p, CPUMicros: 1e6 / p})
	}
	return s
}

func TestTheTableShowsMediansSpreadAndRatios(t *testing.T) {
	var out strings.Builder
	render(&out, report{Command: "go run .", Series: []*series{
		seriesOf("floor-mem", 64, 1e6), seriesOf("null", 64, 2e6),
		seriesOf(ownName, 64, 400_000, 500_000, 450_000), seriesOf("etcd-io/raft", 64, 300_000, 300_000, 310_000),
		seriesOf(ownName, 1024, 100_000),
		{Cell: cell{Workload: "W1", PayloadBytes: 16, Outstanding: 1024}, Contender: "null", Error: "lost"},
	}})
	for _, want := range []string{
		"W1: three replicas in one process, in memory; 16 bytes", "64 outstanding", "1024 outstanding",
		"450 (400 to 500)  1.50 ~  0.45 ~", "300 (300 to 310)  -  0.30", "2.22 (1.72)", "etcd-io/raft: etcd-io/raft v3.7.0", "go run .",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("there is no %q in\n%s", want, &out)
		}
	}
}

func TestARatioIsMarkedIfItMayBeChance(t *testing.T) {
	peer := seriesOf("etcd-io/raft", 1, 90, 95, 100, 105, 110)
	for want, rounds := range map[string][]float64{
		"1.85":   {120, 150, 185, 250, 400}, // a wide spread, but ahead in each round
		"1.02 ~": {91, 96, 102, 106, 111},
		"0.50":   {40, 45, 50, 55, 60},
		"2.00 ~": {200},
	} {
		if got := ratio(ownName, []*series{seriesOf(ownName, 1, rounds...), peer}, rolePeer); got != want {
			t.Errorf("%v: got %q, want %q", rounds, got, want)
		}
	}
}

func TestFlagsThatAreWrongSayWhatIsAllowed(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"-workloads W9", "W1, W2, W3"},
		{"-contenders unknown", ownName},
		{"-payload 8", "from 16"},
		{"-concurrency many", "list of numbers"},
		{"-rounds 0", "from 1"},
		{"-groups -1", "from 1"},
		{"-duration 1ns", "from 10ms"},
		{"-cpuprofile x", "one turn"},
		{"-keys 5", "from 100"},
		{"-limit -1s", "positive"},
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
