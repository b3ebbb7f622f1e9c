package raftactor_test

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// votersMin is the smallest group that survives a failure.
const votersMin = 3

// removeDeadVoters has the leader remove each voter that has been silent for the grace period.
// Call it in every process. The period must be far longer than a restart, such as an hour.
func removeDeadVoters(v *raftactor.Value[int, int, int], grace time.Duration) error {
	_, err := v.WhileLeading(func(l *raftactor.Leadership[int, int]) *actor.Props {
		return actor.PropsFromFunc(func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case *actor.Started, *actor.ReceiveTimeout:
				status, err := v.Status(l.Context())
				if id, ok := deadVoter(status, grace); ok {
					err = v.Remove(l.Context(), id) // it ends with the leadership
				}
				if err != nil && l.Context().Err() == nil {
					ctx.Logger().Warn("removing a dead voter failed", "error", err)
				}
				ctx.SetReceiveTimeout(grace / 10)
			}
		})
	})
	return err
}

// deadVoter returns a silent voter in a leader's status, if the group can spare one.
func deadVoter(status *raft.Status, grace time.Duration) (id uint64, ok bool) {
	if voters := votersIn(status); len(voters) > votersMin {
		for _, m := range voters {
			if m.Contact == raft.MemberInfo_UNREACHABLE && m.LastContactMs > grace.Milliseconds() {
				return m.Id, true
			}
		}
	}
	return 0, false
}

func votersIn(status *raft.Status) []*raft.MemberInfo {
	isLearner := func(m *raft.MemberInfo) bool { return !m.Voter }
	return slices.DeleteFunc(slices.Clone(status.GetMembers()), isLearner)
}

// Remove also works on a follower, so only the leader may decide that a member is dead.
func ExampleValue_WhileLeading_removeDeadMembers() {
	ctx := context.Background()
	members, err := raftactor.OpenLocal(newSystem(), "sum", 4, raftactor.Options{}, add)
	check(err)
	for _, v := range members {
		defer v.Close(ctx)
		check(v.Read(ctx, func(*int) {}))
	}
	check(members[3].Close(ctx))
	for _, v := range members[:3] {
		check(removeDeadVoters(v, 300*time.Millisecond))
	}
	for range time.Tick(10 * time.Millisecond) {
		status, err := members[0].Status(ctx)
		check(err)
		if voters := votersIn(status); len(voters) < len(members) {
			fmt.Println(len(voters), "voters remain")
			break
		}
	}
	// Output: 3 voters remain
}
