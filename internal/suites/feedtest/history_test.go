package feedtest

import (
	"errors"
	"os"
	"runtime"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func TestTheHistorySurvivesTheEndOfAllProcesses(t *testing.T) {
	for name, end := range map[string]func(*simtest.Process){
		"stop": func(*simtest.Process) {}, "kill": (*simtest.Process).Kill,
		"power": (*simtest.Process).LosePower,
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 3, nil, func(t *testing.T, f *fleet) {
				for _, after := range []int{0, 3, 700} { // commands that only the log has durably
					f.propose(700, 500)
					f.snapshot(0, 1, 2)
					f.propose(after, 500)
					for _, p := range f.processes {
						end(p)
					}
					for k := range f.members {
						f.stop(k)
					}
					for k := range f.members {
						f.start(k)
					}
					f.checkWhole()
				}
			})
		})
	}
}

func TestSubscribersGetAroundTheHolesOfARollingRestart(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		for k := range 3 {
			f.propose(100, 10)
			f.snapshot(k)
			f.stop(k)
			f.propose(100, 10)
			f.snapshot((k+1)%3, (k+2)%3)
			time.Sleep(5 * time.Second)
			f.start(k)
			f.await(k)
		}
		f.propose(1, 1)
		f.checkWhole()
		for k := range 3 { // each member does have a hole
			f.stop((k + 1) % 3)
			f.stop((k + 2) % 3)
			if err := f.follow(f.client, "", 0); !errors.Is(err, raft.ErrCompacted) {
				t.Errorf("member %d alone: got %v, want a gap", k+1, err)
			}
			f.start((k + 1) % 3)
			f.start((k + 2) % 3)
			f.await(k)
		}
	})
}

func TestReplacingAllMembersErasesTheHistory(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.propose(100, 10)
		f.snapshot(0, 1, 2)
		for k, p := range f.processes {
			f.checkWhole()
			f.stop(k)
			if err := os.RemoveAll(p.Options.Dir); err != nil {
				t.Fatal(err)
			}
			f.start(k)
			f.await(k)
			time.Sleep(30 * time.Second)
		}
		if err := f.follow(f.client, "", 0); !errors.Is(err, raft.ErrCompacted) {
			t.Errorf("got %v, want a gap", err)
		}
	})
}

func TestADamagedFileIsAHole(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.propose(1000, 500)
		f.snapshot(0, 1, 2)
		damage := func(k, file int) {
			paths, _ := f.files(k)
			data := must(os.ReadFile(paths[file]))(t)
			data[1000]++
			if err := os.WriteFile(paths[file], data, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for k := range 3 {
			f.stop(k)
			damage(k, 2*k)
			f.start(k)
			f.await(k)
		}
		f.checkWhole()
		damage(1, 0)
		damage(2, 0)
		if err := f.follow(f.client, "", 0); !errors.Is(err, raft.ErrCompacted) {
			t.Errorf("got %v, want a gap", err)
		}
	})
}

func TestTheHistoryCanExceedTheMemory(t *testing.T) {
	prepare := func(p *simtest.Process) { p.Disk.SetSize(4 << 30) }
	run(t, 1, prepare, func(t *testing.T, f *fleet) {
		for range 10 {
			f.propose(100, 100_000)
		}
		f.snapshot(0)
		f.stop(0)
		f.start(0)
		f.checkWhole()
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&stats)
		_, bytes := f.files(0)
		t.Logf("%d MB of history, %d MB of heap", bytes/1e6, stats.HeapAlloc/1e6)
	})
}

func TestTheHistoryIsBoundedAndGivesWayOnAFullVolume(t *testing.T) {
	const volume = 64 << 20
	run(t, 1, func(p *simtest.Process) { p.Disk.SetSize(volume) }, func(t *testing.T, f *fleet) {
		for range 10 {
			f.propose(100, 10_000)
			time.Sleep(time.Second)
		}
		_, bytes := f.files(0)
		if bytes < volume/32 || bytes > volume/16+512<<10 {
			t.Errorf("the history has %d bytes, want about %d", bytes, volume/16)
		}
		if err := f.follow(f.client, "", 0); !errors.Is(err, raft.ErrCompacted) {
			t.Errorf("got %v, want a gap", err)
		}
		f.processes[0].Disk.Fill(0)
		time.Sleep(3 * time.Second)
		last, cursor, err := total.GetWithCursor(f.within(time.Minute), f.client, 0)
		must(0, err)(t)
		f.propose(10, 10_000)
		if _, left := f.files(0); left > bytes/2 {
			t.Errorf("the history still has %d of %d bytes", left, bytes)
		}
		must(0, f.follow(f.client, cursor, last))(t) // from memory
	})
}

func TestANegativeSizeDeletesTheFiles(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, f *fleet) {
		f.snapshot(0)
		before, _ := f.files(0)
		f.stop(0)
		f.processes[0].Options.HistoryBytes = -1
		f.start(0)
		f.propose(1000, 500)
		f.snapshot(0)
		if after, _ := f.files(0); len(before) == 0 || len(after) > 0 {
			t.Errorf("files before: %v, after: %v", before, after)
		}
	})
}

func TestFollowContinuesAfterTheAnswerOfAQuery(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		for _, v := range append([]*counter{f.client}, f.members...) {
			ctx := f.within(time.Minute)
			for range 300 {
				f.client.Submit(ctx, "")
			}
			last, cursor, err := total.GetWithCursor(ctx, v, 0)
			f.sent += 300
			f.propose(1, 1)
			must(0, errors.Join(err, f.follow(v, cursor, last)))(t)
		}
	})
}
