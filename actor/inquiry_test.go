package raft

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/raftstatus"
)

// slowCapture makes hashes so costly that no member takes one by itself during a test.
func slowCapture() { time.Sleep(110 * time.Millisecond) }

// applyUntilOutvoted applies a command in each tick, and returns the number of ticks after which a
// member is outvoted, or the limit.
func (f *fixture) applyUntilOutvoted(id ID, ticksMax int) int {
	for ticks := range ticksMax {
		if raftstatus.IsOutvoted(f.status(id)) {
			return ticks
		}
		f.propose(f.leader(), "a")
		f.pass(1)
	}
	return ticksMax
}

func TestOtherResultsWithAnEqualStateOnlyWarn(t *testing.T) {
	withHashingGroup(t, slowCapture, func(f *fixture, leader ID, machines hashingJournals) {
		f.pass(20)
		machines[leader].resultSuffix = "in another order"
		if got := f.applyUntilOutvoted(leader, 400); got < 400 {
			f.Fatalf("the leader is outvoted after %d ticks", got)
		}
		f.expectOutvoted()
		f.expectProblem(leader, Problem_DIVERGED, "has other results")
		if got := machines[leader].captures; got < 2 || got > 6 {
			f.Errorf("got %d captures for 25 blocks, want a few", got)
		}
	})
}

func TestOtherResultsRevealAWrongLargeStateAtOnce(t *testing.T) {
	for role, name := range []string{"the leader", "a follower"} {
		t.Run(name, func(t *testing.T) {
			withHashingGroup(t, slowCapture, func(f *fixture, leader ID, machines hashingJournals) {
				f.pass(20)
				wrong := []ID{leader, f.others(leader)[0]}[role]
				machines[wrong].resultSuffix, machines[wrong].salt = "wrong", "wrong"
				f.applyUntilOutvoted(wrong, 18) // one block
				f.expectOutvoted(wrong)
				got := fmt.Sprint(f.status(wrong).Problems)
				if !strings.Contains(got, "another state than this member") {
					f.Errorf("got %s, want a verdict on the state", got)
				}
			})
		})
	}
}

func TestResultsOutvoteAMemberUntilLateHashesAgree(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
		f.pass(20)
		odd := f.others(leader)[0]
		machines[odd].resultSuffix = "in another order"
		for _, id := range f.others(odd) {
			machines[id].err = errTest
		}
		if got := f.applyUntilOutvoted(odd, 400); got < 40 {
			f.Errorf("the member is outvoted after %d ticks, without a wait for the hashes", got)
		}
		f.expectOutvoted(odd)
		machines[leader].err = nil
		f.apply(leader, "b")
		f.pass(400)
		f.expectOutvoted()
	})
}

func TestTheWarningAboutResultsEndsWithARollback(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, _ hashingJournals) {
		canary, old := f.others(leader)[0], f.configure
		f.stop(canary)
		f.configure = func(c *Config) { old(c); c.Version = 1 }
		f.spawnHashing(canary, "another encoding").resultSuffix = "a new field"
		f.applyMany(leader, 20)
		f.pass(200)
		f.expectOutvoted()
		f.expectProblem(leader, Problem_DIVERGED, "has other results")
		done[*SnapshotTaken](f, canary, &TakeSnapshot{})
		f.stop(canary)
		f.configure = old
		f.spawnHashing(canary, "")
		f.pass(40)
		f.expectNoProblem(Problem_DIVERGED)
	})
}

func TestTheLogOfAnOutvotedMemberInMemoryIsBounded(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
		wrong, late := f.others(leader)[0], f.others(leader)[1]
		f.store(wrong).diskAdded = -100 << 20 // it does not know its room
		machines[wrong].salt = "wrong"
		f.applyUntilOutvoted(wrong, 100)
		f.stop(late)
		for count := 1; count <= keptSnapshotsMax; count++ {
			f.apply(leader, "a")
			f.pass(5)
			done[*SnapshotTaken](f, wrong, &TakeSnapshot{})
			if got := f.status(wrong).FirstIndex; (got > 1) != (count == keptSnapshotsMax) {
				f.Fatalf("got the first index %d after %d snapshots", got, count)
			}
		}

		f.stop(leader)
		returned := f.spawnHashing(late, "")
		const stalled = Problem_REPLICATION_STALLED
		f.until("a stall", func() bool { return f.problem(wrong, stalled) != "" })
		f.expectProblem(wrong, stalled, "start a voter that has the right state")
		if returned.restored > 0 {
			f.Error("the outvoted member has sent its snapshot")
		}
	})
}

// The results in the sessions of one member are those of an earlier program.
func TestTheAnswerToARetryIsNotCompared(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
		session, other := f.openSession(leader), machines[f.others(leader)[0]]
		other.resultSuffix = "an old field"
		done[*Proposed](f, leader, inSession(session, 1, 1, "a"))
		f.pass(5)
		other.resultSuffix = ""
		for range 2 {
			f.applyMany(leader, 16)
			f.pass(5)
		}
		f.expectNoProblem(Problem_DIVERGED)
		done[*Proposed](f, leader, inSession(session, 1, 1, "a"))
		f.applyMany(leader, 16)
		f.pass(5)
		f.expectNoProblem(Problem_DIVERGED)
	})
}
