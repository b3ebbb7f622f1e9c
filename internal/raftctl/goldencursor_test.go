package raftctl

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// cursorItems are those of the group "list" in cursors.zip. The snapshots and the backup have the
// first two, and cursors.txt has cursors of the second. One cursor of f1aad5a names no group.
var cursorItems = []string{strings.Repeat("first ", 1000), "second", "third"}

// resumeAt returns the command after a cursor, or the cause for which the subscription has ended.
func resumeAt(v *list, cursor string) (item string, err error) {
	done := make(chan struct{})
	newSystem().Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.SubscribeFrom(ctx, cursor)
		case *raftactor.Applied[string, int]:
			item = m.Command
			ctx.Stop(ctx.Self())
		case *raftactor.SubscriptionEnded:
			err = m.Err
			ctx.Stop(ctx.Self())
		case *actor.Stopped:
			close(done)
		}
	}))
	<-done
	return item, err
}

func TestTheGoldenCursorsResumeUntilARestore(t *testing.T) {
	for _, release := range []string{"f1aad5a", "6821dd3"} {
		t.Run(release, func(t *testing.T) { testGoldenCursors(t, release) })
	}
}

func testGoldenCursors(t *testing.T, release string) {
	simulate(t, func(t *testing.T) {
		archive := unpackGolden(t, release+"/cursors.zip", ".")
		var members []*list
		for _, p := range simtest.Of(t).Processes(3) {
			p.Options.Dir = fmt.Sprint(archive, "/", p.Options.ID)
			expectCompressed(t, onlySnapshot(t, p.Options.Dir))
			members = append(members, openListIn(t, p))
		}
		dir := t.TempDir()
		expectOutput(t, exitOK, "as of index", "restore", archive+"/backup", dir)
		restored := openList(t, raftactor.Options{Dir: dir}) // a rehearsal beside the group
		expectList(t, restored, cursorItems[:2]...)
		cursors, err := os.ReadFile(archive + "/cursors.txt")
		must(t, err)
		for cursor := range strings.FieldsSeq(string(cursors)) {
			for _, v := range members {
				expectList(t, v, cursorItems...)
				if got, err := resumeAt(v, cursor); got != cursorItems[2] {
					t.Errorf("got %q and %v after %s, want the third item", got, err, cursor)
				}
			}
			if got, err := resumeAt(restored, cursor); !errors.Is(err, raft.ErrCompacted) {
				t.Errorf("got %q and %v after %s and a restore, want a gap", got, err, cursor)
			}
		}
	})
}
