package feedtest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// longCursor returns the long cursor of the command with a result.
func (f *fleet) longCursor(result int) string {
	f.t.Helper()
	group := must(f.client.Status(f.within(time.Minute)))(f.t).GroupId
	for r, err := range f.client.Follow(f.within(time.Minute), "") {
		if check(f.t, err); r.Result == result {
			return fmt.Sprintf("%016x+%016x-%016x", group, r.Index, r.Time.UnixNano())
		}
	}
	return ""
}

func (f *fleet) expectResume(cursor string, last int) {
	f.t.Helper()
	for _, v := range append([]*counter{f.client}, f.members...) {
		check(f.t, f.follow(v, cursor, last))
	}
}

// whileStopped stops all members, calls change with each directory, and starts them again.
func (f *fleet) whileStopped(change func(dir string)) {
	for k := range f.members {
		f.stop(k)
	}
	for k, p := range f.processes {
		change(p.Options.Dir)
		f.start(k)
	}
	f.connect()
	for k := range f.members {
		f.await(k)
	}
}

// copyVolumes returns a function that rolls all members back to their present data.
func (f *fleet) copyVolumes() (rollBack func()) {
	copies, sent := map[string]string{}, f.sent
	f.whileStopped(func(dir string) {
		copies[dir] = f.t.TempDir()
		check(f.t, os.CopyFS(copies[dir], os.DirFS(dir)))
	})
	return func() {
		f.sent = sent
		f.whileStopped(func(dir string) {
			check(f.t, os.RemoveAll(dir))
			check(f.t, os.CopyFS(dir, os.DirFS(copies[dir])))
		})
	}
}

// firstMessage returns what an actor gets first when it subscribes from a cursor.
func (f *fleet) firstMessage(v *counter, cursor string) any {
	first, root := make(chan any, 1), f.world.System().Root
	pid := root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.SubscribeFrom(ctx, cursor)
		case *raftactor.Applied[string, int], *raftactor.SubscriptionEnded:
			select {
			case first <- m:
			default:
			}
		}
	}))
	defer root.Stop(pid)
	return <-first
}

func TestALongCursorFromBeforeARollbackIsAGap(t *testing.T) {
	for _, size := range []int{1, 3} {
		run(t, size, nil, func(t *testing.T, f *fleet) {
			kept, rollBack := f.longCursor(1), f.copyVolumes()
			f.propose(7, 1)
			lost := f.longCursor(8)
			rollBack()
			for range 12 { // the log grows to the cursor's index, and beyond
				f.expectCause(lost, "rolled back")
				f.propose(1, 1)
			}
			f.expectResume(kept, 1)
			for _, v := range []*counter{f.members[0], f.client} {
				checkCause(t, f.firstMessage(v, lost).(*raftactor.SubscriptionEnded).Err, "rolled back")
				if got := f.firstMessage(v, kept).(*raftactor.Applied[string, int]); got.Result != 2 {
					t.Errorf("got the result %d, want 2", got.Result)
				}
			}
		})
	}
}

func TestALongCursorAtAnEntryWithoutACommandIsAGapAtOnce(t *testing.T) {
	run(t, 1, nil, func(_ *testing.T, f *fleet) {
		rollBack := f.copyVolumes()
		f.propose(1, 1)
		lost := f.longCursor(2)
		rollBack()
		for range 4 { // each election adds an entry
			f.whileStopped(func(string) {})
		}
		f.expectCause(lost, "no longer has the cursor's command")
	})
}

func TestALongCursorResumesAfterSnapshotsAndElections(t *testing.T) {
	run(t, 3, nil, func(_ *testing.T, f *fleet) {
		f.propose(4, 1)
		older, newest := f.longCursor(2), f.longCursor(5)
		for range 2 {
			f.snapshot(0, 1, 2)
			f.whileStopped(func(string) {})
		}
		f.propose(3, 1)
		f.expectResume(older, 2)
		f.expectResume(newest, 5)
	})
}

func TestALongCursorInAHoleIsCheckedAtAnotherMember(t *testing.T) {
	run(t, 3, nil, func(_ *testing.T, f *fleet) {
		f.stop(0)
		f.propose(100, 1)
		cursor := f.longCursor(50)
		f.snapshot(1, 2)
		f.start(0)
		f.await(0)
		f.expectResume(cursor, 50)
	})
}

func TestALongCursorWhoseCommandNoHistoryHasIsAGap(t *testing.T) {
	run(t, 1, settings["no files"], func(_ *testing.T, f *fleet) {
		rollBack := f.copyVolumes()
		f.propose(1, 1)
		lost := f.longCursor(2)
		rollBack()
		f.propose(1, 1)
		f.restartFromSnapshot()
		f.propose(1, 1)
		f.expectCause(lost, inMemory)
	})
}
