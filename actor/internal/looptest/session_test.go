package looptest_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A client may outlive its group, whose members restart with empty stores. Its session does not
// exist in the new group, and no other session has its id.
func TestASessionIsUnknownToAnotherGroup(t *testing.T) {
	var sessions []uint64
	for seed := range uint64(3) {
		f := actortest.NewFixture(t, 1, 2, 3)
		f.Seed = seed + 1
		f.SpawnFounders()
		leader := f.Elect()
		for _, session := range sessions {
			in := f.Ask(leader, actortest.InSession(session, 1, 1, "x"))
			f.Pass(1)
			f.Rejected(in, raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
		}
		sessions = append(sessions, f.OpenSession(leader), f.OpenSession(leader))
	}
}

func TestACommandOfASessionIsAppliedOnce(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	session := f.OpenSession(leader)
	first := actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(session, 1, 1, "once"))
	f.Apply(leader, "another")
	for _, member := range []node.ID{leader, f.Others(leader)[0], f.Others(leader)[1]} {
		again := actortest.Done[*raftpb.Proposed](f, member,
			actortest.InSession(session, 1, 1, "once"))
		if again.Index != first.Index || again.Term != first.Term || !bytes.Equal(again.Result, first.Result) {
			t.Errorf("member %d answers %v, want %v as at first", member, again, first)
		}
	}
	f.Pass(2)
	f.Agree(1, 2, 3)
	if got := f.Machines[leader].All(); len(got) != 2 {
		t.Errorf("applied %v", actortest.Texts(got))
	}
}

func TestAttemptsThatAreUnderWayTogetherAreAppliedOnce(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	session := f.OpenSession(leader)
	var answers []*actortest.Inbox
	for range 5 {
		for _, member := range []node.ID{1, 2, 3} {
			answers = append(answers, f.Ask(member, actortest.InSession(session, 1, 1, "once")))
		}
	}
	f.Pass(2)
	want := actortest.Only[*raftpb.Proposed](f, answers[0])
	for _, in := range answers {
		if got := actortest.Only[*raftpb.Proposed](f, in); got.Index != want.Index {
			t.Errorf("got %v and %v", got, want)
		}
	}
	if got := f.Machines[leader].All(); len(got) != 1 {
		t.Errorf("applied %v", actortest.Texts(got))
	}
}

func TestSequencesMayComeInAnyOrder(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	session := f.OpenSession(leader)
	for _, sequence := range []uint64{5, 2, 4, 1, 3, 2, 5} {
		actortest.Done[*raftpb.Proposed](f, leader,
			actortest.InSession(session, sequence, 1, fmt.Sprint(sequence)))
	}
	if got := strings.Join(actortest.Texts(f.Machines[leader].All()), " "); strings.Count(got,
		":") != 5 {
		t.Errorf("applied %s", got)
	}
}

func TestASequenceThatWasGivenUpIsNeverApplied(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	session := f.OpenSession(leader)
	actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(session, 9, 7, "nine"))
	in := f.Ask(leader, actortest.InSession(session, 3, 1, "late"))
	f.Settle()
	f.Rejected(in, raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_UNKNOWN)
	actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(session, 8, 8, "eight"))
	if got := f.Machines[leader].All(); len(got) != 2 {
		t.Errorf("applied %v", actortest.Texts(got))
	}
}

func TestTheSessionNotUsedForLongestIsForgottenEverywhere(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.SessionsMax = 3 }
	f.SpawnFounders()
	leader := f.Elect()
	var all []uint64
	for range 3 {
		all = append(all, f.OpenSession(leader))
	}
	// so that the second is the oldest
	actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(all[0], 1, 1, "a"))
	f.OpenSession(leader)
	expectExpired := func(asked node.ID) {
		in := f.Ask(asked, actortest.InSession(all[1], 1, 1, "b"))
		f.Pass(1)
		f.Rejected(in, raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
	}
	expectExpired(leader)
	f.Stop(leader)
	next := f.Elect()
	expectExpired(next)
	actortest.Done[*raftpb.Proposed](f, next, actortest.InSession(all[2], 1, 1, "c"))
	f.Pass(2)
	f.Agree(f.Others(0)...)
	if got := len(f.Machines[next].All()); got != 2 {
		t.Errorf("%d commands were applied", got)
	}
}

