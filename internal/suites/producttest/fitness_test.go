package producttest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// A trio is a group of three members whose machines and disks can be made slow. Member 1 leads at
// first, unless there are priorities.
type trio struct {
	*testing.T
	processes  []*simtest.Process
	values     []*sumValue
	applyTimes [3]atomic.Int64
}

func withTrio(t *testing.T, priorities [3]int, test func(*trio)) {
	t.Helper()
	simtest.Run(t, func(t *testing.T, world *simtest.World) {
		w := &trio{T: t, processes: world.Processes(3), values: make([]*sumValue, 3)}
		for k, p := range w.processes {
			p.Options.Priority = priorities[k]
			w.open(k)
		}
		defer w.heal()
		add(t, w.values[0], 0)
		if priorities == [3]int{} {
			must(t, w.values[0].TransferLeadership(patient(t), 1))
		}
		time.Sleep(time.Second) // the leader pauses its heartbeats
		test(w)
	})
}

func (w *trio) open(k int) {
	apply := func(total *int, n int) (int, error) {
		for start := time.Now(); time.Since(start) < time.Duration(w.applyTimes[k].Load()); {
			time.Sleep(50 * time.Millisecond)
		}
		return addUp(total, n)
	}
	p := w.processes[k]
	w.values[k] = closing(w.T)(raftactor.Open(p.System, "sum", p.Options, apply))
}

func (w *trio) setApplyTime(k int, d time.Duration) { w.applyTimes[k].Store(int64(d)) }

func (w *trio) heal() {
	for k, p := range w.processes {
		w.setApplyTime(k, 0)
		p.Disk.Heal()
	}
}

func (w *trio) kill(k int) {
	w.processes[k].Kill()
	_ = w.values[k].Close(w.Context()) // its store has failed
}

func (w *trio) status(k int) *raft.Status {
	w.Helper()
	s, err := w.values[k].Status(w.Context())
	must(w.T, err)
	return s
}

// awaitLeader returns the time until a member leads, which must be within a limit.
func (w *trio) awaitLeader(k int, limit time.Duration) time.Duration {
	w.Helper()
	start := time.Now()
	for ; w.status(k).Role != raft.Status_LEADER; time.Sleep(max(limit/200, time.Millisecond)) {
		if time.Since(start) > limit {
			w.Fatalf("member %d does not lead after %v: %v", k+1, limit, w.status(k))
		}
	}
	return time.Since(start)
}

// write has a member propose one command after the other for some time. It returns the longest time
// without a result.
func (w *trio) write(k int, duration time.Duration) (longest time.Duration) {
	for start := time.Now(); time.Since(start) < duration; time.Sleep(100 * time.Millisecond) {
		before := time.Now()
		add(w.T, w.values[k], 1)
		longest = max(longest, time.Since(before))
	}
	return longest
}

func (w *trio) isReady(k int) bool {
	return !errors.Is(w.values[k].Health(w.Context()), raft.ErrNotReady)
}

// With -v, this test logs the figures of bench/RESULTS.md.
func TestAnUnwellLeaderIsReplaced(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, afflict := range map[string]func(*trio){
		"apply hangs":   func(w *trio) { w.setApplyTime(0, simtest.Forever) },
		"apply is slow": func(w *trio) { w.setApplyTime(0, 1500*time.Millisecond) },
		"disk hangs":    func(w *trio) { w.processes[0].Disk.SetSyncTime(simtest.Forever) },
		"Read hangs": func(w *trio) {
			go w.values[0].Read(w.Context(), func(*int) { <-w.Context().Done() })
			time.Sleep(time.Millisecond)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTrio(t, [3]int{}, func(w *trio) {
				afflict(w)
				term := w.status(1).Term
				longest := w.write(1, 4*time.Second)
				w.Logf("time without writes: %v", longest)
				if now := w.status(1).Term; longest > 1500*time.Millisecond || now != term+1 {
					w.Errorf("got %v without writes and %d elections, want one", longest, now-term)
				}
				if w.status(0).UnfitReason == "" {
					w.Error("the status has no cause")
				}
			})
		})
	}
}

