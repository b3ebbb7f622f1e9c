package producttest

import (
	"context"
	"errors"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/simtest"
)

// The leader pauses, so its last contact with the lost member proves nothing.
func TestAReductionRightAfterALossKeepsTheMajority(t *testing.T) {
	for name, reduce := range map[string]func(*raft.Client, context.Context, raft.ID) error{
		"remove": (*raft.Client).RemoveMember, "demote": (*raft.Client).Demote,
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				members := openSum(t, p...)
				client := raft.NewClient(p[0].System, members[0].PID())
				defer client.Close()
				time.Sleep(2 * time.Second)
				p[2].Silence()
				err := reduce(client, patient(t), 2)
				if !errors.Is(err, raft.ErrFailedPrecondition) {
					t.Fatalf("got %v, want ErrFailedPrecondition", err)
				}
				must(t, reduce(client, patient(t), 3))
				add(t, members[0], 1)
			})
		})
	}
}
