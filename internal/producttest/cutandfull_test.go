package producttest

import (
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/simtest"
)

// Leader 1 reaches only the members 2 and 3, and the disk of 3 is full. Member 2 reaches all.
func TestALeaderWhoseMajorityNeedsAFullDiskHandsOverToABetterConnectedVoter(t *testing.T) {
	for _, hasPriority := range []bool{false, true} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			p := w.Processes(5)
			if hasPriority {
				p[0].Options.Priority = 1
			}
			members := openSum(t, p...)
			p[2].Disk.Fill(0)
			eventually(t, "the disk is full", func() bool {
				add(t, members[0], 1)
				time.Sleep(100 * time.Millisecond)
				return reports(raft.Problem_DISK_FULL)(statusOf(t, members[2]))
			})
			p[0].Cut(p[3], p[4])
			for range 16 {
				_, _ = members[1].Propose(timeout(t, time.Second), 1)
				time.Sleep(500 * time.Millisecond)
			}
			before := statusOf(t, members[1]).Term
			for range 20 {
				add(t, members[1], 1)
				time.Sleep(time.Second)
			}
			if s := statusOf(t, members[1]); s.Leader != 2 || s.Term != before {
				t.Errorf("got leader %d in term %d, want 2 in term %d", s.Leader, s.Term, before)
			}
		})
	}
}

// Between two syncs, the slow disk of member 3 does not count as stalled.
func TestAPriorityWaitsUntilItsMemberReachesAFitMajority(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(5)
		p[0].Options.Priority = 1
		members := openSum(t, p...)
		statusAfterWrites := func() *raft.Status {
			for range 20 {
				add(t, members[1], 1)
				time.Sleep(time.Second)
			}
			return statusOf(t, members[1])
		}
		p[2].Disk.SetSyncTime(6 * time.Second)
		p[0].Cut(p[3], p[4])
		if first, last := statusAfterWrites(), statusAfterWrites(); first.Term != last.Term {
			t.Errorf("the term has risen from %d to %d", first.Term, last.Term)
		}
		p[0].Heal()
		if s := statusAfterWrites(); s.Leader != 1 {
			t.Errorf("got leader %d after the end of the cut, want 1", s.Leader)
		}
		p[2].Disk.Heal()
	})
}
