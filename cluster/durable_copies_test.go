package raftcluster

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/copies"
	"example.com/raftactor/internal/harness/waittest"
)

// fill gives each of some accounts the balance of its number.
func (e *estate) fill() {
	for k := range 20 {
		e.call(fmt.Sprint(k), fmt.Sprint("add ", k))
	}
}

func (e *estate) expectFilled() {
	e.Helper()
	for k := range 20 {
		e.expectAccount(fmt.Sprint(k), k)
	}
}

// awaitCopies waits until nothing moves, and the running machines have so many copies, in any
// order. The directories must have no others.
func (e *estate) awaitCopies(want ...int) {
	e.Helper()
	waittest.Retry(e.T, func() error {
		counts := map[string]int{}
		for k, p := range e.partitions() {
			if p.Leader == "" || !slices.Equal(p.Copies, p.Wanted) {
				return fmt.Errorf("partition %d: %+v", k, p)
			}
			for _, address := range p.Copies {
				counts[address]++
			}
		}
		for _, m := range e.machines {
			if m.node == nil && counts[m.Address] == 0 {
				continue
			}
			stored, err := raftactor.StoredGroups(m.System, m.options.Raft)
			if m.node == nil || err != nil || len(stored) != 1+counts[m.Address] {
				return fmt.Errorf("%s has %v, %v, want %d", m.Address, stored, err, counts[m.Address])
			}
		}
		if got := slices.Sorted(maps.Values(counts)); !slices.Equal(got, want) {
			return fmt.Errorf("got %v copies, want %v", got, want)
		}
		return nil
	})
}

func TestCopiesFollowJoinsAndLeavesWithoutAFailedCall(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		client, calls, stop, stopped := e.client(), 0, make(chan struct{}), make(chan struct{})
		go func() {
			defer close(stopped)
			for ; clock.Wait(e.Context(), 100*time.Millisecond, stop) && !isClosed(stop); calls++ {
				began := time.Now()
				if _, err := client.call(fmt.Sprint("busy", calls%8), "add 1"); err != nil ||
					calls > 0 && time.Since(began) > 2*time.Second {
					e.Errorf("got %v after %v", err, time.Since(began))
				}
			}
		}()
		e.growTo(6)
		e.awaitCopies(2, 2, 2, 2, 2, 2)
		e.stop(e.machines[3:]...)
		e.awaitCopies(4, 4, 4)
		close(stop)
		<-stopped
		e.expectFilled()
		for k := range 8 {
			calls -= e.call(fmt.Sprint("busy", k), "").Balance
		}
		if calls != 0 {
			e.Errorf("the balances differ from the calls by %d", calls)
		}
	})
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestTheCopiesOfALostProcessAreRebuiltAfterReplaceAfter(t *testing.T) {
	o := durableOptions
	o.ReplaceAfter = 30 * time.Second
	simulateWith(t, 3, o, func(e *estate) {
		e.fill()
		e.growTo(4)
		e.awaitCopies(3, 3, 3, 3)
		e.awaitReady(e.machines[3]) // until then, it replaces a lost process at once
		lost := e.machines[1]
		e.crash(lost)
		time.Sleep(25 * time.Second)
		e.machines[0].node.awaitProblem(e.T, lost.Address+" is away with copies")
		e.awaitCopies(4, 4, 4)
		e.awaitHealth()
		e.start(lost) // its old copies are obsolete
		e.awaitCopies(3, 3, 3, 3)
		e.expectFilled()
	})
}

func TestAProcessThatHasLostItsDirectoryGetsItsCopiesAgain(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		e.growTo(4)
		e.awaitCopies(3, 3, 3, 3)
		for _, m := range e.machines {
			e.crash(m)
			e.wipe(m)
			e.start(m)
			time.Sleep(20 * time.Second)
			e.awaitCopies(3, 3, 3, 3)
			e.awaitHealth()
		}
		e.expectFilled()
	})
}

func TestCopiesAreInAsManyZonesAsPossible(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		for _, zone := range []string{"b", "c"} {
			e.template.Zone = zone
			e.grow(e.machines[:3]...)
		}
		e.awaitCopies(1, 1, 2, 4, 4)
	})
}

func TestOneFounderGrowsToThreeCopiesAndFiveShrink(t *testing.T) {
	simulateWith(t, 1, durableOptions, func(e *estate) {
		e.fill()
		e.growTo(3)
		e.awaitCopies(4, 4, 4)
		e.expectFilled()
	})
	simulateWith(t, 5, durableOptions, func(e *estate) { e.awaitCopies(2, 2, 2, 3, 3) })
}

