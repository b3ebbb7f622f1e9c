package raft

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/bubbletest"

	"example.com/raftactor/internal/raftstatus"
)

// A hashingJournal is a journal with a hash. Its salt stands for a wrong state.
type hashingJournal struct {
	*journal
	salt     string
	err      error
	onHash   func()
	captures int
	// resultSuffix changes the results, and not the state.
	resultSuffix string
}

func (j *hashingJournal) Apply(c Command) ([]byte, error) {
	result, err := j.journal.Apply(c)
	return append(slices.Clip(result), j.resultSuffix...), err
}

func (j *hashingJournal) HashState() func() (uint64, error) {
	if j.captures++; j.onHash != nil {
		j.onHash()
	}
	state, err := fmt.Sprint(texts(j.all()), j.salt), j.err
	return func() (uint64, error) {
		h := fnv.New64a()
		h.Write([]byte(state))
		return h.Sum64(), err
	}
}

// spawnWith starts a member with any machine.
func (f *fixture) spawnWith(id ID, newMachine func() Machine) {
	f.Helper()
	pid, err := Spawn(f.home(id).Root, f.config(id), newMachine)
	if err != nil {
		f.Fatal(err)
	}
	f.pids[id] = pid
	f.settle()
}

func (f *fixture) spawnHashing(id ID, salt string) *hashingJournal {
	j := &hashingJournal{journal: &journal{}, salt: salt}
	f.spawnWith(id, func() Machine { return j })
	return j
}

// problem returns the text of a member's problem of a kind, or "".
func (f *fixture) problem(id ID, kind Problem_Kind) string {
	problems := f.status(id).Problems
	if k := slices.IndexFunc(problems, func(p *Problem) bool { return p.Kind == kind }); k >= 0 {
		return problems[k].Detail
	}
	return ""
}

func (f *fixture) expectProblem(id ID, kind Problem_Kind, text string) {
	f.Helper()
	if got := f.problem(id, kind); !strings.Contains(got, text) {
		f.Fatalf("member %d: got the problem %q, want %v with %q", id, got, kind, text)
	}
}

func (f *fixture) expectNoProblem(kind Problem_Kind) {
	f.Helper()
	for _, id := range f.others(0) {
		if got := f.problem(id, kind); got != "" {
			f.Fatalf("member %d: got the problem %q, want none", id, got)
		}
	}
}

type hashingJournals map[ID]*hashingJournal

// withHashingGroup runs a test in a bubble, because members hash less often if it takes time.
func withHashingGroup(t *testing.T, onHash func(), test func(*fixture, ID, hashingJournals)) {
	bubbletest.Run(t, func(t *testing.T) {
		f, machines := newFixture(t, 1, 2, 3), hashingJournals{}
		defer func() {
			for _, id := range f.others(0) {
				f.stop(id)
			}
			f.system.Shutdown()
		}()
		f.configure = func(c *Config) { c.checksumEntries, c.RetainEntries = 16, -1 }
		for id := ID(1); id <= 3; id++ {
			machines[id] = f.spawnHashing(id, "")
			machines[id].onHash = onHash
		}
		test(f, f.elect(), machines)
	})
}

func TestAnotherStateAfterARestartIsReportedUntilItEnds(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, _ hashingJournals) {
		f.apply(leader, "a", "b")
		f.pass(100)
		wrong := f.others(leader)[0]
		f.stop(wrong)
		f.spawnHashing(wrong, "wrong")
		f.pass(20)
		f.expectProblem(leader, Problem_DIVERGED, fmt.Sprintf("member %d has another state", wrong))
		f.expectProblem(wrong, Problem_DIVERGED, "has another state")
		f.apply(wrong, "no member has stopped")

		f.stop(wrong)
		f.spawnHashing(wrong, "")
		f.pass(20)
		f.expectNoProblem(Problem_DIVERGED)
	})
}

func TestAMemberWhoseStateAMajorityContradictsNeitherLeadsNorIsReady(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, wrong ID, machines hashingJournals) {
		isReady := func(id ID) bool {
			return !errors.Is(&UnhealthyError{Problems: f.status(id).Problems}, ErrNotReady)
		}
		machines[wrong].salt = "wrong"
		f.apply(wrong, "a")
		f.pass(400)
		if s := f.status(wrong); s.Role == Status_LEADER || s.UnfitReason != causeDiverged {
			f.Errorf("got %v, want a follower with the cause", s)
		}
		if got := f.status(f.leader()).Members[wrong-1]; !got.MachineStalled {
			f.Errorf("got %v at the leader, want a fault of the machine", got)
		}
		if got := raftstatus.OwnFault(f.status(wrong)); got.Applies() {
			f.Errorf("got the fault %v, want one of its machine", got)
		}
		for id := ID(1); id <= 3; id++ {
			if got := isReady(id); got == (id == wrong) {
				f.Errorf("member %d is ready: %v; member %d has the wrong state", id, got, wrong)
			}
		}

		machines[wrong].salt = ""
		f.apply(f.leader(), "b")
		f.pass(400)
		if !isReady(wrong) || f.status(wrong).UnfitReason != "" {
			f.Errorf("got %v after the states have become equal", f.status(wrong))
		}
	})
}

