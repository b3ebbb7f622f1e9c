package producttest

import (
	"testing"
	"time"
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
