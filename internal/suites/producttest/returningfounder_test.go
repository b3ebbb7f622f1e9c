package producttest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// afterIdleHeartbeat is a time from the loss of a voter until early in a pause of its leader.
const afterIdleHeartbeat = 6500 * time.Millisecond

func TestALoneFounderWithoutItsDataReturnsToAnIdleGroup(t *testing.T) {
	withReturningFounders(t, 1, func(t *testing.T, first *sumValue) {
		if total, err := first.Propose(patient(t), 1); total != 43 {
			t.Errorf("got %d and %v, want 43", total, err)
		}
	})
}

// They cannot tell their former group from a namesake, so they wait for the operator.
func TestFoundersWithoutTheirDataFoundNoGroupBesideAnIdleOne(t *testing.T) {
	sampletest.SkipIfQuick(t)
	withReturningFounders(t, 3, func(t *testing.T, first *sumValue) {
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		if total, err := first.Propose(ctx, 1); err == nil {
			t.Errorf("got the total %d, want an error", total)
		}
		if err := first.Health(t.Context()); !strings.Contains(fmt.Sprint(err), "to Join") {
			t.Errorf("got %v, want the address to add to Join", err)
		}
	})
}

func TestAnEmptyFounderHearsFromALeaderThatFoundersNoLongerNames(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openSumsAt(t, "sum", p...)
		addAll(t, members[0], 42)
		for k := range p {
			must(t, members[k].Close(patient(t)))
			p[k].Restart()
			p[k].Options.Founders, p[k].Options.Join = "1="+p[0].Address, p[0].Address
			members[k] = openSumsAt(t, "sum", p[k])[0]
			addAll(t, members[k], 0)
		}
		must(t, members[0].Close(patient(t)))
		p[0].Restart()
		p[0].Options.Dir = t.TempDir()
		time.Sleep(afterIdleHeartbeat)
		if total, err := openSumsAt(t, "sum", p[0])[0].Propose(patient(t), 1); total != 43 {
			t.Errorf("got %d and %v, want 43", total, err)
		}
	})
}

// Another group has made the connections before, and keeps them.
func TestALeaderThatHasJoinedPausesOnlyWhileTheFoundersProcessIsDown(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, joiners := w.Processes(1), []*simtest.Process{w.Process(), w.Process()}
		openSumsAt(t, "other", p...)
		joinSumAt(t, "other", p[0], joiners)
		leaveGroupToJoiners(t, p, joiners)
		traffic := func() int64 {
			time.Sleep(5 * time.Second)
			before := w.SentBytes()
			time.Sleep(10 * time.Second)
			return w.SentBytes() - before
		}
		listening := traffic()
		p[0].Kill()
		// The loss of a process alone ends about two thirds of the traffic.
		if down := traffic(); down > listening/6 {
			t.Errorf("got %d bytes, and %d while the process ran; want far fewer", down, listening)
		}
	})
}

// withReturningFounders starts all founders without their data. Their group has the total 42, only
// the first of them as a member, and an idle leader that has joined.
func withReturningFounders(t *testing.T, count int, check func(t *testing.T, first *sumValue)) {
	for name, isLate := range map[string]bool{"with the process": false, "later": true} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				founders := w.Processes(count)
				leaveGroupToJoiners(t, founders, []*simtest.Process{w.Process(), w.Process()})
				for _, p := range founders {
					p.Restart()
					p.Options.Dir = t.TempDir()
					if count > 1 { // several founders listen first only with Join
						p.Options.Join = founders[0].Address
					}
				}
				if isLate {
					openSumsAt(t, "other", founders[0])
				}
				time.Sleep(afterIdleHeartbeat)
				check(t, openSumsAt(t, "sum", founders...)[0])
			})
		})
	}
}

func leaveGroupToJoiners(t *testing.T, founders, joiners []*simtest.Process) {
	members := openSumsAt(t, "sum", founders...)
	addAll(t, members[0], 42)
	joinSumAt(t, "sum", founders[0], joiners)
	for _, v := range members[1:] {
		must(t, v.Leave(patient(t)))
	}
	must(t, members[0].Close(patient(t)))
}

func joinSumAt(t *testing.T, group string, contact *simtest.Process, joiners []*simtest.Process) {
	for _, p := range joiners {
		p.Options.Join = contact.Address
		joiner := openSumsAt(t, group, p)[0]
		waittest.Until(t, "the joiner votes", func() bool {
			return joiner.Health(t.Context()) == nil
		})
	}
}

func openSumsAt(t *testing.T, group string, processes ...*simtest.Process) (members []*sumValue) {
	for _, p := range processes {
		v, err := raftactor.Open(p.System, group, p.Options, addUp)
		must(t, err)
		t.Cleanup(func() { v.Close(context.Background()) })
		members = append(members, v)
	}
	return members
}
