package raftctl

import (
	"context"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/raftctl/dial"
)

// openIn opens groups in a process, whose members fail at the item "poison".
func openIn(t *testing.T, p *simtest.Process, names ...string) (last *list) {
	apply := func(items *[]string, item string) (int, error) {
		if item == "poison" {
			time.Sleep(time.Second) // all members learn of the commit
			panic(item)
		}
		return add(items, item)
	}
	for _, name := range names {
		v, err := raftactor.Open(p.System, name, p.Options, apply)
		if err != nil {
			t.Error(err)
			return nil
		}
		t.Cleanup(func() { v.Close(context.Background()) })
		last = v
	}
	return last
}

// at returns a command for running processes.
func at(processes []*simtest.Process, args ...string) []string {
	for _, p := range processes {
		args = append(args, "--at", p.Address)
	}
	return append(args, "--insecure")
}

// later does something after 20 seconds, and at the latest before the end of the test.
func later(t *testing.T, do func()) {
	var done sync.WaitGroup
	t.Cleanup(done.Wait)
	done.Go(func() {
		time.Sleep(20 * time.Second)
		do()
	})
}

func TestJoinedWaitsUntilAProcessIsInEachGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		all := append(simtest.Of(t).Processes(2), simtest.Of(t).Process())
		joiner := all[2]
		joiner.Options.ID, joiner.Options.Join = 3, all[0].Address
		for _, p := range all[:2] {
			openIn(t, p, "a", "b")
		}
		timed(t, exitOK, "", at(all[:2], "status", "--all", "--joined")...)
		openIn(t, joiner, "a")
		lack := "no member has the address " + joiner.Address
		timed(t, exitFailed, `group "b": `+lack, at(all, "status", "--all", "--joined")...)
		timed(t, exitFailed, lack, at(all, "status", "--group", "b", "--joined")...)

		later(t, func() { openIn(t, joiner, "b") })
		timed(t, exitOK, `still waiting: group "b": `+lack,
			at(all[2:], "status", "--all", "--wait", "--joined", "--timeout", "1m")...)
		timed(t, exitOK, "may lose 1", at(all, "status", "--group", "b")...)
	})
}

// A process keeps its data after its removal, and does not join again with that.
func TestJoinedNamesTheRemedyForARemovedProcess(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		for _, p := range all {
			openIn(t, p, "a")
		}
		timed(t, exitOK, "", at(all, "status", "--all", "--joined")...)
		timed(t, exitOK, "", at(all[:1], "process", "remove", all[2].Address)...)
		timed(t, exitFailed, "has removed member 3 there: start that process with an empty",
			at(all, "status", "--all", "--joined")...)
	})
}

// A process that has joined without an ID has another one in each group, which few operators know.
func TestAFreeIDLeavesTheSmallOnesToLaterFounders(t *testing.T) {
	simulate(t, func(t *testing.T) {
		founder, joiner := simtest.Of(t).Processes(1)[0], simtest.Of(t).Process()
		joiner.Options.Join = founder.Address
		openIn(t, founder, "idle")
		status, err := openIn(t, joiner, "idle").Status(t.Context())
		if must(t, err); status.Id <= 100 {
			t.Errorf("got the ID %d, want one above 100", status.Id)
		}
	})
}

func TestJoinedNamesTheMemberThatHasTheIDOfANewFounder(t *testing.T) {
	simulate(t, func(t *testing.T) {
		old, late := simtest.Of(t).Processes(3), simtest.Of(t).Process()
		for _, p := range old {
			openIn(t, p, "a")
		}
		timed(t, exitOK, "", at(old, "status", "--all", "--joined")...)
		late.Options.ID, late.Options.Join = 3, old[0].Address
		late.Options.Founders = "1=" + old[0].Address + ",3=" + late.Address
		openIn(t, late, "a")
		timed(t, exitFailed, "ID 3 belongs to the member at "+old[2].Address,
			"status", "--all", "--joined", "--at", late.Address, "--insecure")
	})
}

