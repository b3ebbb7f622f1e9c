package feedtest

import (
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
)

// tail follows the client and member 1 until the test ends, and calls pace before each result. The
// returned function requires that both loops have all results.
func (f *fleet) tail(pace func(result int)) (expectAll func()) {
	var last [2]atomic.Int64
	for k, v := range []*counter{f.client, f.members[0]} {
		go func() {
			for r, err := range v.Follow(f.t.Context(), "") {
				if pace(r.Result); err != nil || int64(r.Result) != last[k].Load()+1 {
					return
				}
				last[k].Add(1)
			}
		}()
	}
	return func() {
		time.Sleep(time.Minute)
		if a, b := last[0].Load(), last[1].Load(); a != int64(f.sent) || b != a {
			f.t.Fatalf("the loops have reached %d and %d, want %d", a, b, f.sent)
		}
	}
}

func (f *fleet) restart(members ...int) {
	for _, k := range members {
		f.stop(k)
		f.start(k)
		f.await(k)
	}
}

// The cases are named after reports in the trackers of other feeds.
var reportsOfOtherFeeds = map[string]func(*fleet){
	"etcd 19179: cursors around a snapshot after a crash": func(f *fleet) {
		var cursors []string
		for k := range 4 {
			_, cursor := f.present()
			cursors = append(cursors, cursor)
			if f.propose(1, 1); k == 1 {
				f.snapshot(0, 1, 2)
			}
		}
		for _, p := range f.processes {
			p.LosePower()
		}
		for k := range 3 {
			f.stop(k)
			f.start(k)
		}
		for k, cursor := range cursors {
			check(f.t, f.follow(f.client, cursor, k+1))
		}
	},
	"etcd 8668: an idle stream across snapshots and restarts": func(f *fleet) {
		expectAll := f.tail(func(int) {})
		for range 2 {
			f.snapshot(0, 1, 2)
			f.restart(1, 2)
		}
		f.propose(1, 1)
		expectAll()
	},
	"nats-server 3006: restarts under load": func(f *fleet) {
		expectAll := f.tail(func(int) {})
		for _, k := range []int{1, 2, 1} {
			f.propose(50, 10)
			f.restart(k)
		}
		expectAll()
	},
	"nats-server 7335: files that end early": func(f *fleet) {
		f.propose(300, 500)
		f.snapshot(0, 1, 2)
		f.stop(0)
		paths, _ := f.files(0)
		for _, path := range paths {
			check(f.t, os.Truncate(path, 5000))
		}
		f.start(0)
		f.checkWhole()
	},
	"YoEight/eventstore 62: a cursor beyond the end": func(f *fleet) {
		_, cursor := f.present()
		for _, v := range []*counter{f.client, f.members[0]} {
			f.expectGap(v, fmt.Sprintf("%s%016x", cursor[:17], 1000))
		}
	},
	"commanded/eventstore 327: a snapshot during the catch-up": func(f *fleet) {
		f.propose(1500, 100)
		f.snapshot(0, 1, 2)
		expectAll := f.tail(func(int) { time.Sleep(10 * time.Millisecond) })
		f.propose(100, 100)
		f.snapshot(0, 1, 2)
		f.propose(1, 1)
		expectAll()
	},
	"KurrentDB 891: a live subscriber falls behind": func(f *fleet) {
		expectAll := f.tail(func(result int) {
			if result == 2 {
				time.Sleep(30 * time.Second)
			}
		})
		f.propose(2500, 100)
		f.snapshot(0, 1, 2)
		expectAll()
	},
	"occurrent 199: clocks go back": func(f *fleet) {
		f.propose(10, 1)
		for _, p := range f.processes {
			p.SetClockError(-time.Hour)
		}
		f.propose(10, 1)
		f.snapshot(0, 1, 2)
		f.restart(0, 1, 2)
		f.checkWhole()
	},
	"akka-persistence-cassandra 237: no credit at the end of a file": func(f *fleet) {
		for range 3 {
			f.propose(3, 1)
			f.snapshot(0)
		}
		f.restart(0)
		var last atomic.Int64
		member := f.members[0].PID()
		f.processes[0].System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Request(member, &raft.Subscribe{FromIndex: 1, WithResults: true, Credit: 1})
			case *raft.Applied:
				n, _ := raftactor.Messages[string, int]{}.AppliedResult(m)
				if time.Sleep(time.Second); last.CompareAndSwap(int64(n-1), int64(n)) {
					ctx.Request(member, &raft.GrantCredit{UpTo: m.Number + 1})
				}
			}
		}))
		if time.Sleep(time.Minute); last.Load() != int64(f.sent) {
			f.t.Fatalf("got %d results in order, want %d", last.Load(), f.sent)
		}
	},
	"cloud-streams 81: a catch-up in an idle group": func(f *fleet) {
		for range 2 { // the second snapshots end with the entry of an election
			f.snapshot(0, 1, 2)
			f.restart(0, 1, 2)
		}
		f.propose(5, 1)
		f.snapshot(0, 1, 2)
		f.restart(0, 1, 2)
		f.checkWhole()
	},
}

func TestTheFaultsOfOtherFeedsAreAbsent(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, test := range reportsOfOtherFeeds {
		t.Run(name, func(t *testing.T) {
			run(t, 3, nil, func(_ *testing.T, f *fleet) { test(f) })
		})
	}
}
