package raftcluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/voters"
	"example.com/raftactor/internal/harness/waittest"
)

// spreadOver gives the machines one letter each as their zone, and adds the missing ones.
func (e *estate) spreadOver(zones string) {
	for k, zone := range strings.Split(zones, "") {
		if k < len(e.machines) {
			e.machines[k].options.Zone = zone
			e.restart(e.machines[k])
		} else {
			e.template.Zone = zone
			e.awaitReady(e.add(e.up()...))
		}
	}
	time.Sleep(5 * time.Second)
}

func (e *estate) restart(m *machine) {
	e.Helper()
	e.stop(m)
	e.start(m)
	e.awaitReady(m)
}

func (e *estate) inZone(zone string) []*machine {
	return slices.DeleteFunc(e.up(), func(m *machine) bool { return m.options.Zone != zone })
}

func TestAClusterOutlastsItsLargestZone(t *testing.T) {
	for _, zones := range []string{"abca", "aaabc", "aaabbc"} {
		t.Run(zones, func(t *testing.T) {
			simulate(t, 3, func(e *estate) {
				e.spreadOver(zones)
				e.awaitHealth()
				e.crash(e.inZone("a")...)
				e.settle()
			})
		})
	}
}

func TestAMemberThatHasLostItsVoteReplacesAVoter(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.spreadOver("abca")
		e.crash(e.inZone("b")...)
		n := e.running()[0]
		n.awaitMembers(e.T, 3)
		n.awaitNote(e.T, `all grains would stop with the zone "a"`)
		e.start(e.machines[1])
		e.awaitHealth()
	})
}

func (n *node) awaitNote(t *testing.T, want string) {
	t.Helper()
	waittest.Retry(t, func() error {
		got := strings.Join(n.provider.Status(t.Context()).Notes, "\n")
		if !strings.Contains(got, want) {
			return fmt.Errorf("got the notes %q, want %q", got, want)
		}
		return nil
	})
}

func TestTooFewZonesAreANoteAndOneWarningUntilAThirdOneJoins(t *testing.T) {
	for _, zones := range []string{"aaa", "aba"} {
		t.Run(zones, func(t *testing.T) {
			simulateWith(t, 3, onePartition, func(e *estate) {
				log := e.recordWarnings()
				e.spreadOver(zones)
				n := e.running()[0]
				n.awaitNote(e.T, `the partitions [0] would stop with the zone "a"`)
				n.awaitNote(e.T, `all grains would stop with the zone "a"`)
				e.awaitHealth()
				log.take()
				time.Sleep(3 * voters.ZoneNoteDelay)
				if got := log.take(); len(got) != 1 || !strings.Contains(got[0], "every zone") {
					e.Errorf("got %q, want one warning about the zones", got)
				}
				for _, e.template.Zone = range []string{"b", "c"} {
					e.awaitReady(e.add(e.up()...))
				}
				waittest.Retry(e.T, func() error {
					if notes := n.provider.Status(e.Context()).Notes; len(notes) > 0 {
						return fmt.Errorf("got the notes %q, want none", notes)
					}
					return nil
				})
			})
		})
	}
}

func TestPreferFiveVotersOutlastsTheLossOfAnyTwoProcesses(t *testing.T) {
	for name, isFromTheStart := range map[string]bool{"from the start": true, "later": false} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 3, Options{PreferFiveVoters: isFromTheStart}, func(e *estate) {
				e.spreadOver("aaabc")
				for _, m := range e.machines {
					if !m.options.PreferFiveVoters {
						m.options.PreferFiveVoters = true
						e.restart(m)
					}
				}
				time.Sleep(5 * time.Second)
				e.running()[0].awaitMembers(e.T, 5)
				e.crash(e.machines[3:]...)
				e.settle()
			})
		})
	}
}
