package raft

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor/actor/internal/session"
)

// openSession opens a session through a member.
func (f *fixture) openSession(id ID) uint64 {
	f.Helper()
	return done[*SessionOpened](f, id, &OpenSession{}).Session
}

func inSession(session, sequence, lowest uint64, command string) *Propose {
	return &Propose{Command: []byte(command), Session: session, Sequence: sequence, LowestUnanswered: lowest}
}

// A client may outlive its group, whose members restart with empty stores. Its session does not
// exist in the new group, and no other session has its id.
func TestASessionIsUnknownToAnotherGroup(t *testing.T) {
	var sessions []uint64
	for seed := range uint64(3) {
		f := newFixture(t, 1, 2, 3)
		f.seed = seed + 1
		f.spawnFounders()
		leader := f.elect()
		for _, session := range sessions {
			in := f.ask(leader, inSession(session, 1, 1, "x"))
			f.pass(1)
			f.rejected(in, Code_SESSION_EXPIRED, Outcome_NOT_APPLIED)
		}
		sessions = append(sessions, f.openSession(leader), f.openSession(leader))
	}
}

func TestACommandOfASessionIsAppliedOnce(t *testing.T) {
	f, leader := newGroup(t)
	session := f.openSession(leader)
	first := done[*Proposed](f, leader, inSession(session, 1, 1, "once"))
	f.apply(leader, "another")
	for _, member := range []ID{leader, f.others(leader)[0], f.others(leader)[1]} {
		again := done[*Proposed](f, member, inSession(session, 1, 1, "once"))
		if again.Index != first.Index || again.Term != first.Term || !bytes.Equal(again.Result, first.Result) {
			t.Errorf("member %d answers %v, want %v as at first", member, again, first)
		}
	}
	f.pass(2)
	f.agree(1, 2, 3)
	if got := f.machines[leader].all(); len(got) != 2 {
		t.Errorf("applied %v", texts(got))
	}
}

func TestAttemptsThatAreUnderWayTogetherAreAppliedOnce(t *testing.T) {
	f, leader := newGroup(t)
	session := f.openSession(leader)
	var answers []*inbox
	for range 5 {
		for _, member := range []ID{1, 2, 3} {
			answers = append(answers, f.ask(member, inSession(session, 1, 1, "once")))
		}
	}
	f.pass(2)
	want := only[*Proposed](f, answers[0])
	for _, in := range answers {
		if got := only[*Proposed](f, in); got.Index != want.Index {
			t.Errorf("got %v and %v", got, want)
		}
	}
	if got := f.machines[leader].all(); len(got) != 1 {
		t.Errorf("applied %v", texts(got))
	}
}

func TestSequencesMayComeInAnyOrder(t *testing.T) {
	f, leader := newGroup(t)
	session := f.openSession(leader)
	for _, sequence := range []uint64{5, 2, 4, 1, 3, 2, 5} {
		done[*Proposed](f, leader, inSession(session, sequence, 1, fmt.Sprint(sequence)))
	}
	if got := strings.Join(texts(f.machines[leader].all()), " "); strings.Count(got, ":") != 5 {
		t.Errorf("applied %s", got)
	}
}

func TestASequenceThatWasGivenUpIsNeverApplied(t *testing.T) {
	f, leader := newGroup(t)
	session := f.openSession(leader)
	done[*Proposed](f, leader, inSession(session, 9, 7, "nine"))
	in := f.ask(leader, inSession(session, 3, 1, "late"))
	f.settle()
	f.rejected(in, Code_SESSION_EXPIRED, Outcome_UNKNOWN)
	done[*Proposed](f, leader, inSession(session, 8, 8, "eight"))
	if got := f.machines[leader].all(); len(got) != 2 {
		t.Errorf("applied %v", texts(got))
	}
}

func TestTheSessionNotUsedForLongestIsForgottenEverywhere(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.SessionsMax = 3 }
	f.spawnFounders()
	leader := f.elect()
	var all []uint64
	for range 3 {
		all = append(all, f.openSession(leader))
	}
	done[*Proposed](f, leader, inSession(all[0], 1, 1, "a")) // so that the second is the oldest
	f.openSession(leader)
	expectExpired := func(asked ID) {
		in := f.ask(asked, inSession(all[1], 1, 1, "b"))
		f.pass(1)
		f.rejected(in, Code_SESSION_EXPIRED, Outcome_NOT_APPLIED)
	}
	expectExpired(leader)
	f.stop(leader)
	next := f.elect()
	expectExpired(next)
	done[*Proposed](f, next, inSession(all[2], 1, 1, "c"))
	f.pass(2)
	f.agree(f.others(0)...)
	if got := len(f.machines[next].all()); got != 2 {
		t.Errorf("%d commands were applied", got)
	}
}

