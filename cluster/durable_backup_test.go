package raftcluster

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// startedAgain is part of the note of a backup that holds the messages while it copies.
const startedAgain = "starting again"

// startBackup runs raftctl backup --all, and returns a function that waits for its end.
func (e *estate) startBackup(dir string, flags ...string) (await func() (output string, _ error)) {
	args := append([]string{"backup", "--all", dir, "--insecure", "--at", addressesOf(e.up())},
		flags...)
	var backup sync.WaitGroup
	var output string
	var err error
	backup.Go(func() { output, err = runCtl(e.world.System, args...) })
	return func() (string, error) {
		backup.Wait()
		return output, err
	}
}

func TestMessagesFlowWhileABackupWritesItsSnapshots(t *testing.T) {
	simulateDurable(t, func(e *estate) {
		for _, m := range e.machines {
			m.Disk.SetSnapshotDelay(8 * time.Second)
		}
		await := e.startBackup(filepath.Join(e.TempDir(), "backup"))
		time.Sleep(time.Second)
		for k := range 8 {
			e.call("sender", fmt.Sprintf("tell %d add 1", k))
		}
		time.Sleep(time.Second)
		for k := range 8 {
			e.expectAccount(fmt.Sprint(k), 1)
		}
		if output, err := await(); err != nil || strings.Contains(output, startedAgain) {
			e.Errorf("got %q and %v, want a backup at the first attempt", output, err)
		}
	})
}

func TestABackupStartsAgainIfNoSnapshotFitsTheDisk(t *testing.T) {
	o := durableOptions
	o.Partitions = 2
	simulateWith(t, 1, o, func(e *estate) {
		const count = 60
		m, backup := e.machines[0], filepath.Join(e.TempDir(), "backup")
		e.growAccounts(count)
		m.Disk.Fill(512 << 10)
		output, err := e.startBackup(backup)()
		if err != nil || !strings.Contains(output, startedAgain) {
			e.Fatalf("got %q and %v, want a backup at the second attempt", output, err)
		}
		e.crash(m)
		e.wipe(m)
		e.ctlAt(m, "restore", "--all", backup)
		e.start(m)
		e.awaitHealth()
		e.expectLargeAccounts(count, 0)
	})
}

// Even seeds have a fault, and two of ten have more partitions than raftctl copies at once.
func TestABackupUnderTransfersLosesAndDoublesNoMessage(t *testing.T) {
	for round := range sampletest.Rounds(t, 50) {
		s := cmp.Or(*seed, uint64(round+1))
		t.Run(fmt.Sprint("seed=", s), func(t *testing.T) {
			random, o := rand.New(rand.NewPCG(s, 0)), durableOptions
			if o.StatesOnDisk = random.IntN(2) == 0; s%10 >= 8 {
				o.Partitions = 64
			}
			// Snapshots that the members take by themselves run before, and replace the backup's.
			o.Raft.Limits.SnapshotEntries = []int{0, 20}[random.IntN(2)]
			simulateWith(t, 3, o, func(e *estate) {
				a := &audit{estate: e, random: random, outcomes: map[string]error{}}
				if a.backUpAndRestore(s%2 == 0); len(a.violations) > 0 {
					e.Errorf("%s\nrepeat: go -C cluster test -run BackupUnderTransfers -seed %d",
						strings.Join(a.violations, "\n"), s)
				}
			})
		})
		if *seed != 0 {
			return
		}
	}
}

func (a *audit) backUpAndRestore(hasFault bool) {
	a.awaitHealth()
	time.Sleep(spreadTime)
	for _, m := range a.machines {
		m.Disk.SetSyncTime(a.upTo(5 * time.Millisecond))
		m.Disk.SetSnapshotDelay(a.upTo(time.Second))
	}
	// The partitions of a distant process fix their states later than the others.
	a.machines[0].SetLink(simtest.Link{Delay: 20*time.Millisecond + a.upTo(20*time.Millisecond)})
	stop := a.startBusyTransfers()
	time.Sleep(time.Second)
	backup := filepath.Join(a.TempDir(), "backup")
	await, hasCrashed := a.startBackup(backup), false
	if hasFault {
		time.Sleep(a.upTo(1500 * time.Millisecond)) // before, during or after the pause
		hasCrashed = a.crashOrMoveLeaders()
	}
	output, err := await()
	a.Logf("fault: %t, crash: %t; %s", hasFault, hasCrashed, output)
	// A backup fails if a process in --at is down when it begins.
	if hasCrashed && err != nil && strings.Contains(output, "lacks the groups") {
		output, err = a.startBackup(backup)()
	}
	if stop(); err != nil || !hasFault && strings.Contains(output, startedAgain) {
		a.Fatalf("got %q and %v, want a backup", output, err)
	}
	for _, m := range a.machines {
		m.Disk.SetSnapshotDelay(0)
	}
	a.restore(backup)
	a.check(false, 40*time.Second)
}

func (a *audit) upTo(d time.Duration) time.Duration {
	return time.Duration(a.random.Int64N(int64(d)))
}

// startBusyTransfers keeps messages on their way at all times.
func (a *audit) startBusyTransfers() (stop func()) {
	a.caller = a.client()
	ctx, cancel := context.WithCancel(a.Context())
	var callers sync.WaitGroup
	for k := range auditedAccounts {
		callers.Go(func() {
			for clock.Wait(ctx, rand.N(100*time.Millisecond), nil) {
				_, _ = a.transfer(k) // it records the outcome
			}
		})
	}
	return func() {
		cancel()
		callers.Wait()
		a.caller.stop()
	}
}

// crashOrMoveLeaders ends a process, or takes its leaderships away.
func (a *audit) crashOrMoveLeaders() (hasCrashed bool) {
	m := a.machines[a.random.IntN(len(a.machines))]
	if a.random.IntN(2) == 0 {
		a.crash(m)
		return true
	}
	if err := raftactor.Drain(a.Context(), m.System); err != nil {
		a.Error(err)
	}
	return false
}
