package looptest_test

import (
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/raftpb"
)

// The status has the latest log records, also if the logger drops them, and the latencies.
func TestStatusHasDetails(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Apply(leader, "a")
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	s := actortest.Done[*raftpb.Status](f, leader, &raftpb.GetStatus{Details: true})
	if s.LeaderSinceUnixMs == 0 || s.ProposalLatency == nil || s.SyncLatency == nil || s.Snapshot.GetBytes() == 0 {
		t.Errorf("got %v", s)
	}
	texts := ""
	for i, e := range s.Events {
		if e.Number != uint64(i+1) || e.TimeUnixMs == 0 || e.Level != "INFO" {
			t.Errorf("got event %v, want number %d", e, i+1)
		}
		texts += e.Text + "\n"
	}
	for _, want := range []string{"member started term=1", "leader changed leader=", "group " +
		"bootstrapped members=1"} {
		if !strings.Contains(texts, want) {
			t.Errorf("%q is missing in:\n%s", want, texts)
		}
	}
	if s := actortest.Done[*raftpb.Status](f, leader, &raftpb.GetStatus{}); s.Events != nil ||
		s.ProposalLatency != nil {
		t.Errorf("got %v, want no details", s)
	}
}

func TestOldEventsAreDropped(t *testing.T) {
	sampletest.SkipIfQuick(t)
	f, leader := actortest.NewGroup(t)
	for range stats.LogRecordsMax {
		actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(7, ""))
		actortest.Done[*raftpb.MembersChanged](f, leader,
			&raftpb.ChangeMembers{Change: raftpb.ChangeMembers_REMOVE, Id: 7})
	}
	events := actortest.Done[*raftpb.Status](f, leader, &raftpb.GetStatus{Details: true}).Events
	if len(events) != stats.LogRecordsMax || events[0].Number+stats.LogRecordsMax-1 != events[stats.LogRecordsMax-1].Number {
		t.Errorf("got %d events from %d to %d", len(events), events[0].Number, events[len(events)-1].Number)
	}
}
