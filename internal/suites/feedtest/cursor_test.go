package feedtest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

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
			check(t, errors.Join(err, f.follow(v, cursor, last)))
		}
	})
}

func TestOldCursorsEndWithAGapAfterARestoreAndARecovery(t *testing.T) {
	for name, rescue := range replacements {
		t.Run(name, func(t *testing.T) {
			run(t, 1, nil, func(t *testing.T, f *fleet) {
				_, older := f.present()
				f.propose(10, 10)
				f.snapshot(0)
				backup := f.backUp()
				_, newest := f.present()
				f.stop(0)
				rescue(f, f.processes[0].Options.Dir, backup)
				f.start(0)
				f.connect()
				last, cursor := f.present()
				f.propose(30, 10)
				for _, v := range []*counter{f.members[0], f.client} {
					f.expectGap(v, older)
					f.expectGap(v, newest)
					// A recovery keeps the history. The empty cursor names no group, and may use
					// it.
					if err := f.follow(v, "", 0); !errors.Is(err, raft.ErrCompacted) {
						check(t, err)
					}
					check(t, f.follow(v, cursor, last))
				}
			})
		})
	}
}

func TestAnOutvotedMemberServesNoResults(t *testing.T) {
	sampletest.SkipIfQuick(t)
	prepare := func(p *simtest.Process) {
		if p.Options.ID == 1 {
			p.Options.Priority = 1
		}
	}
	run(t, 3, prepare, func(t *testing.T, f *fleet) {
		f.stop(2)
		p := f.processes[2]
		p.Restart()
		f.members[2] = must(raftactor.Open(p.System, "n", p.Options,
			func(n *int, _ string) (int, error) { *n += 1000; return *n, nil }))(t)
		f.propose(200, 10_000) // enough for files
		time.Sleep(30 * time.Second)
		if paths, _ := f.files(2); len(paths) > 0 {
			t.Fatalf("the wrong member has kept %q", paths)
		}
		for r, err := range f.members[2].Follow(f.within(time.Minute), "") {
			if _, ok := errors.AsType[*raft.UnhealthyError](err); !ok {
				t.Fatalf("got the result %d and %v, want the problem DIVERGED", r.Result, err)
			}
		}
		client := must(raftactor.Connect(f.world.System(), "n", p.Address,
			raftactor.Options{Insecure: true}, count))(t)
		defer client.Close(context.Background())
		check(t, f.follow(client, "", 0))
		f.stop(0)
		f.stop(1)
		for r, err := range client.Follow(f.within(time.Minute), "") {
			if err == nil {
				t.Fatalf("got the result %d from the wrong member alone", r.Result)
			}
		}
	})
}

// deviate restarts member 3 with a different apply function.
func (f *fleet) deviate(apply func(*int, string) (int, error)) {
	f.stop(2)
	p := f.processes[2]
	p.Restart()
	f.members[2] = must(raftactor.Open(p.System, "n", p.Options, apply))(f.t)
	f.await(2)
}

// miscount is like count only for a command of one byte, such as a fleet's first.
func miscount(n *int, command string) (int, error) { *n += len(command); return *n, nil }

func TestASlowLoopGetsNoFurtherResultAfterItsMemberIsOutvoted(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.deviate(miscount)
		isOutvoted := false
		for r, err := range f.members[2].Follow(f.within(time.Hour), "") {
			if !isOutvoted {
				check(t, err)
				f.propose(5, 10)
				time.Sleep(30 * time.Second)
				isOutvoted = true
			} else if _, ok := errors.AsType[*raft.UnhealthyError](err); !ok {
				t.Fatalf("got the result %d and %v, want the problem DIVERGED", r.Result, err)
			}
		}
	})
}

func TestARollbackDeletesTheFilesAfterTheSnapshot(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.snapshot(2)
		before, _ := f.files(2)
		// Only the canary's results fill a write, so the replay overwrites none of its files.
		f.stop(2)
		p := f.processes[2]
		p.Restart()
		canary := must(raftactor.Open(p.System, "n", p.Options,
			func(n *int, _ string) (string, error) {
				*n++
				return strings.Repeat("x", 1<<19), nil
			}))(t)
		f.await(0)
		check(t, f.members[0].TransferLeadership(f.within(time.Minute), 1))
		for range 5 {
			must(f.members[0].Propose(f.within(time.Minute), ""))(t)
		}
		time.Sleep(time.Second)
		if paths, _ := f.files(2); len(paths) <= len(before) {
			t.Fatal("the canary has written no file")
		}
		check(t, canary.Close(context.Background()))
		f.start(2)
		f.await(2)
		if after, _ := f.files(2); !slices.Equal(after, before) {
			t.Errorf("got the files %v, want %v", after, before)
		}
	})
}