func TestSlownessEverywhereCausesNoElection(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, afflict := range map[string]func(w *trio, k int, d time.Duration){
		"apply": (*trio).setApplyTime,
		"disk":  func(w *trio, k int, d time.Duration) { w.processes[k].Disk.SetSyncTime(d) },
	} {
		for _, d := range []time.Duration{800 * time.Millisecond, 3 * time.Second} {
			t.Run(fmt.Sprint(name, " ", d), func(t *testing.T) {
				withTrio(t, [3]int{1, 0, 0}, func(w *trio) {
					term := w.status(0).Term
					// No two hosts are equal. A leader that is still at work when the others have
					// been done for 2.5 s counts as one that has not recovered.
					afflict(w, 0, d+400*time.Millisecond)
					afflict(w, 1, d)
					afflict(w, 2, d)
					var writers sync.WaitGroup
					for k := range 2 {
						writers.Go(func() { w.write(k, 4*d) })
					}
					writers.Wait()
					if now := w.status(0).Term; now != term {
						w.Errorf("got %d elections", now-term)
					}
				})
			})
		}
	}
}

// With commands always in flight, a successor needs longer than an election timeout to catch up.
func TestAHangingLeaderIsReplacedWhileAllDisksAreSlow(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, syncTime := range []time.Duration{700 * time.Millisecond, 2 * time.Second} {
		t.Run(fmt.Sprint(syncTime), func(t *testing.T) {
			withTrio(t, [3]int{1, 0, 0}, func(w *trio) {
				for _, p := range w.processes {
					p.Disk.SetSyncTime(syncTime)
				}
				w.setApplyTime(0, simtest.Forever)
				start := time.Now()
				for ; w.status(1).Leader <= 1; time.Sleep(100 * time.Millisecond) {
					go w.values[0].Propose(w.Context(), 1)
					if time.Since(start) > 15*syncTime {
						w.Fatalf("no other member leads after 15 syncs: %v", w.status(0))
					}
				}
				w.Logf("replaced after %v", time.Since(start))
				add(w.T, w.values[1], 1)
			})
		})
	}
}

func TestAHangingLeaderDoesNotOvertakeASuccessorWithASlowDisk(t *testing.T) {
	sampletest.SkipIfQuick(t)
	withTrio(t, [3]int{}, func(w *trio) {
		for _, p := range w.processes[1:] {
			p.Disk.SetSyncTime(2 * time.Second)
		}
		w.setApplyTime(0, simtest.Forever)
		add(w.T, w.values[1], 1)
	})
}

func TestAFormerLeaderThatHasRecoveredCampaignsInTime(t *testing.T) {
	withTrio(t, [3]int{}, func(w *trio) {
		w.kill(2) // so its log is too short to win
		w.setApplyTime(0, simtest.Forever)
		go w.values[0].Propose(w.Context(), 1)
		time.Sleep(500 * time.Millisecond)
		w.processes[1].Disk.SetSyncTime(simtest.Forever)
		waittest.Until(w.T, "the leader gives way", func() bool { return w.status(0).Leader != 1 })
		w.setApplyTime(0, 0)
		w.processes[2].Restart()
		w.open(2)
		w.awaitLeader(0, 3*time.Second)
	})
}

// Such a disk is fit, but its member would often lose the election to the former leader.
func TestAPriorityWaitsWhileItsDiskIsNoticeablySlower(t *testing.T) {
	withTrio(t, [3]int{1, 0, 0}, func(w *trio) {
		w.setApplyTime(0, 1500*time.Millisecond)
		add(w.T, w.values[1], 1)
		w.setApplyTime(0, 0)
		w.processes[0].Disk.SetSyncTime(400 * time.Millisecond)
		term := w.status(1).Term
		for range 25 {
			add(w.T, w.values[1], 1)
			time.Sleep(600 * time.Millisecond)
		}
		if now := w.status(1).Term; now != term {
			w.Errorf("got %d elections, want none", now-term)
		}
		w.heal()
		w.awaitLeader(0, time.Minute)
	})
}

