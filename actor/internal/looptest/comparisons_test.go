package looptest_test

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A hashingJournal is a journal with a hash. Its salt stands for a wrong state.
type hashingJournal struct {
	*actortest.Journal
	salt     string
	err      error
	onHash   func()
	captures int
	// resultSuffix changes the results, and not the state.
	resultSuffix string
}

func (j *hashingJournal) Apply(c machine.Command) ([]byte, error) {
	result, err := j.Journal.Apply(c)
	return append(slices.Clip(result), j.resultSuffix...), err
}

func (j *hashingJournal) HashState() func() (uint64, error) {
	if j.captures++; j.onHash != nil {
		j.onHash()
	}
	state, err := fmt.Sprint(actortest.Texts(j.All()), j.salt), j.err
	return func() (uint64, error) {
		h := fnv.New64a()
		h.Write([]byte(state))
		return h.Sum64(), err
	}
}

// spawnWith starts a member with any machine.
func spawnWith(f *actortest.Fixture, id node.ID, newMachine func() machine.Machine) {
	f.Helper()
	pid, err := spawn.RaftActor(f.Home(id).Root, f.Config(id), newMachine)
	if err != nil {
		f.Fatal(err)
	}
	f.PIDs[id] = pid
	f.Settle()
}

func spawnHashing(f *actortest.Fixture, id node.ID, salt string) *hashingJournal {
	j := &hashingJournal{Journal: &actortest.Journal{}, salt: salt}
	spawnWith(f, id, func() machine.Machine { return j })
	return j
}

// findProblem returns the text of a member's problem of a kind, or "".
func findProblem(f *actortest.Fixture, id node.ID, kind raftpb.Problem_Kind) string {
	problems := f.Status(id).Problems
	if k := slices.IndexFunc(problems, func(p *raftpb.Problem) bool {
		return p.Kind == kind
	}); k >= 0 {
		return problems[k].Detail
	}
	return ""
}

func expectProblem(f *actortest.Fixture, id node.ID, kind raftpb.Problem_Kind, text string) {
	f.Helper()
	if got := findProblem(f, id, kind); !strings.Contains(got, text) {
		f.Fatalf("member %d: got the problem %q, want %v with %q", id, got, kind, text)
	}
}

func expectNoProblem(f *actortest.Fixture, kind raftpb.Problem_Kind) {
	f.Helper()
	for _, id := range f.Others(0) {
		if got := findProblem(f, id, kind); got != "" {
			f.Fatalf("member %d: got the problem %q, want none", id, got)
		}
	}
}

type hashingJournals map[node.ID]*hashingJournal

// withHashingGroup runs a test in a bubble, because members hash less often if it takes time.
func withHashingGroup(
	t *testing.T, onHash func(), test func(*actortest.Fixture, node.ID, hashingJournals),
) {
	synctest.Test(t, func(t *testing.T) {
		f, machines := actortest.NewFixture(t, 1, 2, 3), hashingJournals{}
		defer func() {
			for _, id := range f.Others(0) {
				f.Stop(id)
			}
			f.System.Shutdown()
		}()
		f.Configure = func(c *config.Config) { c.ChecksumEntries, c.RetainEntries = 16, -1 }
		for id := node.ID(1); id <= 3; id++ {
			machines[id] = spawnHashing(f, id, "")
			machines[id].onHash = onHash
		}
		test(f, f.Elect(), machines)
	})
}

func TestAnotherStateAfterARestartIsReportedUntilItEnds(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, _ hashingJournals) {
		f.Apply(leader, "a", "b")
		f.Pass(100)
		wrong := f.Others(leader)[0]
		f.Stop(wrong)
		spawnHashing(f, wrong, "wrong")
		f.Pass(20)
		expectProblem(f, leader, raftpb.Problem_DIVERGED,
			fmt.Sprintf("member %d has another state", wrong))
		expectProblem(f, wrong, raftpb.Problem_DIVERGED, "has another state")
		f.Apply(wrong, "no member has stopped")

		f.Stop(wrong)
		spawnHashing(f, wrong, "")
		f.Pass(20)
		expectNoProblem(f, raftpb.Problem_DIVERGED)
	})
}

func TestAMemberWhoseStateAMajorityContradictsNeitherLeadsNorIsReady(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, wrong node.ID, machines hashingJournals) {
		isReady := func(id node.ID) bool {
			return raftstatus.IsReady(f.Status(id))
		}
		machines[wrong].salt = "wrong"
		f.Apply(wrong, "a")
		f.Pass(400)
		if s := f.Status(wrong); s.Role == raftpb.Status_LEADER || s.UnfitReason != causeDiverged {
			f.Errorf("got %v, want a follower with the cause", s)
		}
		if got := f.Status(f.Leader()).Members[wrong-1]; !got.MachineStalled {
			f.Errorf("got %v at the leader, want a fault of the machine", got)
		}
		if got := raftstatus.OwnFault(f.Status(wrong)); got.Applies() {
			f.Errorf("got the fault %v, want one of its machine", got)
		}
		for id := node.ID(1); id <= 3; id++ {
			if got := isReady(id); got == (id == wrong) {
				f.Errorf("member %d is ready: %v; member %d has the wrong state", id, got, wrong)
			}
		}

		machines[wrong].salt = ""
		f.Apply(f.Leader(), "b")
		f.Pass(400)
		if !isReady(wrong) || f.Status(wrong).UnfitReason != "" {
			f.Errorf("got %v after the states have become equal", f.Status(wrong))
		}
	})
}