// However little they may take, a session is there when its first command comes: otherwise it would be opened for ever.
func TestAGroupThatKeepsHardlyAnySessionsStillDoesItsWork(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.SessionBytesMax = 1 }
	f.spawnFounders()
	leader := f.elect()
	client := f.client(ClientConfig{}, leader)
	defer client.Close()
	for i := range 3 {
		a := f.end(f.proposes(context.Background(), client, fmt.Sprint(i)))
		if a.ended != 1 || a.err != nil || number(a.result.Data) != uint64(i+1) {
			t.Fatalf("proposal %d has ended %d times: %v, %v", i, a.ended, a.result, a.err)
		}
	}
}

func TestSessionsSurviveSnapshotsAndRestarts(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	f.spawnFounders()
	leader := f.elect()
	session := f.openSession(leader)
	first := done[*Proposed](f, leader, inSession(session, 1, 1, "once"))
	behind := f.others(leader)[0]
	f.network.isolate(behind, f.others(behind)...)
	second := done[*Proposed](f, leader, inSession(session, 2, 1, "twice"))
	done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	f.network.heal()
	f.elect()
	f.stop(leader)
	f.spawn(leader, &journal{})
	f.elect()
	f.pass(10)
	for _, member := range []ID{1, 2, 3} {
		f.until("it leads", func() bool {
			if f.leader() != member && f.leader() != 0 {
				f.ask(f.leader(), &TransferLeadership{Target: uint64(member)})
			}
			return f.leader() == member
		})
		f.elect()
		for _, want := range []*Proposed{first, second} {
			sequence := uint64(1)
			if want == second {
				sequence = 2
			}
			if got := done[*Proposed](f, member, inSession(session, sequence, 1, "")); got.Index != want.Index ||
				!bytes.Equal(got.Result, want.Result) {
				t.Errorf("member %d answers %v, want %v", member, got, want)
			}
		}
		if got := len(f.machines[member].all()); got != 2 {
			t.Errorf("member %d has applied %d commands", member, got)
		}
	}
}

func TestAPlaceInASessionIsChecked(t *testing.T) {
	f, leader := newGroup(t)
	for name, c := range map[string]struct {
		request *Propose
		want    string
	}{
		"no session":      {&Propose{Sequence: 1}, "OpenSession"},
		"lowest alone":    {&Propose{LowestUnanswered: 1}, "OpenSession"},
		"no sequence":     {&Propose{Session: 1}, "from 1"},
		"lowest above":    {inSession(1, 2, 3, ""), "lowest"},
		"too far ahead":   {inSession(1, session.SequencesMax+1, 1, ""), "65535"},
		"far ahead, zero": {inSession(1, session.SequencesMax+1, 0, ""), "LowestUnanswered"},
	} {
		in := f.ask(leader, c.request)
		f.settle()
		if r := f.rejected(in, Code_INVALID, Outcome_NOT_APPLIED); !strings.Contains(r.Detail, c.want) {
			t.Errorf("%s: got %q, want %q in it", name, r.Detail, c.want)
		}
	}
	if in := f.ask(leader, inSession(99, 1, 0, "")); true {
		f.settle()
		f.rejected(in, Code_SESSION_EXPIRED, Outcome_NOT_APPLIED)
	}
}

// No subscriber receives suppressed commands: neither during their application, nor later from the
// log, nor after a restart, nor on a member with a snapshot from another one.
func TestDuplicatesAreNotPublished(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.RetainEntries = 1000 }
	f.spawnFounders()
	leader := f.elect()
	live := f.subscribe(leader, 1)
	session := f.openSession(leader)
	for _, sequence := range []uint64{1, 1, 2, 1, 3, 2} {
		done[*Proposed](f, leader, inSession(session, sequence, 1, fmt.Sprint(sequence)))
	}
	in := f.ask(leader, inSession(session+1, 1, 1, "of no session"))
	f.pass(2)
	f.rejected(in, Code_SESSION_EXPIRED, Outcome_NOT_APPLIED)
	live.expect("1", "2", "3")
	f.subscribe(leader, 1).expect("1", "2", "3")

	for _, id := range []ID{1, 2, 3} {
		done[*SnapshotTaken](f, id, &TakeSnapshot{})
		f.stop(id)
		f.spawn(id, &journal{})
		f.elect()
		f.subscribe(id, 1).expect("1", "2", "3")
	}
}
