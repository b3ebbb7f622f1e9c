package raftcluster

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/topics"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
)

var triesAllPauses = flag.Bool("pauses", false, "try cold starts with all pauses from 0 to 12 s")

// A coldStart stops all machines in the order of their creation, and starts them again.
type coldStart struct {
	// order lists the machines in the order of their starts, and join those in Join.
	order, join []int
	pause       time.Duration
}

func coldStarts() (all []coldStart) {
	for _, c := range []coldStart{
		{order: []int{0, 1, 2, 3, 4}, join: []int{0, 1, 2}},
		{order: []int{0, 1, 2, 3, 4}, join: []int{0}},
		{order: []int{0, 1, 2, 3, 4}, join: []int{2}},
		{order: []int{2, 1, 0, 4, 3}, join: []int{0, 1, 2}},
		{order: []int{0, 1, 2, 3}, join: []int{0, 1, 2}},
		{order: []int{0, 1, 2, 3, 4, 5}, join: []int{0, 1, 2}},
		{order: []int{3, 0, 1, 2, 4, 5}, join: []int{1}},
	} {
		for c.pause = 0; c.pause <= 12*time.Second; c.pause += time.Second {
			if *triesAllPauses || c.pause == 5*time.Second {
				all = append(all, c)
			}
		}
	}
	return all
}

func TestAllProcessesServeAfterAColdStartAtAnyPace(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, c := range coldStarts() {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			simulate(t, 3, func(e *estate) {
				var contacts []*machine
				for _, i := range c.join {
					contacts = append(contacts, e.machines[i])
				}
				for len(e.machines) < len(c.order) {
					e.grow(contacts...)
				}
				e.stopInTurn(e.machines[:3]...)
				if len(e.machines) > 4 { // a single joiner has no quorum
					e.subscribe(e.machines[3], "late")
				}
				e.stopInTurn(e.machines[3:]...)
				for _, i := range c.order {
					e.start(e.machines[i])
					time.Sleep(c.pause)
				}
				e.settle()
				e.awaitHealth()
				if len(e.machines) > 4 {
					e.awaitSubscribers("late")
				}
			})
		})
	}
}

func TestAReturningProcessRevivesOnlyTheSubscriptionsThatNobodyHasEnded(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		founders, others := e.machines[:3], e.machines[3:]
		e.subscribe(others[0], "ended before", "ended after", "kept")
		e.crash(others[2]) // unlike a stop, this leaves its state readable
		e.settle()
		e.unsubscribe(others[0], "ended before")
		e.stopInTurn(founders...)
		e.subscribe(others[0], "late")
		e.stopInTurn(others[:2]...)

		e.start(founders...)
		e.settle()
		e.awaitSubscribers("ended after", "kept")
		e.unsubscribe(founders[0], "ended after")
		e.start(others[2])
		e.settle()
		e.awaitSubscribers("kept")
		e.start(others[:2]...)
		e.settle()
		e.awaitSubscribers("kept", "late")
	})
}

func TestEmptyFoundersGetTheSubscriptionsOfProcessesThatHaveRestarted(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, 3, func(e *estate) {
		e.growTo(6)
		e.subscribe(e.machines[3], "kept")
		e.stopInTurn(e.machines...)
		e.wipe(e.machines[:3]...)
		e.start(e.machines[:3]...)
		e.settle()
		e.start(e.machines[3:]...)
		e.settle()
		e.awaitSubscribers("kept")
	})
}

func grainOfNews(name string) topics.Subscription {
	return topics.Subscription{Topic: "news", Sort: topics.Grain, Scope: "k", Name: name}
}

func (e *estate) subscribe(m *machine, names ...string) {
	e.Helper()
	for _, name := range names {
		waittest.Retry(e.T, func() error {
			return m.node.provider.subscriptions.propose(e.Context(),
				topics.Change{Add: []topics.Subscription{grainOfNews(name)}})
		})
	}
}

func (e *estate) unsubscribe(m *machine, name string) {
	e.Helper()
	all := []topics.Subscription{grainOfNews(name)}
	if err := m.node.provider.subscriptions.remove(e.Context(), all, 0); err != nil {
		e.Fatal(err)
	}
}

// awaitSubscribers waits until no process has anything left to save, and checks the stored names.
func (e *estate) awaitSubscribers(want ...string) {
	e.Helper()
	waittest.Retry(e.T, func() error {
		if slices.ContainsFunc(e.running(), func(n *node) bool {
			return n.provider.subscriptions.hasUnsaved()
		}) {
			return fmt.Errorf("a process has unsaved subscriptions, want %q stored", want)
		}
		return nil
	})
	var got []string
	err := e.running()[0].provider.group().Read(e.Context(), func(s *roster.State) {
		for one := range s.Topics.All() {
			got = append(got, one.Name)
		}
	})
	if err != nil || !slices.Equal(got, want) {
		e.Errorf("got the subscribers %q and %v, want %q", got, err, want)
	}
}

// The state lists the leases of the crashed processes, at addresses at which no process answers.
func TestAQuorumServesAfterACrashOfAllProcesses(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, c := range []struct{ all, restarted int }{{1, 1}, {2, 2}, {3, 2}, {5, 3}, {5, 5}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			simulate(t, c.all, func(e *estate) {
				e.crash(e.machines...)
				e.start(e.machines[:c.restarted]...)
				e.settle()
			})
		})
	}
}
