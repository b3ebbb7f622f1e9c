package raftcluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/internal/harness/simtest"
)

var statesOnDisk = Options{Durable: []string{"account"}, Partitions: 2, StatesOnDisk: true}

const largeStateBytes = 50_000

// growAccounts gives the accounts from 0 on a large state, and their numbers as balances. It tells
// them, because the reply to a call would be as large, and stay in memory for a while.
func (e *estate) growAccounts(count int) {
	for k := range count {
		e.call("sender", fmt.Sprintf("tell %d add %d, grow %d", k, k, largeStateBytes))
	}
	time.Sleep(time.Second)
}

func (e *estate) expectLargeAccounts(count, added int) {
	e.Helper()
	for k := range count {
		e.expectAccount(fmt.Sprint(k), k+added, strings.Repeat("x", largeStateBytes))
	}
}

func (m *machine) scratchFiles() []string {
	paths, _ := filepath.Glob(filepath.Join(m.options.Raft.Dir, "new-????????????????.tmp"))
	return paths
}

func TestStatesOnDiskExceedTheMemoryAndOutlastRestarts(t *testing.T) {
	const count, limit = 100, 4 << 20
	simulateWith(t, 1, statesOnDisk, func(e *estate) {
		m := e.machines[0]
		e.limitMemory(m, limit)
		e.growAccounts(count)
		s := m.node.provider.Status(e.Context())
		if s.ScratchBytes < count*largeStateBytes || s.StoredBytes > limit/16 ||
			len(s.Problems) > 0 {
			e.Errorf("got %+v, want the states in files", s)
		}
		e.crash(m)
		e.start(m)
		e.awaitHealth()
		e.expectLargeAccounts(count, 0)

		e.stop(m)
		if left := m.scratchFiles(); len(left) > 0 {
			e.Errorf("the files %v remain", left)
		}
		m.options.StatesOnDisk, m.memoryLimit = false, 0
		e.start(m)
		e.awaitHealth()
		e.expectLargeAccounts(count, 0)
	})
}

// countActive returns the highest number of the accounts with numbers that were active at once.
// Each of their messages takes a moment, and then runs a function.
func (e *estate) countActive(work func(actor.Context)) *atomic.Int64 {
	var active, peak atomic.Int64
	e.account.set(func(ctx actor.Context) bool {
		if cluster.GetClusterIdentity(ctx).Identity == "sender" {
			return true
		}
		switch ctx.Message().(type) {
		case *actor.Started:
			peak.Store(max(peak.Load(), active.Add(1)))
		case *actor.Stopped:
			active.Add(-1)
		case *wrapperspb.StringValue:
			time.Sleep(100 * time.Millisecond)
			work(ctx)
		}
		return true
	})
	return &peak
}

func TestWakingAllGrainsKeepsFewActive(t *testing.T) {
	const count, limit = 60, 8 << 20
	const fitting = limit / 4 / (3 * largeStateBytes)
	for name, wake := range map[string]func(*estate){
		"messages": func(e *estate) {
			var script strings.Builder
			for k := range 2 * count {
				fmt.Fprintf(&script, "tell %d add 1;", k%count)
			}
			e.call("sender", script.String())
		},
		"calls": func(e *estate) {
			var callers sync.WaitGroup
			for k := range 2 * count {
				callers.Go(func() {
					if _, err := e.machines[0].node.call(fmt.Sprint(k%count), ""); err != nil {
						e.Error(err)
					}
				})
			}
			callers.Wait()
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 1, statesOnDisk, func(e *estate) {
				e.growAccounts(count)
				e.limitMemory(e.machines[0], limit)
				peak := e.countActive(func(actor.Context) {})
				wake(e)
				time.Sleep(10 * time.Second)
				if got := peak.Load(); got > fitting+1 || got < fitting/2 {
					e.Errorf("%d grains were active at once, and %d fit", got, fitting)
				}
				e.expectLargeAccounts(count, map[string]int{"messages": 2}[name])
			})
		})
	}
}

// The first grains of the chains take all the space that calls get in their order.
func TestChainsOfCallsThatFillTheMemoryFinish(t *testing.T) {
	const chains, depth = 20, 3
	simulateWith(t, 1, statesOnDisk, func(e *estate) {
		e.growAccounts(chains * depth)
		e.limitMemory(e.machines[0], 8<<20)
		n := e.machines[0].node
		call := func(account int) {
			soon := cluster.WithTimeout(10 * time.Second)
			if _, err := n.call(fmt.Sprint(account), "", soon); err != nil {
				e.Error(err)
			}
		}
		e.account.set(func(ctx actor.Context) bool {
			self, _ := strconv.Atoi(cluster.GetClusterIdentity(ctx).Identity)
			if ctx.Sender() != nil && self+chains < chains*depth {
				call(self + chains)
			}
			return true
		})
		var callers sync.WaitGroup
		for k := range chains {
			callers.Go(func() { call(k) })
		}
		callers.Wait()
	})
}

