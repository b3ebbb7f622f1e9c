package raftctl

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// A slowPartition stands in for a partition that gets no mail, and needs a time for each snapshot.
type slowPartition struct{ writeTime time.Duration }

func (slowPartition) Apply(raft.Command) ([]byte, error) { return nil, nil }
func (slowPartition) Query([]byte) ([]byte, error)       { return nil, nil }
func (slowPartition) Restore(io.Reader) error            { return nil }
func (m slowPartition) Snapshot() (raft.View, error)     { return m, nil }
func (slowPartition) Release()                           {}

func (m slowPartition) WriteTo(io.Writer) (int64, error) {
	time.Sleep(m.writeTime)
	return 0, nil
}

// A member keeps a replaced snapshot for only a minute after the last request.
func TestAReplacedSnapshotOfAPartitionWaitsForItsTurnToBeCopied(t *testing.T) {
	simulate(t, func(t *testing.T) {
		const count, lastByName = groupsAtOnce + 1, 9
		p := simtest.Of(t).Processes(1)[0]
		var members []*raftactor.Member
		for k := range count {
			partition := slowPartition{100 * time.Second}
			if k == lastByName {
				partition.writeTime = 0
			}
			name := fmt.Sprintf("shop.durable.%d-of-%d", k, count)
			m, err := raftactor.OpenMachine(p.System, name, p.Options,
				func() raft.Machine { return partition })
			must(t, err)
			defer m.Close(context.Background())
			members = append(members, m)
		}
		var replacing sync.WaitGroup
		defer replacing.Wait()
		replacing.Go(func() {
			time.Sleep(5 * time.Second)
			if err := members[lastByName].Snapshot(t.Context()); err != nil {
				t.Error(err)
			}
		})
		var out strings.Builder
		args := []string{
			"backup", "--all", filepath.Join(t.TempDir(), "backup"), "--timeout=1m", "--insecure",
			"--at", p.Address,
		}
		if code := Run(newSystem, args, &out, &out); code != exitOK ||
			strings.Contains(out.String(), "starting again") {
			t.Errorf("got the code %d and %q, want a backup at the first attempt", code, &out)
		}
	})
}
