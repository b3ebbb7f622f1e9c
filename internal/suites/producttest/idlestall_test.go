package producttest

import (
	"errors"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/observe/raftstatus"
)

func TestAnIdleMemberReportsTheStallOfItsStore(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		metrics := withMetrics(t, p)
		busy, idle := openText(t, "busy", p)[0], openSum(t, p)[0]
		add(t, idle, 1)
		time.Sleep(5 * time.Second)
		p.Disk.SetSyncTime(simtest.Forever)
		_, _ = busy.Propose(timeout(t, 3*time.Second), "x")
		if s := statusOf(t, idle); !raftstatus.Has(s, raft.Problem_STORAGE_STALLED) {
			t.Errorf("got %v, want STORAGE_STALLED", s.Problems)
		}
		if err := idle.Health(patient(t)); !errors.Is(err, raft.ErrNotReady) {
			t.Errorf("got %v, want ErrNotReady", err)
		}
		if got := metrics("raftactor.unsynced"); got["group=sum,member=1"] < 2000 {
			t.Errorf("got %v, want the age of the neighbour's write", got)
		}
		p.Disk.Heal()
		time.Sleep(time.Second)
		must(t, idle.Health(patient(t)))
	})
}
