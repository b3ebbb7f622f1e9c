package producttest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/simtest"
)

func TestALoneFounderWithoutItsDataReturnsToAnIdleGroup(t *testing.T) {
	withReturningFounders(t, 1, func(t *testing.T, first *sumValue) {
		if total, err := first.Propose(patient(t), 1); total != 43 {
			t.Errorf("got %d and %v, want 43", total, err)
		}
	})
}

// They cannot tell their former group from a namesake, so they wait for the operator.
func TestFoundersWithoutTheirDataFoundNoGroupBesideAnIdleOne(t *testing.T) {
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

// withReturningFounders starts all founders without their data. Their group has the total 42, only
// the first of them as a member, and an idle leader that has joined.
func withReturningFounders(t *testing.T, count int, check func(t *testing.T, first *sumValue)) {
	for name, isLate := range map[string]bool{"with the process": false, "after the process": true} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				founders := w.Processes(count)
				leaveGroupToJoiners(t, w, founders)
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
				time.Sleep(6 * time.Second) // an idle leader has just sent a heartbeat
				check(t, openSumsAt(t, "sum", founders...)[0])
			})
		})
	}
}

func leaveGroupToJoiners(t *testing.T, w *simtest.World, founders []*simtest.Process) {
	members := openSumsAt(t, "sum", founders...)
	addAll(t, members[0], 42)
	for range 2 {
		p := w.Process()
		p.Options.Join = founders[0].Address
		joiner := openSumsAt(t, "sum", p)[0]
		eventually(t, "the joiner votes", func() bool { return joiner.Health(t.Context()) == nil })
	}
	for _, v := range members[1:] {
		must(t, v.Leave(patient(t)))
	}
	must(t, members[0].Close(patient(t)))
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