func TestAnUnfitMemberLeadsIfNoFitOneIsLeft(t *testing.T) {
	withTrio(t, [3]int{}, func(w *trio) {
		for _, p := range w.processes {
			p.Disk.SetSyncTime(2 * time.Second)
		}
		w.kill(0)
		add(w.T, w.values[1], 1)
	})
}

func TestASlowDiskGetsItsLeadershipBackOnlyWhenItIsFast(t *testing.T) {
	sampletest.SkipIfQuick(t)
	withTrio(t, [3]int{1, 0, 0}, func(w *trio) {
		w.processes[0].Disk.SetSyncTime(1500 * time.Millisecond)
		add(w.T, w.values[1], 1)
		time.Sleep(2 * time.Second)
		term := w.status(1).Term
		time.Sleep(time.Minute)
		if s := w.status(0); s.Term != term || s.Role == raft.Status_LEADER || s.UnfitReason == "" {
			w.Errorf("got %v, want an unfit follower in term %d", s, term)
		}
		w.heal()
		w.awaitLeader(0, time.Minute)
	})
}

func TestAMemberWaitsLongerAfterEachStall(t *testing.T) {
	withTrio(t, [3]int{1, 0, 0}, func(w *trio) {
		w.setApplyTime(0, 1500*time.Millisecond)
		var last time.Duration
		for range 3 {
			add(w.T, w.values[1], 1)
			time.Sleep(time.Second)
			wait := w.awaitLeader(0, 30*time.Second)
			if wait < max(3*time.Second, last*3/2) {
				w.Errorf("got a wait of %v after one of %v", wait, last)
			}
			last = wait
		}
	})
}

func TestTheFitMemberWithTheHighestPriorityLeads(t *testing.T) {
	withTrio(t, [3]int{raftactor.NeverLeads, 1, 2}, func(w *trio) {
		w.awaitLeader(2, 0)
		if got := w.status(0).GetPriority(); got != raftactor.NeverLeads {
			w.Errorf("got the priority %d in the status", got)
		}
		expectError(w.T, w.values[1].TransferLeadership(w.Context(), 1), "never to lead")

		must(w.T, raftactor.Drain(patient(w.T), w.processes[2].System))
		time.Sleep(10 * time.Second)
		w.awaitLeader(1, 0)
		raftactor.Resume(w.processes[2].System)
		w.awaitLeader(2, 200*time.Millisecond)

		term := w.status(1).Term
		w.kill(2)
		w.awaitLeader(1, 10*time.Millisecond)
		if now := w.status(1).Term; now != term+1 {
			w.Errorf("got %d elections, want one", now-term)
		}
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		expectError(w.T, raftactor.Drain(ctx, w.processes[1].System), "still leads 1 ")
		raftactor.Resume(w.processes[1].System)
		w.processes[2].Restart()
		w.open(2)
		for w.status(2).Leader == 0 { // the others pause between their attempts to connect
			time.Sleep(10 * time.Millisecond)
		}
		w.awaitLeader(2, 300*time.Millisecond)

		must(w.T, w.values[1].TransferLeadership(patient(w.T), 2))
		time.Sleep(10 * time.Second)
		w.awaitLeader(1, 0)
		if !w.status(1).Placed {
			w.Errorf("the status does not show why the lower priority leads: %v", w.status(1))
		}
	})
}

func TestAMemberThatNeverLeadsHandsOverIfOnlyItCanBeElected(t *testing.T) {
	withTrio(t, [3]int{1, 0, raftactor.NeverLeads}, func(w *trio) {
		w.processes[0].Cut(w.processes[1])
		add(w.T, w.values[0], 1) // member 2 lacks this entry
		w.kill(0)
		w.processes[1].Heal()
		w.awaitLeader(1, 300*time.Millisecond)
	})
}

