package raftctl

import (
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func TestEachMemberOfARecoveredGroupStreamsFromTheStart(t *testing.T) {
	simulate(t, func(t *testing.T) {
		b := &boxOffice{t: t, p: simtest.Of(t).Processes(3)}
		b.start(0, 1, 2)
		b.sell(0) // a replay gives the same state
		b.recoverFromThird()
		for k, v := range b.members {
			client := raft.NewClient(b.p[k].System, v.PID())
			for _, err := range client.Applied(withDeadline(t), 1) {
				if err != nil {
					t.Errorf("member %d: got %v, want the first command", k+1, err)
				}
				break
			}
			client.Close()
		}
	})
}