func TestOnlyEqualStatesOfAMajorityOfVotersMakeAMemberUnfit(t *testing.T) {
	for name, differ := range map[string]func(*fixture, []ID, hashingJournals){
		"all three differ": func(_ *fixture, others []ID, machines hashingJournals) {
			machines[others[0]].salt, machines[others[1]].salt = "one", "another"
		},
		"one of the two is a learner": func(f *fixture, others []ID, machines hashingJournals) {
			done[*MembersChanged](f, f.leader(), &ChangeMembers{
				Change: ChangeMembers_DEMOTE, Id: uint64(others[0]),
			})
			machines[others[0]].salt, machines[others[1]].salt = "one", "one"
		},
	} {
		t.Run(name, func(t *testing.T) {
			withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
				differ(f, f.others(leader), machines)
				f.apply(leader, "a")
				f.pass(400)
				f.expectProblem(leader, Problem_DIVERGED, "has another state")
				if s := f.status(leader); s.UnfitReason != "" || !raftstatus.IsReady(s) {
					f.Errorf("got %v, want a fit and ready member", s)
				}
			})
		})
	}
}

func TestALostHashIsSentAgain(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, _ hashingJournals) {
		f.pass(100)
		wrong, other := f.others(leader)[0], f.others(leader)[1]
		f.stop(wrong)
		f.network.cutWay(wrong, other)
		f.spawnHashing(wrong, "wrong")
		f.pass(10)
		f.network.heal()
		f.pass(30)
		f.expectProblem(other, Problem_DIVERGED, "has another state")
	})
}

func TestStatesAreComparedWithoutAPause(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
		machines[leader].salt = "wrong"
		f.until("a difference", func() bool {
			f.applyMany(leader, 100)
			return f.problem(leader, Problem_DIVERGED) != ""
		})
	})
}

func TestAnIdleGroupHashesNothing(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
		f.apply(leader, "a")
		f.until("a hash of the command", func() bool {
			before := machines[leader].captures
			f.pass(400)
			return machines[leader].captures == before
		})
		for _, j := range machines {
			j.onHash = func() { f.Error("an idle group has captured its state") }
		}
		f.pass(400)
		f.expectNoProblem(Problem_DIVERGED)
	})
}

func TestASlowHashIsRareAndNotForTheLeader(t *testing.T) {
	slow := func() { time.Sleep(110 * time.Millisecond) }
	withHashingGroup(t, slow, func(f *fixture, leader ID, machines hashingJournals) {
		for range 20 {
			f.applyMany(leader, 50)
			f.pass(10)
		}
		for id, j := range machines {
			if j.captures != 1 {
				f.Errorf("member %d: got %d captures, want 1", id, j.captures)
			}
		}
		follower := f.others(leader)[0]
		f.stop(follower)
		f.spawnHashing(follower, "wrong")
		f.pass(20)
		f.expectProblem(follower, Problem_DIVERGED, "has another state")
		if got := machines[leader].captures; got != 1 {
			f.Errorf("got %d captures of the leader, want 1", got)
		}
	})
}

func TestStatesWithoutAComparableHashDoNotDiffer(t *testing.T) {
	for name, change := range map[string]func(*fixture, *hashingJournal){
		"an error": func(_ *fixture, j *hashingJournal) { j.err = errTest },
		"a panic":  func(_ *fixture, j *hashingJournal) { j.onHash = func() { panic("test") } },
		"another version": func(f *fixture, _ *hashingJournal) {
			f.configure = func(c *Config) { c.Version = 1 }
		},
	} {
		t.Run(name, func(t *testing.T) {
			withHashingGroup(t, nil, func(f *fixture, leader ID, _ hashingJournals) {
				id, j := f.others(leader)[0], &hashingJournal{journal: &journal{}, salt: "other"}
				f.stop(id)
				change(f, j)
				f.spawnWith(id, func() Machine { return j })
				f.pass(100)
				if j.captures == 0 || !f.isThere(id) {
					f.Errorf("got %d captures, and running: %t", j.captures, f.isThere(id))
				}
				f.expectNoProblem(Problem_DIVERGED)
			})
		})
	}
}

func TestAReceivedSnapshotGetsAHashOfItsOwn(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
		late, other := f.others(leader)[0], f.others(leader)[1]
		f.pass(20)
		for _, id := range []ID{leader, other} {
			f.network.cutWay(id, late)
		}
		f.apply(leader, "a")
		done[*SnapshotTaken](f, leader, &TakeSnapshot{})
		f.network.heal()
		f.until("a restore", func() bool { return machines[late].restored > 0 })
		f.pass(100)
		f.expectNoProblem(Problem_DIVERGED)
	})
}
