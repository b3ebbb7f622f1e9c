package producttest

import (
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

func TestAClientDoesNotWaitForAContactThatHasLeft(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newMovingGroup(t, w)
		add(t, g.client, 1)
		g.replace(0)
		for range 3 {
			time.Sleep(10 * time.Second)
			if _, err := g.client.Status(timeout(t, 900*time.Millisecond)); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestAClientPrefersTheGivenMembersThatRemain(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		g := newMovingGroup(t, w)
		client := connectSum(t, w, g.processes[0], g.processes[2])
		add(t, client, 1)
		g.replace(0)
		time.Sleep(10 * time.Second)
		add(t, client, 1)
		status, err := client.Status(timeout(t, 900*time.Millisecond))
		if err != nil || status.Id != 3 {
			t.Errorf("got the status of member %d and %v, want that of 3", status.GetId(), err)
		}
	})
}
