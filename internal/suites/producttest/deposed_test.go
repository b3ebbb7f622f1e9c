package producttest

import (
	"errors"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// The former leader has paused its heartbeats, and its process stays reachable.
func TestAMemberThatDoesNotReachTheNewLeaderIsNotReady(t *testing.T) {
	withTrio(t, [3]int{}, func(w *trio) {
		w.processes[2].Cut(w.processes[1])
		time.Sleep(5 * time.Second)
		must(w.T, w.values[0].TransferLeadership(patient(w.T), 2))
		time.Sleep(2 * time.Second)
		if w.isReady(2) {
			w.Errorf("member 3 is ready: %v", w.status(2))
		}
	})
}

// The slow successor delays the handover, so the clients are at their second, more patient attempt.
func TestCallsLeaveAHangingLeaderWhenItIsReplaced(t *testing.T) {
	for _, applyTime := range []time.Duration{350 * time.Millisecond, 550 * time.Millisecond} {
		withTrio(t, [3]int{1, 0, raftactor.NeverLeads}, func(w *trio) {
			for _, v := range w.values {
				add(w.T, v, 0)
			}
			w.setApplyTime(0, simtest.Forever)
			w.setApplyTime(1, applyTime)
			errs := make(chan error, len(w.values))
			for _, v := range w.values {
				go func() {
					_, err := v.Propose(patient(w.T), 1)
					errs <- err
				}()
			}
			w.awaitLeader(1, 5*time.Second)
			start := time.Now()
			must(w.T, errors.Join(<-errs, <-errs, <-errs))
			if got := time.Since(start); got > time.Second {
				w.Errorf("apply takes %v: got the last result %v after the handover", applyTime, got)
			}
			if got, err := w.values[1].Propose(patient(w.T), 0); got != 3 || err != nil {
				w.Errorf("got the sum %d and %v, want 3", got, err)
			}
		})
	}
}

func TestABacklogLeavesItsOwnSlowLeaderWhenThatIsReplaced(t *testing.T) {
	withTrio(t, [3]int{1, 0, raftactor.NeverLeads}, func(w *trio) {
		w.expectBacklogToMove(w.values[0], 300*time.Millisecond)
	})
}

func TestTheBacklogOfAClientLeavesASlowLeaderWhenThatIsReplaced(t *testing.T) {
	withTrio(t, [3]int{1, 0, raftactor.NeverLeads}, func(w *trio) {
		w.expectBacklogToMove(connectSum(w.T, simtest.Of(w.T), w.processes...), 50*time.Millisecond)
	})
}

// The former leader is no slower than the new one, so a repetition would only add entries.
func TestATransferRepeatsNoCommandOfABacklog(t *testing.T) {
	for _, commands := range []uint64{10, 50} { // with the second, all members count as stalled
		withTrio(t, [3]int{}, func(w *trio) {
			v := connectSum(w.T, simtest.Of(w.T), w.processes...)
			add(w.T, v, 0)
			for k := range w.values {
				w.setApplyTime(k, 50*time.Millisecond)
			}
			before := w.status(1).LastIndex
			var callers sync.WaitGroup
			for range commands {
				callers.Go(func() {
					if _, err := v.Propose(patient(w.T), 1); err != nil {
						w.Error(err)
					}
				})
				time.Sleep(time.Millisecond) // so that the results come in the order of the calls
			}
			time.Sleep(200 * time.Millisecond)
			must(w.T, w.values[0].TransferLeadership(patient(w.T), 2))
			callers.Wait()
			if got := w.status(1).LastIndex - before; got != commands+1 {
				w.Errorf("got %d entries for %d commands and the new leader", got, commands)
			}
		})
	}
}

// expectBacklogToMove gives a slow leader many seconds of work. Its results keep arriving after the
// handover, but the callers must not wait for them.
func (w *trio) expectBacklogToMove(v *sumValue, applyTime time.Duration) {
	const commands = 200
	add(w.T, v, 0)
	w.setApplyTime(0, applyTime)
	var callers sync.WaitGroup
	for range commands {
		callers.Go(func() {
			if _, err := v.Propose(patient(w.T), 1); err != nil {
				w.Error(err)
			}
		})
	}
	w.awaitLeader(1, 5*time.Second)
	start := time.Now()
	callers.Wait()
	if got := time.Since(start); got > time.Second {
		w.Errorf("got the last result %v after the handover", got)
	}
	if got := add(w.T, v, 0); got != commands {
		w.Errorf("got the sum %d, want %d", got, commands)
	}
}

func TestAFormerLeaderDoesNotOvertakeASuccessorWithASlowDisk(t *testing.T) {
	withTrio(t, [3]int{}, func(w *trio) {
		for _, p := range w.processes[1:] {
			p.Disk.SetSyncTime(2 * time.Second)
		}
		add(w.T, w.values[0], 1)
		waittest.Until(w.T, "member 2 has the log", func() bool {
			return w.status(1).AppliedIndex == w.status(0).LastIndex
		})
		_ = w.values[0].TransferLeadership(patient(w.T), 2) // it ends before the election
		w.awaitLeader(1, 4*time.Second)
	})
}

func TestAMemberThatNeverLeadsWaitsUntilASlowDiskIsFast(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, pass := range map[string]func(*trio, time.Duration){
		"idle": func(_ *trio, d time.Duration) { time.Sleep(d) },
		"busy": func(w *trio, d time.Duration) { w.write(2, d) },
	} {
		t.Run(name, func(t *testing.T) {
			withTrio(t, [3]int{1, 0, raftactor.NeverLeads}, func(w *trio) {
				term := w.status(2).Term
				w.processes[1].Disk.SetSyncTime(2 * time.Second)
				w.kill(0)
				pass(w, 40*time.Second)
				if s := w.status(2); s.Leader != 3 || s.Term > term+3 {
					w.Errorf("got leader %d after %d elections, want 3 after three at most",
						s.Leader, s.Term-term)
				}
				w.processes[1].Disk.Heal()
				w.write(2, time.Second)
				w.awaitLeader(1, 30*time.Second) // after its probation
			})
		})
	}
}

// Its repetition would not fit, so only the former leader has the result.
func TestAHandoverKeepsTheResultOfACommandThatTookTheLastRoom(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var values []*textValue
		for k, p := range withVolumes(w, 2<<20, 2<<20, 2<<20) {
			v, err := raftactor.Open(p.System, "text", p.Options,
				func(state *string, text string) (int, error) {
					if k == 0 {
						time.Sleep(1500 * time.Millisecond)
					}
					return appendText(state, text)
				})
			must(t, err)
			defer v.Close(t.Context())
			values = append(values, v)
		}
		time.Sleep(time.Second)
		must(t, values[0].TransferLeadership(patient(t), 1))
		must(t, proposeBriefly(t, values[0], 700<<10))
	})
}