func TestOnlyEqualStatesOfAMajorityOfVotersMakeAMemberUnfit(t *testing.T) {
	for name, differ := range map[string]func(*actortest.Fixture, []node.ID, hashingJournals){
		"all three differ": func(_ *actortest.Fixture, others []node.ID, machines hashingJournals) {
			machines[others[0]].salt, machines[others[1]].salt = "one", "another"
		},
		"one of the two is a learner": func(
			f *actortest.Fixture, others []node.ID, machines hashingJournals,
		) {
			actortest.Done[*raftpb.MembersChanged](f, f.Leader(), &raftpb.ChangeMembers{
				Change: raftpb.ChangeMembers_DEMOTE, Id: uint64(others[0]),
			})
			machines[others[0]].salt, machines[others[1]].salt = "one", "one"
		},
	} {
		t.Run(name, func(t *testing.T) {
			withHashingGroup(t, nil,
				func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
					differ(f, f.Others(leader), machines)
					f.Apply(leader, "a")
					f.Pass(400)
					expectProblem(f, leader, raftpb.Problem_DIVERGED, "has another state")
					if s := f.Status(leader); s.UnfitReason != "" || !raftstatus.IsReady(s) {
						f.Errorf("got %v, want a fit and ready member", s)
					}
				})
		})
	}
}

func TestALostHashIsSentAgain(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, _ hashingJournals) {
		f.Pass(100)
		wrong, other := f.Others(leader)[0], f.Others(leader)[1]
		f.Stop(wrong)
		f.Network.CutWay(wrong, other)
		spawnHashing(f, wrong, "wrong")
		f.Pass(10)
		f.Network.Heal()
		f.Pass(30)
		expectProblem(f, other, raftpb.Problem_DIVERGED, "has another state")
	})
}

func TestStatesAreComparedWithoutAPause(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		machines[leader].salt = "wrong"
		f.Until("a difference", func() bool {
			f.ApplyMany(leader, 100)
			return findProblem(f, leader, raftpb.Problem_DIVERGED) != ""
		})
	})
}

func TestAnIdleGroupHashesNothing(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		f.Apply(leader, "a")
		f.Until("a hash of the command", func() bool {
			before := machines[leader].captures
			f.Pass(400)
			return machines[leader].captures == before
		})
		for _, j := range machines {
			j.onHash = func() { f.Error("an idle group has captured its state") }
		}
		f.Pass(400)
		expectNoProblem(f, raftpb.Problem_DIVERGED)
	})
}

func TestASlowHashIsRare(t *testing.T) {
	slow := func() { time.Sleep(110 * time.Millisecond) }
	withHashingGroup(t, slow, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		for range 20 {
			f.ApplyMany(leader, 50)
			f.Pass(10)
		}
		for id, j := range machines {
			if j.captures != 1 {
				f.Errorf("member %d: got %d captures, want 1", id, j.captures)
			}
		}
		follower := f.Others(leader)[0]
		f.Stop(follower)
		spawnHashing(f, follower, "wrong")
		f.Pass(20)
		expectProblem(f, follower, raftpb.Problem_DIVERGED, "has another state")
	})
}

func TestASlowHashShowsAWrongLeader(t *testing.T) {
	withHashingGroup(t, slowCapture,
		func(f *actortest.Fixture, wrong node.ID, machines hashingJournals) {
			f.Apply(wrong, "all members measure their capture")
			f.Pass(100)
			machines[wrong].salt = "wrong"
			f.ApplyMany(wrong, 6000) // earns the budget for the next hash
			f.Pass(400)
			if s := f.Status(wrong); s.UnfitReason != causeDiverged {
				f.Errorf("got %v, want an outvoted member", s)
			}
		})
}

func TestStatesWithoutAComparableHashDoNotDiffer(t *testing.T) {
	for name, change := range map[string]func(*actortest.Fixture, *hashingJournal){
		"an error": func(_ *actortest.Fixture, j *hashingJournal) { j.err = actortest.ErrTest },
		"a panic": func(_ *actortest.Fixture, j *hashingJournal) {
			j.onHash = func() { panic("test") }
		},
		"another version": func(f *actortest.Fixture, _ *hashingJournal) {
			f.Configure = func(c *config.Config) { c.Version = 1 }
		},
	} {
		t.Run(name, func(t *testing.T) {
			withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, _ hashingJournals) {
				id, j := f.Others(leader)[0],
					&hashingJournal{Journal: &actortest.Journal{}, salt: "other"}
				f.Stop(id)
				change(f, j)
				spawnWith(f, id, func() machine.Machine { return j })
				f.Pass(100)
				if j.captures == 0 || !f.IsThere(id) {
					f.Errorf("got %d captures, and running: %t", j.captures, f.IsThere(id))
				}
				expectNoProblem(f, raftpb.Problem_DIVERGED)
			})
		})
	}
}

func TestAReceivedSnapshotGetsAHashOfItsOwn(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		late, other := f.Others(leader)[0], f.Others(leader)[1]
		f.Pass(20)
		for _, id := range []node.ID{leader, other} {
			f.Network.CutWay(id, late)
		}
		f.Apply(leader, "a")
		actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
		f.Network.Heal()
		f.Until("a restore", func() bool { return machines[late].Restored > 0 })
		f.Pass(100)
		expectNoProblem(f, raftpb.Problem_DIVERGED)
	})
}
