package raft

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
)

// memberCheckInterval is the time between two checks of a stream's member, and the time for each
// reply. A member that is cut off or hangs is as silent as one without commands.
const memberCheckInterval = time.Second

// A memberChoice is the member that serves a stream best.
type memberChoice struct {
	member *actor.PID
	// isEscape: the stream's present member is not ready.
	isEscape bool
}

// chooseMembers sends a choice after each check at which a member is ready. A stream belongs with
// the first ready one of these: its present member if that is in this actor system, the others
// there, its present member, the others.
func (c *Client) chooseMembers(
	ctx context.Context, present *actor.PID, choices chan<- memberChoice,
) {
	rank := func(m *actor.PID) int {
		switch isLocal := async.IsLocal(c.system, m); {
		case m.Equal(present) && isLocal:
			return 0
		case isLocal:
			return 1
		case m.Equal(present):
			return 2
		}
		return 3
	}
	isReady := func(m *actor.PID) bool {
		ctx, cancel := context.WithTimeout(ctx, memberCheckInterval)
		defer cancel()
		return !errors.Is(Health(ctx, c.system, m), ErrNotReady)
	}
	for async.Sleep(ctx, memberCheckInterval) == nil {
		members := c.Members()
		slices.SortStableFunc(members, func(a, b *actor.PID) int {
			return cmp.Compare(rank(a), rank(b))
		})
		k := slices.IndexFunc(members, isReady)
		if k < 0 {
			c.worker.post(membersNeeded{})
			continue
		}
		select {
		case choices <- memberChoice{members[k], rank(members[k]) > rank(present)}:
		case <-ctx.Done():
		}
	}
}

// isSameMember reports whether two PIDs mean one member. The id 0 stands for any at its address.
func isSameMember(a, b *actor.PID) bool {
	anyMember := Name(groupOf(a), 0)
	return a.GetAddress() == b.GetAddress() &&
		(a.GetId() == b.GetId() || a.GetId() == anyMember || b.GetId() == anyMember)
}
