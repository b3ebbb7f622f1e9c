package raftcluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/founding"
	"example.com/raftactor/internal/harness/simtest"
)

func TestEmptyFoundersJoinTheClusterThatRuns(t *testing.T) {
	for name, c := range map[string]struct {
		founders int
		grow     func(*estate)
	}{
		"Join names all founders": {3, func(e *estate) { e.growTo(6) }},
		"a lone founder":          {1, func(e *estate) { e.growTo(4) }},
		"Join names a process that has gone": {3, func(e *estate) {
			first := e.grow(e.machines[2])
			e.grow(e.grow(e.grow(first)))
			e.stop(first)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, c.founders, func(e *estate) {
				c.grow(e)
				founders := e.machines[:c.founders]
				e.stopInTurn(founders...)
				time.Sleep(10 * time.Second)
				e.wipe(founders...)
				e.keepsLeases(func() { e.start(founders...) })
			})
		})
	}
}

func TestFoundersStartAgainAfterAnOrderlyStopOfAll(t *testing.T) {
	// The machines of an inner list stop at the same time.
	for _, order := range [][][]int{
		{{0}, {1}, {2}, {3}, {4}},
		{{4}, {3}, {2}, {1}, {0}},
		{{0}, {1}, {2}, {3}, {4}, {5}},
		{{0}, {1}, {3}, {4}, {2}},
		{{0, 1}, {2, 3, 4}},
		{{0, 1, 2, 3, 4, 5}},
	} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			simulate(t, 3, func(e *estate) {
				e.growTo(len(slices.Concat(order...)))
				before := e.machines[0].node.token(e.T, "g")
				for _, together := range order {
					var machines []*machine
					for _, i := range together {
						machines = append(machines, e.machines[i])
					}
					e.stop(machines...)
				}
				e.start(e.machines[:3]...)
				group, err := e.machines[0].node.provider.Group(e.Context())
				founded := e.settle()
				if after := e.machines[0].node.token(e.T, "g"); after <= before {
					e.Errorf("got the token %d after %d", after, before)
				}
				select {
				case <-group.Done():
					e.Error("the group for the admin page has ended")
				default:
				}
				status, _ := group.Status(e.Context())
				if err != nil || status.GetGroupId() != founded {
					e.Errorf("the admin page has %v and %v, want %x", status, err, founded)
				}

				e.start(e.machines[3:]...) // they may be a majority of the former group
				if grown := e.settle(); grown != founded {
					e.Errorf("got the group %x, want %x", grown, founded)
				}
				e.awaitHealth()
			})
		})
	}
}

// withoutVotes grows a cluster to eight, and restarts the founders, so that they are learners.
// None returns before all have left, because a free vote goes to any learner that asks first.
func withoutVotes(e *estate) (founders, others []*machine) {
	e.growTo(8)
	founders, others = e.machines[:3], e.machines[3:]
	for _, m := range founders {
		e.stop(m)
		time.Sleep(time.Second)
	}
	e.start(founders...)
	e.settle()
	status, err := founders[0].node.provider.group().Status(e.Context())
	if err != nil {
		e.Fatal(err)
	}
	for _, m := range status.Members {
		if m.Voter == (m.Id <= founding.FounderIDMax) {
			e.Fatalf("got the members %v, want all but the founders to vote", status.Members)
		}
	}
	return founders, others
}

func TestFoundersThatCrashOrAreCutOffFoundNothing(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		founders, others := withoutVotes(e)
		before := e.settle()
		for _, founder := range founders {
			for _, other := range others {
				founder.Cut(other.Process)
			}
		}
		time.Sleep(20 * time.Second)
		e.crash(founders...)
		e.start(founders...)
		time.Sleep(20 * time.Second)
		founders[0].node.awaitProblem(e.T, "shut the founders down and start them again")
		founders[0].node.awaitProblem(e.T, others[4].Address) // in NO_LEADER
		for _, founder := range founders {
			founder.Heal()
		}
		if after := e.settle(); after != before {
			e.Errorf("got the group %x, want %x", after, before)
		}

		e.crash(others...)
		founders[0].node.awaitProblem(e.T, "shut the founders down and start them again")
		e.stopInTurn(founders...)
		e.start(founders...)
		e.settle()
	})
}

