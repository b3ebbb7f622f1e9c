package raftcluster

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
)

func TestAPreferredProcessThatReturnsRepeatsNoTurn(t *testing.T) {
	simulateWith(t, 3, onePartition, func(e *estate) {
		preferred, caller := e.machines[0], e.machines[1].node
		e.stop(preferred)
		preferred.options.Raft.Priority = 10
		var calls sync.WaitGroup
		var want []string
		for k := range 100 {
			name := fmt.Sprintf("%03d", k)
			want = append(want, name)
			calls.Go(func() {
				time.Sleep(time.Duration(k) * 100 * time.Millisecond)
				if _, err := caller.call(name, "add 1; charge "+name+"; sleep 300ms"); err != nil {
					e.Error(err)
				}
			})
		}
		time.Sleep(time.Second)
		e.start(preferred)
		time.Sleep(8 * time.Second)
		if got := e.partitions()[0].Leader; got != preferred.Address {
			e.Errorf("under load, got the leader %s, want %s", got, preferred.Address)
		}
		calls.Wait()
		if got := slices.Sorted(slices.Values(e.account.charged())); !slices.Equal(got, want) {
			e.Errorf("got the charges %q, want each once", got)
		}
	})
}

func TestALeaderResumesIfThePreferredProcessFailsDuringItsHandover(t *testing.T) {
	simulateWith(t, 3, onePartition, func(e *estate) {
		preferred := e.machines[0]
		e.stop(preferred)
		preferred.options.Raft.Priority = 10
		e.call("ann", "after 0s r charge slow, sleep 8s, add 1")
		e.start(preferred)
		time.Sleep(5 * time.Second)
		e.crash(preferred)
		time.Sleep(5 * time.Second)
		e.call("ann", "after 0s r add 1")
		e.awaitAccount("ann", 2)
		e.expectCharges("slow")
	})
}
