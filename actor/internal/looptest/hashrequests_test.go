package looptest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// slowCapture makes hashes so costly that no member takes one by itself during a test.
func slowCapture() { time.Sleep(110 * time.Millisecond) }

// applyUntilOutvoted applies a command in each tick, and returns the number of ticks after which a
// member is outvoted, or the limit.
func applyUntilOutvoted(f *actortest.Fixture, id node.ID, ticksMax int) int {
	for ticks := range ticksMax {
		if raftstatus.IsOutvoted(f.Status(id)) {
			return ticks
		}
		f.Propose(f.Leader(), "a")
		f.Pass(1)
	}
	return ticksMax
}

func TestOtherResultsWithAnEqualStateOnlyWarn(t *testing.T) {
	withHashingGroup(t, slowCapture,
		func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
			f.Pass(20)
			machines[leader].resultSuffix = "in another order"
			if got := applyUntilOutvoted(f, leader, 400); got < 400 {
				f.Fatalf("the leader is outvoted after %d ticks", got)
			}
			expectOutvoted(f)
			expectProblem(f, leader, raftpb.Problem_DIVERGED, "has other results")
			if got := machines[leader].captures; got < 2 || got > 6 {
				f.Errorf("got %d captures for 25 blocks, want a few", got)
			}
		})
}

func TestOtherResultsRevealAWrongLargeStateAtOnce(t *testing.T) {
	for role, name := range []string{"the leader", "a follower"} {
		t.Run(name, func(t *testing.T) {
			withHashingGroup(t, slowCapture,
				func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
					f.Pass(20)
					wrong := []node.ID{leader, f.Others(leader)[0]}[role]
					machines[wrong].resultSuffix, machines[wrong].salt = "wrong", "wrong"
					applyUntilOutvoted(f, wrong, 18) // one block
					expectOutvoted(f, wrong)
					got := fmt.Sprint(f.Status(wrong).Problems)
					if !strings.Contains(got, "another state than this member") {
						f.Errorf("got %s, want a verdict on the state", got)
					}
				})
		})
	}
}

func TestOtherResultsOnlyWarnWhileHashesAreMissing(t *testing.T) {
	for name, failing := range map[string][]int{"its own": {0}, "those of the others": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			withHashingGroup(t, nil,
				func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
					f.Pass(20)
					ids := append(f.Others(leader), leader)
					machines[ids[0]].resultSuffix = "in another order"
					for _, k := range failing {
						machines[ids[k]].err = actortest.ErrTest
					}
					if got := applyUntilOutvoted(f, ids[0], 400); got < 400 {
						f.Errorf("the member is outvoted after %d ticks", got)
					}
					expectProblem(f, ids[0], raftpb.Problem_DIVERGED, "has other results")
				})
		})
	}
}

func TestTheWarningAboutResultsEndsWithARollback(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, _ hashingJournals) {
		canary, old := f.Others(leader)[0], f.Configure
		f.Stop(canary)
		f.Configure = func(c *config.Config) { old(c); c.Version = 1 }
		spawnHashing(f, canary, "another encoding").resultSuffix = "a new field"
		f.ApplyMany(leader, 20)
		f.Pass(200)
		expectOutvoted(f)
		expectProblem(f, leader, raftpb.Problem_DIVERGED, "has other results")
		actortest.Done[*raftpb.SnapshotTaken](f, canary, &raftpb.TakeSnapshot{})
		f.Stop(canary)
		f.Configure = old
		spawnHashing(f, canary, "")
		f.Pass(40)
		expectNoProblem(f, raftpb.Problem_DIVERGED)
	})
}

func TestTheLogOfAnOutvotedMemberInMemoryIsBounded(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		wrong, late := f.Others(leader)[0], f.Others(leader)[1]
		f.Store(wrong).DiskAdded = -100 << 20 // it does not know its room
		machines[wrong].salt = "wrong"
		applyUntilOutvoted(f, wrong, 100)
		f.Stop(late)
		for count := 1; count <= keptSnapshotsMax; count++ {
			f.Apply(leader, "a")
			f.Pass(5)
			actortest.Done[*raftpb.SnapshotTaken](f, wrong, &raftpb.TakeSnapshot{})
			if got := f.Status(wrong).FirstIndex; (got > 1) != (count == keptSnapshotsMax) {
				f.Fatalf("got the first index %d after %d snapshots", got, count)
			}
		}

		f.Stop(leader)
		returned := spawnHashing(f, late, "")
		const stalled = raftpb.Problem_REPLICATION_STALLED
		f.Until("a stall", func() bool { return findProblem(f, wrong, stalled) != "" })
		expectProblem(f, wrong, stalled, "start a voter that has the right state")
		if returned.Restored > 0 {
			f.Error("the outvoted member has sent its snapshot")
		}
	})
}

// The results in the sessions of one member are those of an earlier program.
func TestTheAnswerToARetryIsNotCompared(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		session, other := f.OpenSession(leader), machines[f.Others(leader)[0]]
		other.resultSuffix = "an old field"
		actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(session, 1, 1, "a"))
		f.Pass(5)
		other.resultSuffix = ""
		for range 2 {
			f.ApplyMany(leader, 16)
			f.Pass(5)
		}
		expectNoProblem(f, raftpb.Problem_DIVERGED)
		actortest.Done[*raftpb.Proposed](f, leader, actortest.InSession(session, 1, 1, "a"))
		f.ApplyMany(leader, 16)
		f.Pass(5)
		expectNoProblem(f, raftpb.Problem_DIVERGED)
	})
}

func TestResultsAreComparedAlthoughEachBlockHasARetry(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		session := f.OpenSession(leader)
		machines[f.Others(leader)[0]].resultSuffix = "wrong"
		for sequence := uint64(1); sequence <= 16; sequence++ {
			for range 2 {
				command := actortest.InSession(session, sequence, sequence, "a")
				actortest.Done[*raftpb.Proposed](f, leader, command)
			}
		}
		f.Pass(5)
		expectProblem(f, leader, raftpb.Problem_DIVERGED, "has other results")
	})
}
