package producttest

import (
	"context"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A bulkyMachine has snapshots of a size, which it does not hold in memory.
type bulkyMachine struct{ bytes int64 }

func (bulkyMachine) Apply(raft.Command) ([]byte, error) { return nil, nil }
func (bulkyMachine) Query([]byte) ([]byte, error)       { return nil, nil }
func (bulkyMachine) Restore(io.Reader) error            { return nil }
func (m bulkyMachine) Snapshot() (raft.View, error)     { return m, nil }
func (bulkyMachine) Release()                           {}

func (m bulkyMachine) WriteTo(w io.Writer) (written int64, err error) {
	for block := make([]byte, 64<<10); written < m.bytes && err == nil; {
		_, err = w.Write(block)
		written += int64(len(block))
	}
	return written, err
}

// The snapshots of a store sync 1 MiB at a time, and the log grows while they are written.
func TestTheLogFitsTheManualsVolumeWhileSnapshotsWaitForSlowSyncs(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	const (
		syncTime           = 50 * time.Millisecond
		groups, stateBytes = 12, 12 << 20
		volumeBytes        = 3*groups*stateBytes + 512<<20
		snapshotsTime      = groups * stateBytes >> 20 * syncTime
	)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		p.Disk.SetSize(volumeBytes)
		var members []*raftactor.Member
		for k := range groups {
			m, err := raftactor.OpenMachine(p.System, fmt.Sprint("g", k),
				raftactor.Options{Dir: p.Options.Dir},
				func() raft.Machine { return bulkyMachine{stateBytes} })
			must(t, err)
			defer m.Close(context.Background())
			members = append(members, m)
		}
		inAll := func(work func(*raftactor.Member) error) {
			var all sync.WaitGroup
			for _, m := range members {
				all.Go(func() {
					if err := work(m); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
		}
		p.Disk.SetSyncTime(syncTime)
		start := time.Now()
		inAll(func(m *raftactor.Member) error { return m.Snapshot(t.Context()) })
		if took := time.Since(start); took > snapshotsTime*11/10 {
			t.Errorf("the snapshots took %v, want about %v", took, snapshotsTime)
		}
		inAll(func(m *raftactor.Member) error { return writeFlatOut(t, m, 3*volumeBytes/2/groups) })
	})
}

// writeFlatOut proposes large commands until they reach a size, or the member reports a problem.
func writeFlatOut(t *testing.T, m *raftactor.Member, bytes int) error {
	for command := make([]byte, 1<<20); bytes > 0; bytes -= len(command) {
		if _, err := m.Client().Propose(patient(t), command); err != nil {
			return err
		}
		if s, err := m.Status(patient(t)); err != nil || len(s.Problems) > 0 {
			return fmt.Errorf("got the problems %v and %w, want none", s.GetProblems(), err)
		}
	}
	return nil
}
