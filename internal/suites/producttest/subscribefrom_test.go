package producttest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
)

func subscribeFrom(system *actor.ActorSystem, v *sumValue, cursor string) *probe {
	p := newProbe(system)
	p.do(func(ctx actor.Context) { v.SubscribeFrom(ctx, cursor) })
	return p
}

// nextCursor adds 1, and returns the cursor that a subscriber has got for that. The subscriber
// stops.
func nextCursor(t *testing.T, system *actor.ActorSystem, v *sumValue) string {
	t.Helper()
	p := newProbe(system)
	defer system.Root.Stop(p.pid)
	p.do(func(ctx actor.Context) { v.Subscribe(ctx) })
	add(t, v, 1)
	return nextOf[*sumApplied](t, p.got).Cursor
}

// stateCursor returns the cursor of the present state.
func stateCursor(t *testing.T, system *actor.ActorSystem, v *sumValue) string {
	t.Helper()
	p := newProbe(system)
	defer system.Root.Stop(p.pid)
	p.do(func(ctx actor.Context) {
		v.AskRead(ctx, func(_ *int, readErr error) {
			if cursor, err := v.Cursor(ctx); err != nil {
				p.got <- errors.Join(readErr, err)
			} else {
				p.got <- cursor
			}
		})
	})
	return nextOf[string](t, p.got)
}

func TestASubscriberResumesAtItsCursor(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, w *simtest.World, v *sumValue) {
		cursor := nextCursor(t, w.System(), v)
		time.Sleep(10 * time.Second)
		addAll(t, v, 1, 1)
		subscribeFrom(w.System(), v, cursor).expectTotals(t, 2, 3)
	})
}

func TestTheEmptyCursorIsTheBeginning(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, w *simtest.World, v *sumValue) {
		add(t, v, 1)
		subscribeFrom(w.System(), v, "").expectTotals(t, 0, 0, 1)
	})
}

func TestACursorIsTheSameInAllProcesses(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(2)
		values := append(openSum(t, processes...), connectSum(t, w, processes...))
		start := stateCursor(t, w.System(), values[2]) // the client's first request
		var probes []*probe
		for _, v := range values {
			probes = append(probes, subscribeFrom(w.System(), v, start))
		}
		time.Sleep(time.Second)
		add(t, values[0], 1)
		want := nextOf[*sumApplied](t, probes[0].got)
		for _, p := range probes[1:] {
			if got := nextOf[*sumApplied](t, p.got); *got != *want || got.Result != 1 {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
	})
}

func TestASubscriberThatBeginsWithAStateResumesBeforeItsFirstCommand(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, w *simtest.World, v *sumValue) {
		add(t, v, 1)
		p := newProbe(w.System())
		p.do(func(ctx actor.Context) {
			v.AskReadLocal(ctx, v.WriteIndex(), func(*int, uint64, error) {
				cursor, _ := v.Cursor(ctx)
				v.SubscribeFrom(ctx, cursor)
				p.got <- cursor
			})
		})
		cursor := nextOf[string](t, p.got)
		time.Sleep(time.Second)
		must(t, p.system.Root.StopFuture(p.pid).Wait())
		addAll(t, v, 1, 1)
		subscribeFrom(w.System(), v, cursor).expectTotals(t, 2, 3)
	})
}

func TestASubscriberResumesAtAStateEvenIfItHasStoppedAtOnce(t *testing.T) {
	atMemberAndClient(t, func(t *testing.T, w *simtest.World, v *sumValue) {
		p := newProbe(w.System())
		p.do(func(ctx actor.Context) {
			v.AskRead(ctx, func(*int, error) {
				cursor, _ := v.Cursor(ctx)
				v.Subscribe(ctx)
				ctx.Stop(ctx.Self())
				p.got <- cursor
			})
		})
		cursor := nextOf[string](t, p.got)
		addAll(t, v, 1, 1)
		subscribeFrom(w.System(), v, cursor).expectTotals(t, 1, 2)
	})
}

func TestOnlyAnActorThatReadsHasTheCursorOfAState(t *testing.T) {
	forMemberAndClient(t, func(t *testing.T, system *actor.ActorSystem, v *sumValue) {
		var err error
		newProbe(system).do(func(ctx actor.Context) { _, err = v.Cursor(ctx) })
		expectText(t, err, "AskRead")
	})
}