// However little they may take, a session is there when its first command comes: otherwise it would be opened for ever.
func TestAGroupThatKeepsHardlyAnySessionsStillDoesItsWork(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.SessionBytesMax = 1 }
	f.SpawnFounders()
	leader := f.Elect()
	client := clientOf(f, client.Config{}, leader)
	defer client.Close()
	for i := range 3 {
		a := f.End(f.Proposes(context.Background(), client, fmt.Sprint(i)))
		if a.Ended != 1 || a.Err != nil || actortest.Number(a.Result.Data) != uint64(i+1) {
			t.Fatalf("proposal %d has ended %d times: %v, %v", i, a.Ended, a.Result, a.Err)
		}
	}
}

func TestSessionsSurviveSnapshotsAndRestarts(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	leader := f.Elect()
	session := f.OpenSession(leader)
	first := actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(session, 1, 1, "once"))
	behind := f.Others(leader)[0]
	f.Network.Isolate(behind, f.Others(behind)...)
	second := actortest.Done[*raftpb.Proposed](f, leader,
		actortest.InSession(session, 2, 1, "twice"))
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Network.Heal()
	f.Elect()
	f.Stop(leader)
	f.Spawn(leader, &actortest.Journal{})
	f.Elect()
	f.Pass(10)
	for _, member := range []node.ID{1, 2, 3} {
		f.Until("it leads", func() bool {
			if f.Leader() != member && f.Leader() != 0 {
				f.Ask(f.Leader(), &raftpb.TransferLeadership{Target: uint64(member)})
			}
			return f.Leader() == member
		})
		f.Elect()
		for _, want := range []*raftpb.Proposed{first, second} {
			sequence := uint64(1)
			if want == second {
				sequence = 2
			}
			if got := actortest.Done[*raftpb.Proposed](f, member,
				actortest.InSession(session, sequence, 1, "")); got.Index != want.Index ||
				!bytes.Equal(got.Result, want.Result) {
				t.Errorf("member %d answers %v, want %v", member, got, want)
			}
		}
		if got := len(f.Machines[member].All()); got != 2 {
			t.Errorf("member %d has applied %d commands", member, got)
		}
	}
}

func TestAPlaceInASessionIsChecked(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for name, c := range map[string]struct {
		request *raftpb.Propose
		want    string
	}{
		"no session":    {&raftpb.Propose{Sequence: 1}, "OpenSession"},
		"lowest alone":  {&raftpb.Propose{LowestUnanswered: 1}, "OpenSession"},
		"no sequence":   {&raftpb.Propose{Session: 1}, "from 1"},
		"lowest above":  {actortest.InSession(1, 2, 3, ""), "lowest"},
		"too far ahead": {actortest.InSession(1, session.SequencesMax+1, 1, ""), "65535"},
		"far ahead, zero": {
			actortest.InSession(1, session.SequencesMax+1, 0, ""), "LowestUnanswered",
		},
	} {
		in := f.Ask(leader, c.request)
		f.Settle()
		if r := f.Rejected(in, raftpb.Code_INVALID,
			raftpb.Outcome_NOT_APPLIED); !strings.Contains(r.Detail, c.want) {
			t.Errorf("%s: got %q, want %q in it", name, r.Detail, c.want)
		}
	}
	if in := f.Ask(leader, actortest.InSession(99, 1, 0, "")); true {
		f.Settle()
		f.Rejected(in, raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
	}
}

// No subscriber receives suppressed commands: neither during their application, nor later from the
// log, nor after a restart, nor on a member with a snapshot from another one.
func TestDuplicatesAreNotPublished(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = 1000 }
	f.SpawnFounders()
	leader := f.Elect()
	live := f.Subscribe(leader, 1)
	session := f.OpenSession(leader)
	for _, sequence := range []uint64{1, 1, 2, 1, 3, 2} {
		actortest.Done[*raftpb.Proposed](f, leader,
			actortest.InSession(session, sequence, 1, fmt.Sprint(sequence)))
	}
	in := f.Ask(leader, actortest.InSession(session+1, 1, 1, "of no session"))
	f.Pass(2)
	f.Rejected(in, raftpb.Code_SESSION_EXPIRED, raftpb.Outcome_NOT_APPLIED)
	live.Expect("1", "2", "3")
	f.Subscribe(leader, 1).Expect("1", "2", "3")

	for _, id := range []node.ID{1, 2, 3} {
		actortest.Done[*raftpb.SnapshotTaken](f, id, &raftpb.TakeSnapshot{})
		f.Stop(id)
		f.Spawn(id, &actortest.Journal{})
		f.Elect()
		f.Subscribe(id, 1).Expect("1", "2", "3")
	}
}