func TestAHangingLeaderIsReplacedThroughAMemberThatNeverLeads(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		lose      func(*trio)
		successor int
	}{
		"the second voter is cut off": {func(w *trio) { w.processes[0].Cut(w.processes[1]) }, 1},
		"the second voter is down":    {func(w *trio) { w.kill(1) }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			withTrio(t, [3]int{1, 0, raftactor.NeverLeads}, func(w *trio) {
				c.lose(w)
				w.setApplyTime(0, simtest.Forever)
				term := w.status(2).Term
				if got := w.write(2, 10*time.Second); got > 3*time.Second {
					w.Errorf("got %v without writes, want 3 s at most", got)
				}
				w.awaitLeader(c.successor, 0)
				if got := w.status(2).Term - term; got > 2 {
					w.Errorf("got %d elections, want two at most", got)
				}
				w.heal()
				w.processes[0].Heal()
				w.awaitLeader(0, time.Minute)
			})
		})
	}
}

func TestASlowLeaderRarelyTriesAMemberThatNeverLeads(t *testing.T) {
	withTrio(t, [3]int{1, 0, raftactor.NeverLeads}, func(w *trio) {
		w.kill(1)
		w.setApplyTime(0, 1500*time.Millisecond)
		term := w.status(2).Term
		for range 20 {
			add(w.T, w.values[2], 1)
			time.Sleep(2 * time.Second)
		}
		if got := w.status(2).Term - term; got > 8 {
			w.Errorf("got %d elections for 20 commands, want 8 at most", got)
		}
	})
}

func TestATransferToAStalledMemberIsRejected(t *testing.T) {
	withTrio(t, [3]int{}, func(w *trio) {
		w.setApplyTime(1, simtest.Forever)
		w.write(0, 1500*time.Millisecond)
		expectError(w.T, w.values[0].TransferLeadership(w.Context(), 2), "unfit to lead")
	})
}

func TestLeadersSpreadOverTheHighestPriority(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		s := &shards{fleet: newFleet(t, 3), count: 8}
		for k, priority := range []int{5, 0, 5} {
			s.options[k].Join, s.options[k].Priority = "", priority
			s.open(k)
		}
		s.awaitLeaders(4, 0, 4)
		s.close(0)
		s.awaitLeaders(0, 0, 8)
		s.open(0)
		s.awaitLeaders(4, 0, 4)
	})
}

func TestABusyLeaderWithAWrongStateHandsOver(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, world *simtest.World) {
		w := &trio{T: t, processes: world.Processes(3)}
		w.processes[0].Options.Priority = 1
		for k, p := range w.processes {
			v, err := raftactor.Open(p.System, "sum", p.Options, func(total *int, n int) (int, error) {
				time.Sleep(20 * time.Millisecond)
				if k == 0 {
					*total++
				}
				*total += n
				return 0, nil
			})
			w.values = append(w.values, closing(t)(v, err))
		}
		var callers sync.WaitGroup
		defer callers.Wait()
		for range 4 {
			callers.Go(func() {
				for start := time.Now(); time.Since(start) < 30*time.Second; {
					_, _ = w.values[1].Propose(timeout(t, time.Second), 1)
				}
			})
		}
		for w.status(0).Leader == 0 || w.isReady(0) || !reports(raft.Problem_DIVERGED)(w.status(0)) {
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(time.Second)
		if s := w.status(0); s.Role == raft.Status_LEADER || s.AppliedIndex > 1400 {
			t.Errorf("got %v, want a follower while the callers still run", s)
		}
	})
}

