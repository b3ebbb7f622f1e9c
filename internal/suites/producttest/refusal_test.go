package producttest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestEachMemberAndClientReportsThatFullDisksStopItsGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, full := range map[string][]int{
		"a majority of the followers": {2, 3, 4},
		"the only voter":              {0},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(2 + len(full))
				metrics := withMetrics(t, processes[1])
				for _, p := range processes[1:] {
					p.Options.Priority = raftactor.NeverLeads
					if len(full) == 1 { // any other voter would take over
						processes[0].Options.Founders = "1=" + processes[0].Address
						p.Options.Founders = ""
						p.Options.Learner, p.Options.Join = true, processes[0].Address
					}
				}
				values := openText(t, "text", processes...)
				client, err := raftactor.Connect(w.System(), "text", processes[1].Address,
					raftactor.Options{Insecure: true}, appendText)
				must(t, err)
				defer client.Close(t.Context())
				values = append(values, client)
				time.Sleep(5 * time.Second)
				for _, k := range full {
					processes[k].Disk.Fill(0)
				}
				time.Sleep(30 * time.Second)
				_, err = values[0].Propose(patient(t), strings.Repeat("x", 600<<10))
				if !errors.Is(err, raft.ErrNoSpace) {
					t.Fatalf("got %v, want ErrNoSpace", err)
				}
				for range 20 { // also while the group is idle
					time.Sleep(1500 * time.Millisecond)
					for k, v := range values {
						err := v.Health(patient(t))
						if !strings.Contains(fmt.Sprint(err), "enlarge the volume") ||
							errors.Is(err, raft.ErrNotReady) {
							t.Fatalf("value %d: got %v, want a warning with a remedy", k, err)
						}
					}
				}
				const series = "disk=other,group=text,kind=DISK_FULL,member=2"
				if got := metrics("raftactor.problem"); len(got) != 1 || got[series] != 1 {
					t.Errorf("got %v, want only %s", got, series)
				}
				for _, k := range full {
					processes[k].Disk.Heal()
				}
				time.Sleep(3 * time.Second)
				for _, v := range values {
					if s := statusOf(t, v); reports(raft.Problem_DISK_FULL)(s) {
						t.Errorf("got %v after the repair", s.Problems)
					}
				}
			})
		})
	}
}
