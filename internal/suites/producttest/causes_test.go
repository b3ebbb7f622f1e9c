package producttest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/observe/raftstatus"
)

// shownProblems returns the kinds that a report on the group shows for each member.
func shownProblems(t *testing.T, values []*textValue) (shown []string, answers []*raft.Status) {
	group := map[uint64]*raft.Status{}
	for _, v := range values {
		s, err := v.Status(patient(t))
		must(t, err)
		group[s.Id], answers = s, append(answers, s)
	}
	for _, s := range answers {
		var kinds []string
		for _, p := range raftstatus.CausesInGroup(s, group) {
			if p.Kind != raft.Problem_VOTER_SILENT { // the verdict has that
				kinds = append(kinds, p.Kind.String())
			}
		}
		shown = append(shown, strings.Join(kinds, " "))
	}
	return shown, answers
}

// keepWriting has each member propose commands, without waiting for their results.
func keepWriting(t *testing.T, values []*textValue) {
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	command := "=" + strings.Repeat("x", 10<<10)
	for range 100 {
		for _, v := range values {
			go v.Propose(ctx, command)
		}
		time.Sleep(250 * time.Millisecond)
	}
}

func TestOneFaultOfDisksShowsAsOneProblem(t *testing.T) {
	sampletest.SkipIfQuick(t)
	fill := func(p *simtest.Process) { p.Disk.Fill(0) }
	stall := func(p *simtest.Process) { p.Disk.SetSyncTime(simtest.Forever) }
	const full, stalled = "DISK_FULL", "STORAGE_STALLED"
	for name, c := range map[string]struct {
		fault func(*simtest.Process)
		want  []string // the members with a problem have the fault; the first one leads
	}{
		"one is full":           {fill, []string{"", "", full}},
		"a majority is full":    {fill, []string{"", full, full}},
		"all are full":          {fill, []string{full, full, full}},
		"the leader's stalls":   {stall, []string{stalled, "", ""}},
		"a majority has stalls": {stall, []string{"", stalled, stalled}},
		"all stall":             {stall, []string{stalled, stalled, stalled}},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(3)
				for _, p := range processes {
					p.Options.Limits.PendingMax = 16
					defer p.Disk.Heal()
				}
				values := openText(t, "text", processes...)
				time.Sleep(time.Second)
				for k, p := range processes {
					if c.want[k] != "" {
						c.fault(p)
					}
				}
				keepWriting(t, values)
				if got, answers := shownProblems(t, values); !slices.Equal(got, c.want) {
					t.Errorf("got %q, want %q: %v", got, c.want, answers)
				}
			})
		})
	}
}

// Programs and older members read the kinds, and know no causes.
func TestTheEffectsOfAFullDiskStayInTheStatusAndTheMetrics(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		metrics := withMetrics(t, processes[2])
		values := openText(t, "text", processes...)
		processes[2].Disk.Fill(0)
		defer processes[2].Disk.Heal()
		keepWriting(t, values)
		err := values[2].Health(patient(t))
		if !errors.Is(err, raft.ErrNotReady) || !strings.Contains(err.Error(), "is full") ||
			strings.Contains(err.Error(), ";") {
			t.Errorf("got %v, want ErrNotReady, and only that the disk is full", err)
		}
		problems, effects := metrics("raftactor.problem"), metrics("raftactor.problem.effect")
		for kind, wantEffect := range map[raft.Problem_Kind]int64{
			raft.Problem_DISK_FULL: 0, raft.Problem_DISK_NEARLY_FULL: 1,
			raft.Problem_SNAPSHOT_FAILED: 1, raft.Problem_CATCHING_UP: 1,
		} {
			series := "group=text,kind=" + kind.String() + ",member=3"
			if !textReports(t, values[2], kind) || problems[series] != 1 ||
				effects[series] != wantEffect {
				t.Errorf("%v: got the problems %v and the effects %v", kind, problems, effects)
			}
		}
	})
}
