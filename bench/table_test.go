package main

import (
	"io"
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

// wantText ignores the spaces that align and wrap a text.
func wantText(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

// wantTables looks in the output for a terminal, and in that for a page.
func wantTables(t *testing.T, all []*series, wants ...string) {
	t.Helper()
	for _, write := range []func(io.Writer, report){render, renderMarkdown} {
		var out strings.Builder
		write(&out, report{Series: all})
		wantText(t, out.String(), wants...)
	}
}

func TestATerminalAlsoGetsTheSpreadAndTheRatioToTheFloor(t *testing.T) {
	var out strings.Builder
	render(&out, markdownReport())
	wantText(t, out.String(), "| **raftactor** | 400 / 500 | 1,000 / 1,200 |",
		"| **raftactor** | 0.45 ~ | | | etcd-io/raft | 0.30 ~ | |", "| latency, p50 / p99 |")
}

func TestARateIsComparedWithTheBestPeerThatDoesTheSameWork(t *testing.T) {
	wantTables(t, []*series{
		seriesOf(ownName, 64, 6000), seriesOf(etcd.name, 64, 5000),
		seriesOf(openJSON.name, 64, 4000),
		seriesOf("etcd-io/raft-json", 64, 1000), seriesOf(dragonboatJSON.name, 64, 2000),
		seriesOf(openFollower.name, 64, 3000), seriesOf(etcdFollower.name, 64, 1000),
		seriesOf(ourRemoting.name, 64, 1000), seriesOf(floorEcho.name, 64, 4000),
	}, "| **raftactor** | 1.20 ~ | | **raftactor-json** | 2.00 ~ | "+
		"| **raftactor-follower** | 3.00 ~ | | rate / raftactor-json's",
		"| **raftactor-follower** | 0.75 ~ |", "| **raftactor-remoting** | 0.25 ~ |",
		"| **raftactor-json** | 1.50 ~ |")
}

func TestReadsOfHashicorpAreInNoRatio(t *testing.T) {
	all := []*series{
		seriesOf(ownName, 1, 6000), seriesOf("hashicorp-wal-64", 1, 9000),
		seriesOf(etcd.name, 1, 5000),
	}
	for _, s := range all {
		s.Cell.Workload = "R3"
	}
	wantTables(t, all, "| etcd-io/raft | 5.00 | | thousand per second, not comparable |",
		"| hashicorp-wal-64 | 9.00 |", "| **raftactor** | 1.20 ~ |", "less than a round trip")
}

func TestAFixedLoadIsComparedByItsP99(t *testing.T) {
	of := func(contender, workload string, keys int, p99 float64) *series {
		c := cell{Workload: workload, Keys: keys, PerSecond: 500}
		return &series{Cell: c, Contender: contender, Rounds: []measurement{{P99Micros: p99}}}
	}
	wantTables(t, []*series{
		of(ownName, "latency", 0, 300), of(etcd.name, "latency", 0, 600),
		of(etcdAsync.name, "latency", 0, 400),
		of(openMap.name, "snapshots", smallKeys, 100),
		of(openMap.name, "snapshots", largeKeys, 250),
	}, "| 500 writes a second |", "| 0.75 ~ | | etcd-io/raft |", "| 1,700,000 keys |", "| 2.50 ~ |")
}

func TestARatioIsMarkedIfItMayBeChance(t *testing.T) {
	peer := seriesOf("etcd-io/raft", 1, 90, 95, 100, 105, 110)
	for want, rounds := range map[string][]float64{
		"1.85":   {120, 150, 185, 250, 400}, // a wide spread, but ahead in each round
		"1.02 ~": {91, 96, 102, 106, 111},
		"0.50":   {40, 45, 50, 55, 60},
		"2.00 ~": {200},
	} {
		own := figureOf(seriesOf(ownName, 1, rounds...).Rounds, perSecond)
		if got := own.ratioTo(figureOf(peer.Rounds, perSecond)); got != want {
			t.Errorf("%v: got %q, want %q", rounds, got, want)
		}
	}
}

func TestSlicesAreComparedWithinTheirRounds(t *testing.T) {
	own := seriesOf(ownName, 1, 110, 220, 330, 440, 550, 660, 770)
	peer := seriesOf(etcd.name, 1, 100, 200, 300, 400, 500, 600, 700)
	wantTables(t, []*series{own, peer}, "| **raftactor** | 1.10 ~ |")
	own.IsSliced, peer.IsSliced = true, true
	wantTables(t, []*series{own, peer}, "| **raftactor** | 1.10 |", pairedLegend)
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

func TestABaselineAppearsOnlyInRatios(t *testing.T) {
	baseline := seriesOf(openJSON.name, 1, 2000)
	baseline.IsBaseline = true
	var out strings.Builder
	renderMarkdown(&out, report{
		Commit: "f1aad5a8", Series: []*series{baseline, seriesOf(openClient.name, 1, 1000)},
	})
	wantText(t, out.String(), "| **raftactor-client** | 0.50", "commit f1aad5a8.")
	if strings.Contains(out.String(), "**raftactor-json**") {
		t.Errorf("the baseline has a row in\n%s", &out)
	}
}
