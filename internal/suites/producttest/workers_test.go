package producttest

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/node"
)

// These tests are about Options.SharedWorkers.

const sharingGroups, troubledGroups = 200, 50

// A place is a function of the application that a turn calls.
type place string

const (
	inMachine  place = "state machine"
	inStore    place = "store"
	inCallback place = "callback"
)

var places = []place{inMachine, inStore, inCallback}

// A sharer is a group of one, which can make trouble in one place.
type sharer struct {
	exiting // without a method, it is a state machine that does nothing
	member  *raftactor.Member
	place   place
	trouble atomic.Pointer[func()]
}

// pass makes the trouble, once.
func (s *sharer) pass(p place) {
	if p != s.place {
		return
	}
	if trouble := s.trouble.Swap(nil); trouble != nil {
		(*trouble)()
	}
}

func (s *sharer) Apply(raft.Command) ([]byte, error) {
	s.pass(inMachine)
	return nil, nil
}

type sharerStore struct {
	raft.Store
	sharer *sharer
}

func (s sharerStore) Open(group string, id raft.ID) (node.Storage, error) {
	storage, err := s.Store.Open(group, id)
	return sharerStorage{storage, s.sharer}, err
}

type sharerStorage struct {
	node.Storage
	sharer *sharer
}

func (s sharerStorage) Sync(seq uint64, done func(uint64, error)) bool {
	s.sharer.pass(inStore)
	return s.Storage.Sync(seq, done)
}

// openSharers returns groups that have applied a command. The test closes them at its end.
func openSharers(
	t *testing.T, system *actor.ActorSystem, count int, p place, isShared bool,
) []*sharer {
	all := make([]*sharer, count)
	for k := range all {
		s := &sharer{place: p}
		store := sharerStore{raft.NewMemoryStore(), s}
		var err error
		s.member, err = raftactor.OpenMachine(system, fmt.Sprint("g", k),
			raftactor.Options{SharedWorkers: isShared, Store: store},
			func() raft.Machine { return s })
		must(t, err)
		t.Cleanup(func() { _ = s.member.Close(context.Background()) }) // it may have failed
		all[k] = s
	}
	proposeToSharers(t, all)
	return all
}

// makeTrouble returns when each group has called trouble.
func makeTrouble(t *testing.T, groups []*sharer, trouble func()) {
	var begun sync.WaitGroup
	begun.Add(len(groups))
	for _, s := range groups {
		s.trouble.Store(new(func() { begun.Done(); trouble() }))
		must(t, s.member.Client().ProposeAsync(context.Background(), nil,
			func(raft.Result, error) { s.pass(inCallback) }))
	}
	begun.Wait()
}

// proposeToSharers returns the time in which all groups apply a command and call its callback.
func proposeToSharers(t *testing.T, groups []*sharer) time.Duration {
	start, ctx := time.Now(), patient(t)
	results := make(chan error, len(groups))
	for _, s := range groups {
		must(t, s.member.Client().ProposeAsync(ctx, nil,
			func(_ raft.Result, err error) { results <- err }))
	}
	for range groups {
		must(t, <-results)
	}
	return time.Since(start)
}

func TestOnlyTheOptionMakesSharedWorkersCallTheApplication(t *testing.T) {
	for _, p := range places {
		for _, want := range []bool{false, true} {
			withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
				stack, one := make(chan []byte, 1), openSharers(t, system, 1, p, want)
				makeTrouble(t, one, func() { stack <- debug.Stack() })
				if got := isOfAWorker(<-stack); got != want {
					t.Errorf("%s: got a shared worker: %v, want %v", p, got, want)
				}
			})
		}
	}
}

func TestSpawnTakesTheOptionOfSharedWorkers(t *testing.T) {
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		s, stack := &sharer{place: inMachine}, make(chan []byte, 1)
		s.trouble.Store(new(func() { stack <- debug.Stack() }))
		pid, err := raft.Spawn(system.Root, raft.Config{
			Group: "g", ID: 1, Members: []raft.Member{{ID: 1}}, SharedWorkers: true,
			Store: raft.NewMemoryStore(), Transport: raft.NewMemoryTransport(),
		}, func() raft.Machine { return s })
		must(t, err)
		client := raft.NewClient(system, pid)
		defer client.Close()
		_, err = client.Propose(patient(t), nil)
		must(t, err)
		if got := <-stack; !isOfAWorker(got) {
			t.Errorf("got the stack %s, want that of a shared worker", got)
		}
		must(t, system.Root.StopFuture(pid).Wait())
	})
}

func isOfAWorker(stack []byte) bool { return bytes.Contains(stack, []byte("workers.(*Pool)")) }

