package producttest

import (
	"io"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/observe/raftstatus"
)

// A slowReader has a snapshot of eight bytes, and pauses after each byte that it restores.
type slowReader struct{ pause time.Duration }

func (slowReader) Apply(raft.Command) ([]byte, error) { return nil, nil }
func (slowReader) Query([]byte) ([]byte, error)       { return nil, nil }
func (slowReader) Snapshot() (raft.View, error)       { return raft.BytesView("12345678"), nil }

func (m slowReader) Restore(r io.Reader) error {
	for range 8 {
		if _, err := r.Read(make([]byte, 1)); err != nil {
			return err
		}
		time.Sleep(m.pause)
	}
	return nil
}

func TestARestoreIsStalledOnlyIfItDoesNotAdvance(t *testing.T) {
	stalls := map[time.Duration]bool{3 * time.Second: false, time.Minute: true}
	for pause, wantStall := range stalls {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			p := w.Founder()
			open := func() *raftactor.Member {
				m, err := raftactor.OpenMachine(p.System, "slow", p.Options,
					func() raft.Machine { return slowReader{pause} })
				must(t, err)
				return m
			}
			m := open()
			_, err := m.Client().Propose(patient(t), nil)
			must(t, err)
			must(t, m.Snapshot(patient(t)))
			must(t, m.Close(patient(t)))
			p.Restart()
			m = open()
			time.Sleep(20 * time.Second)
			status, err := m.Status(patient(t))
			must(t, err)
			if raftstatus.Has(status, raft.Problem_MACHINE_STALLED) != wantStall ||
				!raftstatus.Has(status, raft.Problem_MACHINE_BEHIND) {
				t.Errorf("with pauses of %v: got %v, want MACHINE_BEHIND, and a stall: %v", pause,
					status.Problems, wantStall)
			}
			time.Sleep(8 * pause)
			must(t, m.Close(patient(t)))
		})
	}
}