// The founders discard the cluster's group, and with it the catalog.
func TestDurableGrainsOutlastAStopOfAllInAnyOrder(t *testing.T) {
	for name, order := range map[string][]int{
		"founders first": {0, 1, 2, 3, 4, 5}, "founders last": {5, 4, 3, 2, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simulateNewDurable(t, func(e *estate) {
				e.fill()
				e.growTo(6)
				e.awaitCopies(2, 2, 2, 2, 2, 2)
				for _, k := range order {
					e.stop(e.machines[k])
				}
				e.start(e.machines[:3]...)
				time.Sleep(30 * time.Second)
				if order[0] != 0 {
					e.expectFilled()
				}
				e.start(e.machines[3:]...)
				e.settle()
				e.awaitCopies(2, 2, 2, 2, 2, 2)
				e.expectFilled()
			})
		})
	}
}

func TestFoundersThatHaveLostTheirDataFoundNoEmptyPartition(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		e.crash(e.machines...)
		e.wipe(e.machines[:2]...)
		e.start(e.machines...)
		time.Sleep(time.Minute)
		n := e.machines[0].node
		if got, err := n.call("7", ""); err == nil {
			e.Errorf("got %v, want an error", got)
		}
		n.awaitProblem(e.T, "partition")
	})
}

func TestALoneFounderWithoutItsDataReturnsToAnIdleCluster(t *testing.T) {
	simulateWith(t, 1, durableOptions, func(e *estate) {
		e.fill()
		e.growTo(3)
		e.awaitCopies(4, 4, 4)
		founder := e.machines[0]
		e.stop(founder)
		e.wipe(founder)
		time.Sleep(2 * time.Second) // the idle leaders have just sent a heartbeat
		e.start(founder)
		e.settle()
		e.awaitCopies(4, 4, 4)
		e.expectFilled()
	})
}

func TestAProcessIsReadyOnlyWhenItsCopiesAreRebuilt(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		e.fill()
		for _, m := range e.machines {
			e.crash(m)
			e.wipe(m)
			e.start(m)
			waittest.Retry(e.T, func() error {
				return adminGroup{m.node.provider}.Health(e.Context())
			})
		}
		e.expectFilled()
	})
}

func TestAPartitionThatWasFoundedTwiceGetsNoCallsUntilOneIsSetAside(t *testing.T) {
	simulateWith(t, 1, durableOptions, func(e *estate) {
		e.fill()
		e.growTo(3)
		e.awaitCopies(4, 4, 4)
		founder := e.machines[0]
		e.crash(e.machines...)
		e.wipe(founder)
		e.start(founder)
		time.Sleep(10 * time.Second)
		e.start(e.machines[1:]...)
		time.Sleep(40 * time.Second)
		founder.node.awaitProblem(e.T, "was bootstrapped twice")
		if got, err := founder.node.call("7", ""); !errors.Is(err, ErrNotDelivered) {
			e.Errorf("got %v and %v, want %v", got, err, ErrNotDelivered)
		}
		e.stop(founder)
		e.wipe(founder)
		e.start(founder)
		e.awaitCopies(4, 4, 4)
		e.expectFilled()
	})
}

// A leader that founds a partition may report it with a status from just before the founding, which
// lacks the group's ID. No new process becomes ready while the catalog has such a report.
func TestALeaderCorrectsAReportWithoutTheIDOfItsGroup(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		catalog := catalogOf{e.running()[0].provider}
		report := catalog.View().Partitions[0].Report
		want := report.GroupID
		report.GroupID = 0
		change := &copies.ReportChange{Partitions: durableOptions.Partitions, Report: report}
		if err := catalog.Propose(e.Context(), copies.Change{Report: change}); err != nil {
			e.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if got := catalog.View().Partitions[0].GroupID; got != want {
			e.Errorf("got the ID %d, want %d", got, want)
		}
	})
}

func TestThePartitionsCatchUpWithinAQuarterOfTheirContainer(t *testing.T) {
	for name, c := range map[string]struct {
		container        int64
		partitions, want int
	}{
		"no container":      {math.MaxInt64, defaultPartitions, 64 << 20},
		"a small container": {512 << 20, defaultPartitions, 8 << 20},
		"many partitions":   {512 << 20, partitionsMax, 4 << 20},
	} {
		if got := unappliedBytesMax(c.container, c.partitions); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