func TestGroupsThatBlockTheirWorkersDelayNoOthers(t *testing.T) {
	for _, p := range places {
		t.Run(string(p), func(t *testing.T) {
			withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
				all := openSharers(t, system, sharingGroups, p, true)
				makeTrouble(t, all[:troubledGroups], func() { time.Sleep(3 * time.Second) })
				if got := proposeToSharers(t, all[troubledGroups:]); got != 0 {
					t.Errorf("got a delay of %v, want none", got)
				}
				proposeToSharers(t, all)
			})
		})
	}
}

func TestGroupsThatEndTheirWorkersDelayNoOthers(t *testing.T) {
	for p, wantFailure := range map[place]bool{inMachine: true, inStore: true, inCallback: false} {
		t.Run(string(p), func(t *testing.T) {
			withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
				all := openSharers(t, system, sharingGroups, p, true)
				makeTrouble(t, all[:troubledGroups], runtime.Goexit)
				if got := proposeToSharers(t, all[troubledGroups:]); got != 0 {
					t.Errorf("got a delay of %v, want none", got)
				}
				time.Sleep(time.Second)
				for k, s := range all {
					if err := s.member.Err(); (err != nil) != (wantFailure && k < troubledGroups) {
						t.Errorf("group %d: got the failure %v", k, err)
					}
				}
			})
		})
	}
}

// Fake time stands still while a goroutine spins, so this test runs in real time.
func TestGroupsThatSpinDelayOthersNoMoreWithSharedWorkers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, p := range places {
		delays := map[bool]time.Duration{}
		for _, isShared := range []bool{false, true} {
			t.Run(fmt.Sprint(p, " shared=", isShared), func(t *testing.T) {
				system := newSystem(t)
				t.Cleanup(system.Shutdown)
				all := openSharers(t, system, sharingGroups, p, isShared)
				var isOver atomic.Bool
				defer isOver.Store(true)
				makeTrouble(t, all[:troubledGroups], func() {
					for !isOver.Load() {
					}
				})
				delays[isShared] = proposeToSharers(t, all[troubledGroups:])
			})
		}
		t.Logf("%s: %v with the option, %v without", p, delays[true], delays[false])
		// By chance, a goroutine may wait a few times until each spinner has had its time slice.
		const chance = 4 * troubledGroups * 20 * time.Millisecond
		if delays[true] > 2*delays[false]+chance {
			t.Errorf("%s: got a delay of %v, want about %v", p, delays[true], delays[false])
		}
	}
}

// Fake time has no shortage of CPU, so this test runs in real time.
func TestAnOverloadCausesNoMoreElectionsWithSharedWorkers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	own, shared := electionsInAnOverload(t, false), electionsInAnOverload(t, true)
	t.Logf("%d elections with the option, %d without", shared, own)
	const chance = sharingGroups / 20 // a busy host may suspend one thread of the process
	if shared > own+chance {
		t.Errorf("got %d elections, want no more than the %d without the option", shared, own)
	}
}

// electionsInAnOverload gives groups of three far more work than the CPUs can do. They use the
// transport in memory, because heartbeats over a healthy link pause for seconds.
func electionsInAnOverload(t *testing.T, isShared bool) uint64 {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	system := newSystem(t)
	defer system.Shutdown()
	var isOverloaded atomic.Bool
	work := func(*int, int) (int, error) {
		const workTime = 8 * time.Millisecond
		for start := time.Now(); isOverloaded.Load() && time.Since(start) < workTime; {
		}
		return 0, nil
	}
	var groups [sharingGroups][]*sumValue
	for k := range groups {
		var err error
		groups[k], err = raftactor.OpenLocal(system, fmt.Sprint("g", k), 3,
			raftactor.Options{SharedWorkers: isShared}, work)
		must(t, err)
	}
	defer parallel.Each(len(groups), len(groups), func(k int) {
		for _, v := range groups[k] {
			_ = v.Close(context.Background())
		}
	})
	terms := func() (sum uint64) {
		for _, members := range groups {
			add(t, members[0], 0)
			status, err := members[0].Status(patient(t))
			must(t, err)
			sum += status.Term
		}
		return sum
	}
	before := terms()
	isOverloaded.Store(true)
	var callers sync.WaitGroup
	for _, members := range groups {
		callers.Go(func() {
			for isOverloaded.Load() {
				if _, err := members[0].Propose(patient(t), 0); err != nil {
					t.Error(err)
				}
			}
		})
	}
	time.Sleep(3 * time.Second)
	isOverloaded.Store(false)
	callers.Wait()
	return terms() - before
}
