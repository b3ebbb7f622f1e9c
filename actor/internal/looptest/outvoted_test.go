package looptest_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/node"
)

// withMemoryStore runs a test with three members, whose blocks have ten entries.
func withMemoryStore(
	t *testing.T, newMachine func(node.ID) machine.Machine, test func(*actortest.Fixture),
) {
	synctest.Test(t, func(t *testing.T) {
		f, store := actortest.NewFixture(t, 1, 2, 3), memory.NewStore()
		defer func() {
			for _, id := range f.Others(0) {
				f.Stop(id)
			}
			f.System.Shutdown()
		}()
		f.Configure = func(c *config.Config) { c.Store, c.ChecksumEntries = store, 10 }
		for id := node.ID(1); id <= 3; id++ {
			spawnWith(f, id, func() machine.Machine { return newMachine(id) })
		}
		f.Elect()
		test(f)
	})
}

func TestAVerdictSurvivesTheRestartOfAnActor(t *testing.T) {
	for name, newMachine := range map[string]func(node.ID) machine.Machine{
		"the replay has the same wrong state": func(id node.ID) machine.Machine {
			j := &hashingJournal{Journal: &actortest.Journal{}}
			if id == 2 {
				j.salt = "wrong"
			}
			return j
		},
		"the first hash of the replay is right": func(id node.ID) machine.Machine {
			j := &hashingJournal{Journal: &actortest.Journal{}}
			j.onHash = func() {
				if id == 2 && len(j.All()) > 10 {
					j.salt = "wrong"
				}
			}
			return j
		},
	} {
		t.Run(name, func(t *testing.T) {
			withMemoryStore(t, newMachine, func(f *actortest.Fixture) {
				applyUntilOutvoted(f, 2, 100)
				f.Pass(40)
				f.Stop(3) // member 1 alone cannot outvote it anew
				f.Stop(2)
				spawnWith(f, 2, func() machine.Machine { return newMachine(2) })
				f.Pass(100)
				expectOutvoted(f, 2)
			})
		})
	}
}

// restartWithVerdictOnResults starts an outvoted member again, with the memo of release 0.6 for one
// that only results have outvoted.
func restartWithVerdictOnResults(f *actortest.Fixture, id node.ID, m machine.Machine) {
	f.Stop(id)
	storage, err := f.Config(id).Store.Open("g", id)
	if err != nil {
		f.Fatal(err)
	}
	log := storage.Log().(node.MemoLog)
	memo := slices.Clone(log.Memo())
	memo[len(memo)-5] = 1 // before the checksum
	if err := errors.Join(log.SetMemo(memo), storage.Close()); err != nil {
		f.Fatal(err)
	}
	spawnWith(f, id, func() machine.Machine { return m })
}

func TestAStoredVerdictOnResultsNeedsAHashToLast(t *testing.T) {
	journal := func() *actortest.Journal { return &actortest.Journal{} }
	for name, c := range map[string]struct {
		machine machine.Machine
		ticks   int
		want    []node.ID
	}{
		"no hash":          {journal(), 0, nil},
		"a failing hash":   {&hashingJournal{Journal: journal(), err: actortest.ErrTest}, 100, nil},
		"the right hash":   {&hashingJournal{Journal: journal()}, 100, nil},
		"a wrong hash":     {&hashingJournal{Journal: journal(), salt: "x"}, 100, []node.ID{2}},
		"a hash is coming": {&hashingJournal{Journal: journal()}, 0, []node.ID{2}},
	} {
		t.Run(name, func(t *testing.T) {
			withMemoryStore(t, func(id node.ID) machine.Machine {
				return &hashingJournal{Journal: journal(), salt: map[node.ID]string{2: "x"}[id]}
			}, func(f *actortest.Fixture) {
				applyUntilOutvoted(f, 2, 100)
				f.Pass(40)
				restartWithVerdictOnResults(f, 2, c.machine)
				f.Pass(c.ticks)
				expectOutvoted(f, c.want...)
			})
		})
	}
}

func TestTheVerdictOfTheOnlyVoterEnds(t *testing.T) {
	withHashingGroup(t, nil, func(f *actortest.Fixture, leader node.ID, machines hashingJournals) {
		wrong, other := f.Others(leader)[0], f.Others(leader)[1]
		machines[wrong].salt = "wrong"
		applyUntilOutvoted(f, wrong, 100)
		for _, id := range []node.ID{other, leader} {
			expectOutvoted(f, wrong)
			f.Ask(leader, actortest.Remove(id))
			f.Pass(100)
			f.Stop(id)
		}
		expectOutvoted(f)
		f.Apply(wrong, "it serves")
	})
}
