package producttest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

var narrowLink = simtest.Link{BytesPerSecond: 256 << 10}

func TestOtherKindsOfFloodsHarmNoNeighbor(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const commandTimeMax = 700 * time.Millisecond
	for name, test := range map[string]struct {
		groups, callers, floodBytes, ownBytes int
		closesFlood                           bool
	}{
		"medium commands beside huge ones": {1, 2, 1000 << 10, 10 << 10, false},
		"many groups":                      {40, 1, 7 << 10, 1, false},
		"the backlog of a closed group":    {1, 16, 64 << 10, 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				p[0].Options.Priority = 1 // so all groups use the same connections
				quiet := openText(t, "quiet", p...)[0]
				var bulk []*textValue
				for k := range test.groups {
					bulk = append(bulk, openText(t, fmt.Sprint("bulk", k), p...)[0])
				}
				p[0].SetLink(narrowLink)
				term := statusOf(t, quiet).Term
				ctx, cancel := context.WithCancel(t.Context())
				var callers sync.WaitGroup
				defer callers.Wait()
				defer cancel()
				for k := range test.groups * test.callers {
					callers.Go(func() {
						for command := "=" + strings.Repeat("x", test.floodBytes); ctx.Err() == nil; {
							_, _ = bulk[k%len(bulk)].Propose(ctx, command) // it may be closed
						}
					})
				}
				if time.Sleep(time.Second); test.closesFlood {
					cancel()
					callers.Go(func() { _ = bulk[0].Close(context.Background()) })
				}
				for end := time.Now().Add(8 * time.Second); time.Now().Before(end); {
					_, err := quiet.Propose(timeout(t, commandTimeMax), "="+strings.Repeat("y", test.ownBytes))
					must(t, err)
					time.Sleep(200 * time.Millisecond)
				}
				if got := statusOf(t, quiet).Term; got != term {
					t.Errorf("the term has risen from %d to %d", term, got)
				}
			})
		})
	}
}

func TestTheSnapshotsOfManyGroupsShareANarrowLink(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	const groups, stateBytes = 8, 1 << 20
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		old, joining := w.Founder(), w.Process()
		old.Options.Limits = raft.Limits{RetainEntries: -1}
		for k := range groups {
			v := openText(t, fmt.Sprint("g", k), old)[0]
			for range 2 {
				_, err := v.Propose(patient(t), strings.Repeat("x", stateBytes/2))
				must(t, err)
			}
			must(t, v.Snapshot(patient(t)))
		}
		joining.SetLink(narrowLink)
		options := joining.Options
		options.Founders, options.ID, options.Join = "", 0, old.Address
		var joiners []*textValue
		for k := range groups {
			v, err := raftactor.Open(joining.System, fmt.Sprint("g", k), options, appendText)
			must(t, err)
			defer v.Close(context.Background())
			joiners = append(joiners, v)
		}
		time.Sleep(2 * groups * stateBytes * time.Second / time.Duration(narrowLink.BytesPerSecond))
		for _, v := range joiners {
			if err := v.Read(timeout(t, time.Second), func(*string) {}); err != nil {
				t.Errorf("after twice the time of all snapshots: %v", err)
			}
		}
	})
}
