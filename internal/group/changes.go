package group

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/retry"
)

const (
	// promotionPause is the pause between attempts to promote a new member.
	promotionPause = 100 * time.Millisecond
	// attemptsPerCheck is the number of these attempts between two checks whether the member's
	// process runs a different group. checkTimeout limits each check.
	attemptsPerCheck, checkTimeout = 10, time.Second
)

// AddLearner adds a member that receives all commands, but does not vote.
func (g *Group) AddLearner(ctx context.Context, id uint64, address string) error {
	return g.client.AddMember(ctx, raft.ID(id), address)
}

// AddVoter adds a member, waits until it has caught up, and makes it a voter. It keeps waiting even
// if the process at address runs a different group of this name, because an operator may restart
// that process meanwhile.
func (g *Group) AddVoter(ctx context.Context, id uint64, address string) error {
	if err := g.AddLearner(ctx, id, address); err != nil {
		return err
	}
	var conflict error
	for attempt := 0; ; attempt++ {
		err := g.client.Promote(ctx, raft.ID(id))
		if err == nil {
			return nil
		}
		if errors.Is(err, raft.ErrFailedPrecondition) {
			if attempt%attemptsPerCheck == 1 { // not at once: most members catch up first
				conflict = g.reviewConflict(ctx, address, conflict)
			}
			if retry.Sleep(ctx, promotionPause) == nil {
				continue
			}
			err = fmt.Errorf("raftactor: member %d is only a learner: %w: %w", id, ctx.Err(), err)
		}
		if conflict != nil {
			return fmt.Errorf("%w: %w", err, conflict)
		}
		return err
	}
}

// reviewConflict returns an error if the process at address runs a different group of this name. If
// the process does not answer, it returns former, the previous result. It logs a new conflict,
// because the caller's context may never end, and the error would then never be seen.
func (g *Group) reviewConflict(ctx context.Context, address string, former error) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	own, err := g.Brief().Status(ctx)
	if err != nil || address == "" {
		return former
	}
	other, err := g.client.BriefStatus(ctx, actor.NewPID(address, raft.Name(own.Group, 0)))
	if err != nil {
		return former
	}
	if other.GroupId == 0 || own.GroupId == 0 || other.GroupId == own.GroupId {
		return nil
	}
	conflict := fmt.Errorf("the process at %s has bootstrapped a group of its own, or belongs to "+
		"a different one: start it with Options.Join and a new directory", address)
	if former == nil {
		g.NewLogger().Warn("a new member cannot catch up", "error", conflict)
	}
	return conflict
}

// TransferLeadership makes another voter the leader, and returns when it leads.
func (g *Group) TransferLeadership(ctx context.Context, id uint64) error {
	return g.client.TransferLeadership(ctx, raft.ID(id))
}