func TestAVoterThatWasCutOffVotesAgain(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		last := e.grow(e.machines...)
		last.node.awaitMembers(e.T, 4)
		last.Silence()
		e.machines[0].node.awaitMembers(e.T, 3)
		last.Heal()
		e.machines[0].node.awaitMembers(e.T, 4)
		e.settle()
	})
}

func TestTwoClustersThatMeetReportItAndBecomeOne(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		founders, others := e.machines[:3], e.machines[3:]
		e.stopInTurn(founders...)
		for _, founder := range founders {
			for _, other := range others {
				founder.Cut(other.Process)
			}
		}
		e.setSplit(true)
		e.wipe(founders...)
		e.start(founders...)
		settle(e.T, founders[0].node, founders[1].node, founders[2].node)
		// The older cluster now gives the higher tokens.
		e.stop(others[0])
		e.start(others[0])
		settle(e.T, others[0].node, others[1].node, others[2].node)
		var fences []Token
		for i := range 30 {
			fences = append(fences, others[0].node.token(e.T, fmt.Sprint(i)))
		}

		for _, founder := range founders {
			founder.Heal()
		}
		time.Sleep(time.Second)
		e.setSplit(false)
		others[0].node.awaitProblem(e.T, "another cluster of this name runs at "+founders[0].Address)
		founders[0].node.awaitProblem(e.T, "GROUP_CONFLICT")
		e.settle()
		e.awaitHealth()
		for i, fence := range fences {
			if token := founders[0].node.token(e.T, fmt.Sprint(i)); token <= fence {
				e.Errorf("grain %d: got the token %d after %d", i, token, fence)
			}
		}
	})
}

func TestAFounderOnAnOldCopyGivesWay(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		first := e.machines[0]
		old := e.foundAgainAfterCopying(first)
		e.growTo(6)
		e.stopInTurn(e.machines[2], first)
		e.settle()
		first.options.Raft.Dir = old
		e.keepsLeases(func() { e.start(first) })
	})
}

func TestALateReturnerInJoinStopsNoGrain(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		founders, late := e.machines[:3], e.machines[5]
		e.stopInTurn(e.machines...)
		e.start(founders...)
		e.settle()
		for range 3 {
			e.grow(founders[0], late)
		}
		e.stopInTurn(founders...)
		e.settle()
		leases := e.leases()
		e.start(late)
		time.Sleep(time.Minute)
		e.expectValid(leases)
		e.machines[6].node.awaitProblem(e.T, late.Address+": unless it joins this one")
		e.stop(late)
		e.wipe(late)
		late.options.Raft.Join = e.machines[6].Address
		e.start(late)
		e.settle()
		e.awaitHealth()
		e.expectValid(leases)
	})
}

func TestProcessesRememberAFounderThatJoinDoesNotName(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		others := e.machines[3:]
		for i, m := range others { // as a host name for all processes may resolve
			m.options.Raft.Join = others[(i+1)%3].Address
		}
		e.stopInTurn(e.machines...)
		e.start(e.machines[:3]...)
		e.settle()
		e.keepsLeases(func() { e.start(others...) })
	})
}

func TestANewFoundingOutwaitsTheLeasesOfALostOne(t *testing.T) {
	simulateWith(t, 3, Options{Lease: 30 * time.Second}, func(e *estate) {
		for _, m := range e.machines { // an orderly stop in the past proves nothing
			e.stop(m)
			e.start(m)
			e.settle()
		}
		founders, last := e.machines[:3], e.grow(e.machines...)
		e.watchGrain(last.node.grain())
		last.Silence()
		e.crash(founders[:2]...)
		e.wipe(founders[:2]...)
		e.start(founders[:2]...)
		time.Sleep(40 * time.Second)
		last.Heal()
		e.settle()
	})
}

func TestFoundersThatVoteInDifferentFoundingsStartAgain(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(5)
		m := e.machines
		old := e.foundAgainAfterCopying(m[2]) // its voters are 3, 4 and 5
		time.Sleep(5 * time.Second)
		e.stopInTurn(m[0], m[2], m[1], m[3], m[4]) // its voters are 2, 4 and 5
		m[2].options.Raft.Dir = old
		e.start(m[:3]...)
		e.settle()
	})
}

