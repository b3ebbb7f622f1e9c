package producttest

import (
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/simtest"
)

// The comment of Value.Subscribe warns of the combination.
func TestACursorAndStashEachReplayACommand(t *testing.T) {
	for name, c := range map[string]struct {
		hasCursor, stashes bool
		want               []int
	}{
		"a cursor": {hasCursor: true, want: []int{1, 2}},
		"Stash":    {stashes: true, want: []int{1, 2}},
		"both":     {hasCursor: true, stashes: true, want: []int{1, 2, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			atMemberAndClient(t, func(t *testing.T, w *simtest.World, v *sumValue) {
				system := w.System()
				cursor, hasFailed := stateCursor(t, system, v), false
				var rows []int
				pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
					switch m := ctx.Message().(type) {
					case *actor.Started:
						if c.hasCursor {
							v.SubscribeFrom(ctx, cursor)
						} else {
							v.Subscribe(ctx)
						}
					case *sumApplied:
						if m.Result == 2 && !hasFailed {
							if hasFailed = true; c.stashes {
								ctx.Stash()
							}
							panic("the database is away")
						}
						rows, cursor = append(rows, m.Result), m.Cursor
					}
				}))
				time.Sleep(time.Second)
				addAll(t, v, 1, 1)
				time.Sleep(time.Second)
				if must(t, system.Root.StopFuture(pid).Wait()); !slices.Equal(rows, c.want) {
					t.Errorf("got the rows %v, want %v", rows, c.want)
				}
			})
		})
	}
}
