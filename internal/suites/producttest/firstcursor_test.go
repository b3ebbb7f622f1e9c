package producttest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// withoutGroup returns a cursor as release 0.7 made it at the first start of a group.
func withoutGroup(cursor string) string { return strings.Repeat("0", 16) + cursor[16:] }

// subscribeInEachWay returns subscribers whose first message is a cursor, or a command.
func subscribeInEachWay(system *actor.ActorSystem, v *sumValue) (probes []*probe) {
	report := func(ctx actor.Context) {
		cursor, _ := v.Cursor(ctx)
		ctx.Send(ctx.Self(), &sumApplied{Cursor: cursor})
	}
	for _, begin := range []func(actor.Context){
		func(ctx actor.Context) { v.Subscribe(ctx) },
		func(ctx actor.Context) { v.SubscribeFrom(ctx, "") },
		func(ctx actor.Context) { v.SubscribeAfter(ctx, 0) },
		func(ctx actor.Context) { v.AskRead(ctx, func(*int, error) { report(ctx) }) },
		func(ctx actor.Context) { v.AskRead(ctx, func(*int, error) { v.Subscribe(ctx) }) },
		func(ctx actor.Context) {
			v.AskReadLocal(ctx, 0, func(*int, uint64, error) { report(ctx) })
		},
	} {
		p := newProbe(system)
		p.do(begin)
		probes = append(probes, p)
	}
	return probes
}

// expectGroupInCursors proposes a command, and wants each subscriber's cursor to name its group.
func expectGroupInCursors(t *testing.T, v *sumValue, probes []*probe) {
	t.Helper()
	time.Sleep(4 * time.Second)
	add(t, v, 1)
	want := fmt.Sprintf("%016x-", statusOf(t, v).GroupId)
	for k, p := range probes {
		if got := nextOf[*sumApplied](t, p.got).Cursor; !strings.HasPrefix(got, want) {
			t.Errorf("subscriber %d: got the cursor %s, want one that begins with %s", k, got, want)
		}
	}
}

// A leader is elected by a majority, but the group gets its ID only when the last founder has the
// leader's first entry.
func TestTheFirstCursorsOfANewGroupNameIt(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		processes[2].Options.Priority = raftactor.NeverLeads
		processes[2].SetLink(simtest.Link{Delay: 100 * time.Millisecond})
		var v *sumValue
		var probes []*probe
		for _, p := range processes {
			v = closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
			probes = append(probes, subscribeInEachWay(p.System, v)...)
		}
		client := connectSum(t, w, processes...)
		probes = append(probes, subscribeInEachWay(w.System(), client)...)
		expectGroupInCursors(t, v, probes)
	})
}

// The leader answers a new member before the slow voters have committed its addition.
func TestTheFirstCursorsOfAFastJoinerNameItsGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		founders, joiner := w.Processes(3), w.Process()
		var leader *sumValue
		for _, p := range founders {
			leader = closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
		}
		must(t, leader.Read(patient(t), func(*int) {}))
		time.Sleep(time.Second)
		for _, p := range founders {
			p.Disk.SetSyncTime(100 * time.Millisecond)
		}
		founders[0].Silence() // so Open finds no group, and leaves the joining to the member
		o := joiner.Options
		o.ID, o.Founders, o.Join = 4, founders[0].Options.Founders, founders[0].Address
		opened := make(chan *sumValue)
		go func() { opened <- closing(t)(raftactor.Open(joiner.System, "sum", o, addUp)) }()
		v := <-opened
		founders[0].Heal()
		expectGroupInCursors(t, leader, subscribeInEachWay(joiner.System, v))
	})
}

func TestACursorWithoutAGroupResumesInAGroupThatHasBegunEmpty(t *testing.T) {
	for _, founders := range []int{1, 3} {
		for _, hasSnapshot := range []bool{false, true} {
			t.Run(fmt.Sprint("founders=", founders, "/snapshot=", hasSnapshot), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					warnings := countRecords(w, "names no group")
					processes := w.Processes(founders)
					values := openSum(t, processes...)
					cursor := withoutGroup(nextCursor(t, w.System(), values[0]))
					for _, v := range values {
						if hasSnapshot {
							must(t, v.Read(patient(t), func(*int) {}))
							must(t, v.Snapshot(patient(t)))
						}
					}
					add(t, values[0], 1)
					closeSums(t, values...)
					values = reopenSums(t, processes...)
					for _, v := range append(values, connectSum(t, w, processes...)) {
						subscribeFrom(w.System(), v, cursor).expectTotals(t, 2)
					}
					time.Sleep(time.Second)
					if got := int(warnings.Load()); got != founders+1 {
						t.Errorf("got %d warnings, want %d", got, founders+1)
					}
				})
			})
		}
	}
}

func TestACursorWithoutAGroupIsAGapInAGroupThatHasBegunWithAState(t *testing.T) {
	importAt := func(index raft.Index) func(*fleet) {
		return func(f *fleet) {
			f.wipe(0)
			f.options[0].Import = raftactor.NewImport(func(*int) (raft.Index, error) {
				return index, nil
			})
		}
	}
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
		"imported at 2": importAt(2),
		"imported at 3": importAt(3), // where a founding has its ID
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				f, system := newFleet(t, 3), newSystem(t)
				o := &f.options[0]
				o.Founders, o.Join = "1="+o.Address, ""
				f.start(0)
				cursor := withoutGroup(nextCursor(t, system, f.values[0]))
				replace(f)
				client := closing(t)(raftactor.Connect(system, "sum", o.Address,
					raftactor.Options{Insecure: true}, addUp))
				for range 2 { // before and after a snapshot
					f.start(0)
					addAll(t, f.values[0], 1, 1, 1, 1, 1, 1)
					for _, v := range []*sumValue{f.values[0], client} {
						_ = subscribeFrom(system, v, cursor).expectGap(t, "names no group")
					}
					f.must(f.values[0].Snapshot(patient(t)))
					closeSums(t, f.values[0])
				}
			})
		})
	}
}
