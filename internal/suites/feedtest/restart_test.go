package feedtest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestTheHistorySurvivesTheEndOfAllProcesses(t *testing.T) {
	sampletest.SkipIfQuick(t)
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
	sampletest.SkipIfQuick(t)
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

func TestADamagedFileIsAHole(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.propose(1000, 500)
		f.snapshot(0, 1, 2)
		damage := func(k, file int) {
			paths, _ := f.files(k)
			corrupt(t, paths[file], 1000)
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

func TestAStreamWaitsForAnAbsentMemberAgainAtALaterHole(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		away := f.world.Process()
		client := must(raftactor.Connect(away.System, "n", f.processes[1].Address,
			raftactor.Options{Insecure: true}, count))(t)
		defer client.Close(context.Background())
		for r, err := range client.Follow(f.within(time.Hour), "") {
			if check(t, err); r.Result == 3 {
				break
			}
			away.Cut(f.processes...)
			time.Sleep(time.Minute)
			f.propose(1, 1)
			f.snapshot(0, 1, 2)
			f.stop(0) // only this member keeps the new command
			for k := 1; k < 3; k++ {
				f.stop(k)
				check(t, os.RemoveAll(filepath.Join(f.processes[k].Options.Dir, "history")))
				f.start(k)
			}
			away.Heal()
			time.Sleep(20 * time.Second)
			f.start(0)
		}
	})
}

func TestALearnerCoversTheHoleOfTheVoters(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, f *fleet) {
		p := f.world.Process()
		p.Options.Join, p.Options.Learner = f.processes[0].Address, true
		learner := must(raftactor.Open(p.System, "n", p.Options, count))(t)
		defer learner.Close(context.Background())
		last, cursor, err := total.GetWithCursor(f.within(time.Minute), learner, 0)
		check(t, err)
		f.propose(1, 1)
		must(total.Get(f.within(time.Minute), learner, 0))(t)
		f.snapshot(0)
		f.stop(0)
		check(t, os.RemoveAll(filepath.Join(f.processes[0].Options.Dir, "history")))
		f.start(0)
		f.await(0)
		check(t, f.follow(f.client, cursor, last))
		check(t, f.follow(f.members[0], cursor, last))
	})
}