func TestAMemberThatIsSecondsBehindIsNotReady(t *testing.T) {
	withTrio(t, [3]int{}, func(w *trio) {
		w.setApplyTime(2, 400*time.Millisecond)
		w.write(0, 7*time.Second)
		if w.isReady(2) || !reports(raft.Problem_MACHINE_BEHIND)(w.status(2)) || !w.isReady(1) {
			w.Errorf("got the problems %v and %v", w.status(1).Problems, w.status(2).Problems)
		}
		w.heal()
		time.Sleep(100 * time.Millisecond)
		must(w.T, w.values[2].Health(w.Context()))
	})
}

func TestNoMemberIsReadyWhileTheDisksOfAMajorityHang(t *testing.T) {
	for name, healthy := range map[string]int{"the leader's works": 0, "a follower's works": 1} {
		t.Run(name, func(t *testing.T) {
			withTrio(t, [3]int{}, func(w *trio) {
				w.processes[1-healthy].Disk.SetSyncTime(simtest.Forever)
				w.processes[2].Disk.SetSyncTime(simtest.Forever)
				ctx, cancel := context.WithTimeout(w.Context(), 6*time.Second)
				defer cancel()
				if _, err := w.values[healthy].Propose(ctx, 1); err == nil || w.isReady(healthy) {
					w.Errorf("got %v and the status %v", err, w.status(healthy))
				}
				w.heal()
				add(w.T, w.values[healthy], 1)
				time.Sleep(200 * time.Millisecond)
				must(w.T, w.values[healthy].Health(w.Context()))
			})
		})
	}
}

func TestTheErrorOfADrainCountsTheLedGroups(t *testing.T) {
	simulate(t, func(t *testing.T) {
		s := newShards(t, 6)
		s.awaitLeaders(2, 2, 2)
		time.Sleep(simtest.ElectionTimeout) // the former leader of a group learns of its successor
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		expectError(t, raftactor.Drain(ctx, s.systems[0]), "still leads 2 of its groups")
	})
}

func TestAPriorityIsChecked(t *testing.T) {
	for value, want := range map[string]int{"7": 7, "Never": raftactor.NeverLeads} {
		t.Setenv("RAFTACTOR_PRIORITY", value)
		if got, err := raftactor.OptionsFromEnv(); got.Priority != want || err != nil {
			t.Errorf("%s: got %d and %v, want %d", value, got.Priority, err, want)
		}
	}
	for _, value := range []string{"-1", "1001", "high"} {
		t.Setenv("RAFTACTOR_PRIORITY", value)
		_, err := raftactor.OptionsFromEnv()
		expectError(t, err, `want a number from 0 to 1000, or "never"`)
	}
	_, err := raftactor.Open(newSystem(t), "sum", raftactor.Options{Priority: -2}, addUp)
	expectError(t, err, "Priority is -2")
}

func TestAProcessWithAStalledDiskLeavesIdleGroupsAlone(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		s, processes := &shards{fleet: &fleet{T: t}}, w.Processes(3)
		for k, p := range processes {
			for i := range 6 {
				v, err := raftactor.Open(p.System, fmt.Sprint("shard", i), p.Options, addUp)
				s.members[k] = append(s.members[k], closing(t)(v, err))
			}
		}
		s.awaitLeaders(2, 2, 2)
		terms := func() (sum uint64) {
			for _, v := range s.members[0] {
				status, _ := v.Status(t.Context())
				sum += status.GetTerm()
			}
			return sum
		}
		before := terms()
		processes[2].Disk.SetSyncTime(simtest.Forever)
		defer processes[2].Disk.Heal()
		for i, v := range s.members[2] {
			if status, _ := v.Status(t.Context()); status.GetRole() == raft.Status_LEADER {
				add(t, s.members[0][i], 1)
			}
		}
		time.Sleep(20 * time.Second)
		if got := terms() - before; got > 3 { // the other two may even out their shares
			t.Errorf("got %d elections, want one for each of the two busy groups", got)
		}
		processes[2].Disk.Heal()
		s.awaitLeaders(2, 2, 2)
	})
}

