package group

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// An Ask requests the status of a member for a [Survey]. It is safe for concurrent use, and returns
// soon after ctx is done.
type Ask func(ctx context.Context, member *actor.PID) (*raft.Status, error)

// IDOf returns the id in the name of a member.
func IDOf(member *actor.PID) uint64 {
	id, _ := strconv.ParseUint(path.Base(member.Id), 10, 64) // raft.Name ends with the ID
	return id
}

// within returns an Ask that limits each request to timeout.
func (ask Ask) within(timeout time.Duration) Ask {
	return func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return ask(ctx, member)
	}
}

// InGroupOf returns an Ask that fails if the group id in a status differs from the id in own. A
// zero id matches any other.
func (ask Ask) InGroupOf(own *raft.Status) Ask {
	return ask.only(func(s *raft.Status) bool {
		return s.GroupId == own.GetGroupId() || s.GroupId == 0 || own.GetGroupId() == 0
	})
}

// only returns an Ask that fails if isOfGroup rejects a status.
func (ask Ask) only(isOfGroup func(*raft.Status) bool) Ask {
	return func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		s, err := ask(ctx, member)
		if err == nil && !isOfGroup(s) {
			return nil, fmt.Errorf("raftactor: %s has another group of this name", member.Address)
		}
		return s, err
	}
}

// A Silence records the addresses whose latest request has timed out. With it, the surveys of many
// groups wait for a silent process once, and not once for each group. The zero value is ready for
// use, and safe for concurrent use.
type Silence struct{ errs sync.Map } // the error for each address

// Skip returns an Ask that records the addresses at which a request times out. For these addresses,
// it then returns the same error at once, without a request.
func (s *Silence) Skip(ask Ask) Ask {
	return func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		if err, isSilent := s.errs.Load(member.Address); isSilent {
			return nil, err.(error)
		}
		status, err := ask(ctx, member)
		if errors.Is(err, context.DeadlineExceeded) && member.Address != "" {
			s.errs.Store(member.Address, err)
		} else {
			s.errs.Delete(member.Address)
		}
		return status, err
	}
}