func TestGrainsThatAlwaysHaveWorkLetOthersStart(t *testing.T) {
	const count = 20
	simulateWith(t, 1, statesOnDisk, func(e *estate) {
		e.growAccounts(count)
		e.limitMemory(e.machines[0], 8<<20)
		var hasWorked [count]atomic.Bool
		end := time.Now().Add(10 * time.Second)
		e.countActive(func(ctx actor.Context) {
			self := cluster.GetClusterIdentity(ctx).Identity
			if k, _ := strconv.Atoi(self); time.Now().Before(end) {
				hasWorked[k].Store(true)
				Tell(ctx, "account", self, wrapperspb.String(""))
			}
		})
		var script strings.Builder
		for k := range 3 * count {
			fmt.Fprintf(&script, "tell %d;", k%count)
		}
		e.call("sender", script.String())
		time.Sleep(15 * time.Second)
		for k := range hasWorked {
			if !hasWorked[k].Load() {
				e.Errorf("grain %d has had no turn", k)
			}
		}
	})
}

// Each end of a leader has to return the memory of its grains, or none could start in the end.
func TestGrainsStartAfterManyChangesOfTheLeader(t *testing.T) {
	const count = 10
	o := statesOnDisk
	o.Partitions = 1
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		e.growAccounts(count)
		for _, m := range e.machines {
			e.limitMemory(m, 8<<20)
		}
		for range 12 {
			e.expectLargeAccounts(count/2, 0)
			old := e.leaderOf("0")
			old.Silence()
			time.Sleep(5 * time.Second)
			old.Heal()
			e.awaitHealth()
		}
	})
}

func TestAShortVolumeRefusesOnlyTurnsThatAddData(t *testing.T) {
	const count = 20
	o := statesOnDisk
	o.Partitions = 1
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		e.growAccounts(count)
		short, n := e.besides(e.leaderOf("0")), e.machines[0].node
		short.Disk.Fill(4 << 20) // less than the files may still grow
		n.awaitProblem(e.T, "has no space for further states")
		_, err := n.call("new", "grow 1000")
		if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), "enlarge the volume") {
			e.Errorf("got %v, want a refusal with its remedy", err)
		}
		e.expectLargeAccounts(count, 0)
		e.call("1", "add 1")
		e.call("2", "delete")
		short.Disk.Heal()
		e.awaitHealth()
		e.call("new", "grow 1000")
	})
}

func TestAReplicaWithCorruptedScratchFilesHealsAndFailsNoCall(t *testing.T) {
	const count = 10
	for _, processes := range []int{1, 3} {
		simulateWith(t, processes, statesOnDisk, func(e *estate) {
			e.awaitHealth()
			time.Sleep(spreadTime)
			e.growAccounts(count)
			for k := range count {
				e.call(fmt.Sprint(k), "stop")
			}
			leader := e.leaderOf("sender")
			corrupted := leader.scratchFiles()
			for _, path := range corrupted {
				data := []byte(strings.ReplaceAll(read(e.T, path), "x", "y"))
				if err := os.WriteFile(path, data, 0o600); err != nil {
					e.Fatal(err)
				}
			}
			e.expectLargeAccounts(count, 0)
			e.awaitHealth()
			now := leader.scratchFiles()
			if len(now) == 0 || fmt.Sprint(now) == fmt.Sprint(corrupted) {
				e.Errorf("got the files %v, want new ones", now)
			}
		})
	}
}

func TestShutdownWaitsForASlowTransferThatAdvances(t *testing.T) {
	o := statesOnDisk
	o.Partitions, o.DrainTimeout = 1, 2*time.Second
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		e.growAccounts(100)
		successor := e.grow(e.machines...)
		successor.SetLink(simtest.Link{BytesPerSecond: 400_000})
		leaving := e.besides(e.leaderOf("0"))
		e.stop(leaving)
		if p := e.partitions()[0]; len(p.Copies) != 3 || strings.Contains(
			strings.Join(p.Copies, " "), leaving.Address) {
			e.Errorf("got the replicas %v, want three without %s", p.Copies, leaving.Address)
		}
	})
}

// Existing programs have chosen their grace period for a Shutdown that gives up.
func TestShutdownWithStatesInMemoryGivesUpOnASlowTransfer(t *testing.T) {
	o := statesOnDisk
	o.Partitions, o.DrainTimeout, o.StatesOnDisk = 1, 2*time.Second, false
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		e.growAccounts(100)
		successor := e.grow(e.machines...)
		successor.SetLink(simtest.Link{BytesPerSecond: 400_000})
		leaving := e.besides(e.leaderOf("0"))
		e.stop(leaving)
		if p := e.partitions()[0]; !strings.Contains(strings.Join(p.Copies, " "), leaving.Address) {
			e.Errorf("got the replicas %v, want %s among them", p.Copies, leaving.Address)
		}
		successor.SetLink(simtest.Link{})
	})
}

func TestShutdownGivesUpOnACopyThatCannotCatchUp(t *testing.T) {
	o := statesOnDisk
	o.Partitions, o.DrainTimeout = 1, 2*time.Second
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		e.growAccounts(40)
		successor, leader := e.grow(e.machines...), e.leaderOf("0")
		successor.SetLink(simtest.Link{BytesPerSecond: 200_000})
		leaving, ended := e.besides(leader), make(chan struct{})
		go func() {
			defer close(ended)
			e.stop(leaving)
		}()
		for began := time.Now(); clock.Wait(e.Context(), 150*time.Millisecond, ended); {
			select {
			case <-ended:
				return
			default:
			}
			_, _ = leader.node.call("sender", "tell 1 add 1")
			if time.Since(began) > 30*time.Second {
				e.Error("Shutdown still waits")
				successor.SetLink(simtest.Link{})
				<-ended
			}
		}
	})
}