func TestAClusterThatHasYieldedTakesNoLeaseWhileTheOtherLacksALeader(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		for len(e.machines) < 6 {
			e.grow(e.machines[0])
		}
		founders, others := e.machines[:3], e.machines[3:]
		e.stopInTurn(founders...)
		for _, founder := range founders {
			founder.Cut(others[0].Process, others[1].Process, others[2].Process)
		}
		e.setSplit(true)
		e.wipe(founders...)
		e.start(founders...)
		settle(e.T, founders[0].node, founders[1].node, founders[2].node)
		for _, founder := range founders {
			founder.Heal()
		}
		time.Sleep(5 * time.Second)
		e.watchGrain(founders[1].node.grain())
		e.setSplit(false)
		founders[0].Cut(founders[1].Process, founders[2].Process) // the others know only this one
		time.Sleep(30 * time.Second)
		founders[0].Heal()
		e.settle()
	})
}

func TestOneFounderThatRestartsInAnOutageKeepsItsVote(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		e.stop(e.machines[2]) // it returns as a learner
		time.Sleep(time.Second)
		e.start(e.machines[2])
		before := e.settle()
		e.crash(e.machines[3:]...)
		e.stop(e.machines[0])
		e.start(e.machines[0])
		time.Sleep(20 * time.Second)
		e.start(e.machines[3])
		if after := e.settle(); after != before {
			e.Errorf("got the group %x, want %x", after, before)
		}
	})
}

func TestFoundersWaitForVotersThatComeALittleLater(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(5)
		e.stopInTurn(e.machines...)
		e.start(e.machines[:3]...)
		time.Sleep(2 * time.Second)
		status, err := e.machines[2].node.provider.group().Status(e.Context())
		if status.GetGroupId() == 0 {
			e.Errorf("got %v and %v, want the data of the last voter among the founders", status, err)
		}
	})
}

// The older founding runs when the newer one returns, whose processes know nothing of it.
func TestAnOlderFoundingEndsItsLeasesBeforeTheNewerOneGivesAny(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		founders, others := e.machines[:3], e.machines[3:]
		e.stopInTurn(e.machines...)
		e.start(founders...)
		e.settle()
		e.stopInTurn(founders...)
		e.start(others...)
		e.settle()
		e.start(founders...)
		e.settle()
	})
}

func TestEmptyFoundersJoinOverSlowLinks(t *testing.T) {
	slow := Options{Lease: 10 * time.Second}
	slow.Raft.Limits.ElectionTimeout = 3 * time.Second
	simulateWith(t, 3, slow, func(e *estate) {
		e.growTo(6)
		founders := e.machines[:3]
		e.stopInTurn(founders...)
		e.wipe(founders...)
		for _, m := range founders {
			m.SetLink(simtest.Link{Delay: 300 * time.Millisecond})
		}
		e.settle()
		e.keepsLeases(func() { e.start(founders...) })
	})
}

func TestAClientFollowsANewFounding(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		client := configure(e.T, e.machines[0].options)
		client.startSimulated(e.T, false)
		before := client.token(e.T, "g")
		e.stopInTurn(e.machines...)
		e.wipe(e.machines...)
		e.start(e.machines...)
		if after := client.token(e.T, "g"); after <= before {
			e.Errorf("got the token %d after %d", after, before)
		}
	})
}

func TestAMemberThatIsRemovedBeforeItsFirstEntryJoinsAgainWithoutAWarning(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		warnings := e.recordWarnings()
		m := e.newMachine(e.world.Process())
		m.options.Raft.Join = addressesOf(e.machines)
		m.SetLink(simtest.Link{Delay: 50 * time.Millisecond})
		e.mu.Lock()
		e.machines = append(e.machines, m)
		e.mu.Unlock()
		e.start(m)
		m.Silence()
		own, err := m.node.provider.group().Status(e.Context())
		if err != nil || own.GroupId != 0 {
			e.Fatalf("got the status %v and %v, want an empty member", own, err)
		}
		if err := e.machines[0].node.provider.group().Remove(e.Context(), own.Id); err != nil {
			e.Fatal(err)
		}
		time.Sleep(time.Second)
		m.Heal()
		e.settle()
		for _, record := range warnings.take() {
			if strings.Contains(record, "begins again") {
				e.Errorf("got the warning %s", record)
			}
		}
	})
}