func TestJoinedWantsThreeCopiesOfEachPartitionInAnyProcesses(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(2)
		for _, p := range all {
			openIn(t, p, "shop", "shop.durable.0-of-2")
		}
		status := func() []string { return at(all, "status", "--all", "--joined") }
		timed(t, exitFailed, "1 of the 2 partitions", status()...)
		for _, p := range all {
			openIn(t, p, "shop.durable.1-of-2")
		}
		timed(t, exitOK, "", status()...)
		for range 2 {
			p := simtest.Of(t).Process()
			p.Options.ID, p.Options.Join = uint64(len(all)+1), all[0].Address
			openIn(t, p, "shop")
			all = append(all, p)
		}
		timed(t, exitFailed, "it has 2 of 3 replicas", status()...)
		openIn(t, all[2], "shop.durable.0-of-2")
		openIn(t, all[3], "shop.durable.1-of-2")
		timed(t, exitOK, "", status()...)
	})
}

func TestWithoutWaitsForTheEndOfAWarning(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		all[0].Options.Version = 1
		var old []*list
		for _, p := range all {
			old = append(old, openIn(t, p, "a"))
		}
		timed(t, exitOK, "", at(all, "status", "--all", "--without", "DISK_FULL,DIVERGED")...)
		timed(t, exitUsage, `unknown problem "FULL"`,
			at(all, "status", "--all", "--without", "FULL")...)
		for _, groups := range []string{"--all", "--group=a"} {
			timed(t, exitFailed, "member 1 reports UPGRADING",
				at(all, "status", groups, "--without", "DISK_FULL,UPGRADING")...)
		}
		for k := 1; k < 3; k++ {
			must(t, old[k].Close(t.Context()))
			all[k].Options.Version = 1
			openIn(t, all[k], "a")
		}
		timed(t, exitOK, "", at(all, "status", "--all", "--without", "UPGRADING")...)
	})
}

func TestAnExceptedGroupIsShownButNeedNotWork(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		var bad *list
		for _, p := range all {
			bad = openIn(t, p, "good", "bad")
		}
		_, _ = bad.Propose(withDeadline(t), "poison")
		time.Sleep(5 * time.Second)
		timed(t, exitFailed, "poison", at(all, "status", "--all", "--wait", "--except", "good")...)
		timed(t, exitOK, "poison", at(all, "status", "--all", "--wait", "--except", "bad")...)
		timed(t, exitOK, "poison", at(all, "status", "--all", "--except", "good,bad")...)
		timed(t, exitUsage, "needs --all", at(all, "status", "--group=a", "--except", "bad")...)
	})
}

func TestADrainWaitsUntilTheGroupsCanDoWithoutTheProcess(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		var last *list
		for _, p := range all {
			last = openIn(t, p, "a")
		}
		propose(t, last, "first")
		must(t, last.Close(t.Context()))
		timed(t, exitOK, "do not stop", at(all[:1], "process", "drain")...)
		timed(t, exitFailed, "do not stop", at(all[:1], "process", "drain", "--wait")...)

		later(t, func() { openIn(t, all[2], "a") })
		timed(t, exitOK, "still waiting: do not stop",
			at(all[:1], "process", "drain", "--wait", "--timeout", "1m")...)
	})
}

func TestAProcessIsRemovedRightAfterItsLossAndIfPresent(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		var last *list
		for _, p := range all {
			last = openIn(t, p, "a")
		}
		propose(t, last, "first")
		must(t, last.TransferLeadership(withDeadline(t), 3))
		all[2].Silence()
		remove := at(all[:1], "process", "remove", all[2].Address)
		timed(t, exitOK, "is removed from 1 group", remove...)
		timed(t, exitOK, "No group has a member at", append(remove, "--if-present")...)
		timed(t, exitFailed, "no group has a member at", remove...)
	})
}

func TestWaitOutlastsALostConnection(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		for _, p := range all[:2] {
			openIn(t, p, "a")
		}
		later(t, func() {
			time.Sleep(dial.WaitPause / 2)
			all[0].Silence()
			time.Sleep(3 * time.Second)
			all[0].Heal()
			openIn(t, all[2], "a")
		})
		began := time.Now()
		timed(t, exitOK, "", at(all[:1], "status", "--all", "--wait", "--timeout", "10m")...)
		if took := time.Since(began); took > time.Minute {
			t.Errorf("the wait took %v", took)
		}
	})
}
