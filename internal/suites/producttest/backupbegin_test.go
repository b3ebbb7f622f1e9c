package producttest

import (
	"context"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/harness/simtest"
)

// withSlowSnapshots runs a test with a member that takes a snapshot every ten entries, and needs
// more than two seconds for each.
func withSlowSnapshots(t *testing.T, test func(*testing.T, *raftactor.Member, *client.Client)) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Process()
		o := raftactor.Options{Dir: p.Options.Dir, Limits: raft.Limits{SnapshotEntries: 10}}
		m, err := raftactor.OpenMachine(p.System, "g", o,
			func() raft.Machine { return bulkyMachine{10 << 20} })
		must(t, err)
		defer m.Close(context.Background())
		p.Disk.SetSyncTime(200 * time.Millisecond)
		test(t, m, (*client.Client)(m.Client()))
	})
}

func proposeEmpty(t *testing.T, m *raftactor.Member) raft.Index {
	t.Helper()
	result, err := m.Client().Propose(patient(t), nil)
	must(t, err)
	return result.Index
}

func expectBegunSnapshot(t *testing.T, m *raftactor.Member, c *client.Client, index raft.Index) {
	t.Helper()
	meta, state, err := c.DownloadSnapshot(patient(t), m.PID(), index, false)
	must(t, err)
	if must(t, state.Close()); meta.Index != index {
		t.Errorf("got the snapshot at %d, want %d", meta.Index, index)
	}
}

func TestTheSnapshotOfABackupSupersedesARunningOne(t *testing.T) {
	withSlowSnapshots(t, func(t *testing.T, m *raftactor.Member, c *client.Client) {
		for proposeEmpty(t, m) < 11 {
		}
		start := time.Now()
		index, err := c.BeginSnapshot(patient(t), m.PID())
		if took := time.Since(start); err != nil || index != 11 || took > time.Second/2 {
			t.Fatalf("got %d and %v after %v, want 11 at once", index, err, took)
		}
		proposeEmpty(t, m)
		must(t, m.Health(patient(t)))
		expectBegunSnapshot(t, m, c, index)
	})
}

func TestTheSnapshotOfABackupSupersedesThatOfAnotherAndOutlastsNewerOnes(t *testing.T) {
	withSlowSnapshots(t, func(t *testing.T, m *raftactor.Member, c *client.Client) {
		var begun []raft.Index
		for range 2 {
			want := proposeEmpty(t, m)
			index, err := c.BeginSnapshot(patient(t), m.PID())
			if err != nil || index != want {
				t.Fatalf("got %d and %v, want %d", index, err, want)
			}
			begun = append(begun, index)
		}
		proposeEmpty(t, m)
		must(t, m.Snapshot(patient(t)))
		_, _, err := c.DownloadSnapshot(patient(t), m.PID(), begun[0], false)
		if err == nil || !strings.Contains(err.Error(), "start again") {
			t.Errorf("got %v for the abandoned snapshot, want the advice to start again", err)
		}
		expectBegunSnapshot(t, m, c, begun[1])
	})
}
