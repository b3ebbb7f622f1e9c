package value

import (
	"context"
	"errors"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
)

// A client can outlive its group: after a deletion or a recovery, its calls go to the new group of
// the same name. A subscriber's cursor therefore needs the ID of the group that has answered, but
// answers do not contain it. Usually the client has put the ID into its request, and the member has
// checked it. Otherwise, as in a client's first request, the client reads the ID from the member's
// status.

// identifyAttempts limits how often identify repeats a request because the member that answered it
// does not return its status.
const identifyAttempts = 3

// identify makes a request, and returns the ID of the group that has answered it. The ID is zero if
// the members do not report it.
func (r *remote) identify(
	ctx context.Context, request func() (client.Origin, error),
) (group uint64, _ error) {
	for range identifyAttempts {
		start := time.Now()
		origin, err := request()
		if err != nil || origin.Group != 0 || origin.Member == nil {
			return origin.Group, err
		}
		timeout, cancel := context.WithTimeout(ctx, max(pageTimeoutMin, 2*time.Since(start)))
		status, err := r.group.Client().BriefStatus(timeout, origin.Member)
		cancel()
		if err == nil || errors.Is(err, raft.ErrDenied) {
			return status.GetGroupId(), nil
		}
	}
	return 0, nil
}

func (r *remote) withGroup(ctx context.Context, get func() (view, error)) (v view, err error) {
	group, err := r.identify(ctx, func() (_ client.Origin, err error) {
		v, err = get()
		return v.from, err
	})
	v.from.Group = group
	return v, err
}

func (*remote) cursorOf(seen *view) cursor {
	return cursor{group: seen.from.Group, index: seen.Index}
}