func TestALearnerIsNotReadyWhileItsLeaderHangs(t *testing.T) {
	simtest.Run(t, func(t *testing.T, world *simtest.World) {
		w := &trio{T: t, processes: []*simtest.Process{world.Founder(), world.Process()}}
		w.values = make([]*sumValue, 2)
		learner := &w.processes[1].Options // a voter would take over
		learner.ID, learner.Learner, learner.Join = 2, true, w.processes[0].Address
		w.open(0)
		w.open(1)
		waittest.Until(t, "the learner is ready", func() bool { return w.isReady(1) })
		w.setApplyTime(0, simtest.Forever)
		ctx, cancel := context.WithTimeout(w.Context(), 4*time.Second)
		defer cancel()
		if _, err := w.values[1].Propose(ctx, 1); err == nil || w.isReady(1) {
			w.Errorf("got %v and the status %v", err, w.status(1))
		}
		w.heal()
		time.Sleep(300 * time.Millisecond)
		must(w.T, w.values[1].Health(w.Context()))
	})
}

func TestALeaderThatAloneDoesNotRecoverIsReplaced(t *testing.T) {
	const (
		tick, heartbeat = 50 * time.Millisecond, 100 * time.Millisecond // the default Limits
		// The successor must have had no delay for 2.5 s. Its apply function needs up to a tick to
		// return. The member notices the end of the 2.5 s at a tick, and reports it after the next
		// heartbeat. The leader hands over at its next tick.
		takeOverMax = 2500*time.Millisecond + 3*tick + heartbeat
		// The client asks who leads at least once in a second. It then repeats the command after
		// a pause of up to 100 ms, with as much jitter.
		repeatMax = time.Second + 2*100*time.Millisecond
	)
	withTrio(t, [3]int{}, func(w *trio) {
		for k := range 3 {
			w.setApplyTime(k, simtest.Forever)
		}
		result := make(chan error, 1)
		go func() {
			_, err := w.values[1].Propose(w.Context(), 1)
			result <- err
		}()
		time.Sleep(10 * time.Second)
		w.setApplyTime(1, 0)
		time.Sleep(takeOverMax) // requests for the status would wake the member
		w.awaitLeader(1, 0)
		select {
		case err := <-result:
			must(w.T, err)
		case <-time.After(repeatMax):
			w.Errorf("got no result %v after the takeover", repeatMax)
		}
	})
}

func TestALeaderWithAFullDiskHandsOver(t *testing.T) {
	withTrio(t, [3]int{1, 0, 0}, func(w *trio) {
		w.processes[0].Disk.Fill(0)
		for start := time.Now(); w.status(0).Role == raft.Status_LEADER; {
			if time.Sleep(time.Millisecond); time.Since(start) > time.Minute {
				w.Fatalf("it still leads: %v", w.status(0))
			}
			_, _ = w.values[1].Propose(patient(w.T), 1) // it may be refused
		}
		add(w.T, w.values[1], 1)
		if got := w.status(0).UnfitReason; got != "its disk is full" {
			w.Errorf("got the cause %q", got)
		}
		w.heal()
		w.awaitLeader(0, 30*time.Second)
	})
}

func TestAFollowerThatLacksCommittedEntriesIsNotReady(t *testing.T) {
	withTrio(t, [3]int{}, func(w *trio) {
		w.processes[2].Disk.Fill(0)
		for w.status(2).LastIndex+10 > w.status(0).LastIndex { // until it drops entries
			add(w.T, w.values[0], 1)
		}
		time.Sleep(4 * time.Second)
		if w.isReady(2) {
			w.Errorf("got %v, want a member that is not ready", w.status(2))
		}
		w.heal()
		waittest.Until(w.T, "readiness", func() bool { return w.isReady(2) })
		if got, want := w.status(2).AppliedIndex, w.status(0).CommitIndex; got != want {
			w.Errorf("got a ready member at %d, want %d", got, want)
		}
	})
}