func TestAnInvalidCursorIsNoGap(t *testing.T) {
	forMemberAndClient(t, func(t *testing.T, system *actor.ActorSystem, v *sumValue) {
		valid := nextCursor(t, system, v)
		for _, cursor := range []string{
			"7", valid[:len(valid)-1], valid + "0", "x" + valid[1:],
			strings.Repeat("0", len(valid)),
		} {
			err := nextOf[*raftactor.SubscriptionEnded](t, subscribeFrom(system, v, cursor).got).Err
			if expectText(t, err, "invalid cursor"); errors.Is(err, raft.ErrCompacted) {
				t.Errorf("got ErrCompacted for %q", cursor)
			}
		}
	})
}

// The new group passes the cursor's index.
func TestACursorOfAnEarlierGroupIsAGap(t *testing.T) {
	for name, replace := range map[string]func(*fleet){
		"restored": func(f *fleet) {
			dir := restore(f.T, f.values[0], 1)
			f.wipe(0)
			f.options[0].Dir = dir
		},
		"recovered": func(f *fleet) {
			closeSums(f.T, f.values[0])
			f.recover(0)
		},
		"deleted": func(f *fleet) { f.must(f.values[0].Delete(patient(f.T))) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				f, system := newFleet(t, 3), newSystem(t)
				o := &f.options[0]
				o.Founders, o.Join = "1="+o.Address, ""
				f.start(0)
				client := closing(t)(raftactor.Connect(system, "sum", o.Address,
					raftactor.Options{Insecure: true}, addUp))
				cursors := []string{
					nextCursor(t, system, client), stateCursor(t, system, client),
				}
				replace(f)
				f.start(0)
				addAll(t, f.values[0], 1, 1, 1, 1, 1, 1)
				for _, v := range []*sumValue{f.values[0], client} {
					for _, cursor := range cursors {
						_ = subscribeFrom(system, v, cursor).expectGap(t, "restored, recovered")
						loopOver(t, v.Follow(patient(t), cursor)).expectEnd(raft.ErrCompacted)
					}
					p := subscribeFrom(system, v, stateCursor(t, system, v))
					p.expectTotals(t, add(t, v, 1))
				}
			})
		})
	}
}

func TestAClientGetsNoCommandOfADeletedGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)[0]
		open := func() *sumValue {
			return closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
		}
		old, client := open(), connectSum(t, w, p)
		expectFirst := func(n int) {
			subscriber := subscribeAfter(w, client, 0)
			add(t, client, n)
			subscriber.expectTotals(t, n)
			must(t, subscriber.system.Root.StopFuture(subscriber.pid).Wait())
		}
		expectFirst(4711)
		must(t, old.Delete(patient(t)))
		open()
		must(t, client.Read(patient(t), func(*int) {}))
		expectFirst(1)
	})
}

// The member applies the old commands before the entry that adds it.
func TestTheCursorsOfAJoiningMemberNameItsGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f, system := newFleet(t, 4), newSystem(t)
		f.start(0, 1, 2)
		want := nextCursor(t, system, f.values[0])
		f.open(3)
		got := nextOf[*sumApplied](t, subscribeFrom(system, f.values[3], "").got)
		if got.Cursor != want {
			t.Errorf("got the cursor %s, want %s", got.Cursor, want)
		}
	})
}

func TestAClientThatMayNotAskForTheStatusFetchesTheStateOnce(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, system := w.Processes(1)[0], w.System()
		var queries atomic.Int64
		connections, err := raftremote.Start(p.System, raftremote.Config{
			Listen: p.Address, Insecure: true,
			Authorize: func(_ raftremote.Identity, r raftremote.Request) error {
				switch r.Message.(type) {
				case *raft.GetStatus:
					return errors.New("the status is private")
				case *raft.Query:
					queries.Add(1)
				}
				return nil
			},
		})
		must(t, err)
		defer connections.Stop(context.Background())
		o := raftactor.Options{Remote: connections, Founders: "1=" + p.Address, InMemory: true}
		add(t, closing(t)(raftactor.Open(p.System, "sum", o, addUp)), 1)
		o = raftactor.Options{Insecure: true}
		v := closing(t)(raftactor.Connect(system, "sum", p.Address, o, addUp))
		reader := newProbe(system)
		reader.do(func(ctx actor.Context) {
			v.AskRead(ctx, func(total *int, err error) { reader.got <- fmt.Sprint(*total, err) })
		})
		if got := nextOf[string](t, reader.got); got != "1 <nil>" || queries.Load() != 1 {
			t.Errorf("got %s after %d queries, want 1 after one", got, queries.Load())
		}
	})
}
