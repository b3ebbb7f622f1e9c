package raft

import (
	"testing"

	"example.com/raftactor/internal/bubbletest"
)

// withMemoryStore runs a test with three members, whose blocks have ten entries.
func withMemoryStore(t *testing.T, newMachine func(ID) Machine, test func(*fixture)) {
	bubbletest.Run(t, func(t *testing.T) {
		f, store := newFixture(t, 1, 2, 3), NewMemoryStore()
		defer func() {
			for _, id := range f.others(0) {
				f.stop(id)
			}
			f.system.Shutdown()
		}()
		f.configure = func(c *Config) { c.Store, c.checksumEntries = store, 10 }
		for id := ID(1); id <= 3; id++ {
			f.spawnWith(id, func() Machine { return newMachine(id) })
		}
		f.elect()
		test(f)
	})
}

func TestAVerdictSurvivesTheRestartOfAnActor(t *testing.T) {
	for name, newMachine := range map[string]func(ID) Machine{
		"the replay has the same wrong results": func(id ID) Machine {
			if id == 2 {
				return &journal{entries: []Command{{Index: 1}}}
			}
			return &journal{}
		},
		"the first hash of the replay is right": func(id ID) Machine {
			j := &hashingJournal{journal: &journal{}}
			j.onHash = func() {
				if id == 2 && len(j.all()) > 10 {
					j.salt = "wrong"
				}
			}
			return j
		},
	} {
		t.Run(name, func(t *testing.T) {
			withMemoryStore(t, newMachine, func(f *fixture) {
				f.applyUntilOutvoted(2, 100)
				f.pass(40)
				f.stop(3) // member 1 alone cannot outvote it anew
				f.stop(2)
				f.spawnWith(2, func() Machine { return newMachine(2) })
				f.pass(100)
				f.expectOutvoted(2)
			})
		})
	}
}

func TestEqualStatesExcuseOnlyEarlierResults(t *testing.T) {
	machines := hashingJournals{}
	withMemoryStore(t, func(id ID) Machine {
		machines[id] = &hashingJournal{journal: &journal{}}
		return machines[id]
	}, func(f *fixture) {
		f.applyMany(f.leader(), 10)
		f.pass(20)
		f.contradict(2, 10, program())
		f.pass(100)
		f.expectOutvoted()

		machines[2].err = errTest
		f.applyMany(f.leader(), 10)
		f.pass(20)
		f.contradict(2, 20, program())
		f.expectOutvoted(2)
	})
}

func TestTheVerdictOfTheOnlyVoterEnds(t *testing.T) {
	withHashingGroup(t, nil, func(f *fixture, leader ID, machines hashingJournals) {
		wrong, other := f.others(leader)[0], f.others(leader)[1]
		machines[wrong].salt = "wrong"
		f.applyUntilOutvoted(wrong, 100)
		for _, id := range []ID{other, leader} {
			f.expectOutvoted(wrong)
			f.ask(leader, remove(id))
			f.pass(100)
			f.stop(id)
		}
		f.expectOutvoted()
		f.apply(wrong, "it serves")
	})
}
