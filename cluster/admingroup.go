package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/hosting"
)

// An adminGroup implements [admin.Group] by forwarding to the provider's current member.
type adminGroup struct{ provider *Provider }

func (a adminGroup) Name() string    { return a.provider.group().Name() }
func (a adminGroup) PID() *actor.PID { return a.provider.group().PID() }

// Done is closed when the provider has ended for good. It stays open while the provider replaces
// its member.
func (a adminGroup) Done() <-chan struct{} { return a.provider.ended.Done() }

// Err returns the cause of the failure after Done is closed, like [raftactor.Value.Err].
func (a adminGroup) Err() error {
	if failure := a.provider.openFailure.Load(); failure != nil && a.provider.ended.Err() != nil {
		return *failure
	}
	return a.provider.group().Err()
}

func (a adminGroup) Status(ctx context.Context) (*raft.Status, error) {
	return a.provider.group().Status(ctx)
}

func (a adminGroup) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	return a.provider.group().MemberStatus(ctx, id)
}

// Health returns the member's health. It also reports the process as not ready if it cannot run or
// call grains, or while stopping another process could cost a quorum. A rolling deployment then
// waits.
func (a adminGroup) Health(ctx context.Context) error {
	p := a.provider
	err := p.group().Health(ctx)
	var cause error
	if p.copies != nil {
		cause = p.copies.CheckReady()
	}
	switch {
	case cause != nil, errors.Is(err, raft.ErrNotReady):
	case !p.isReady():
		problems := append(p.ownProblems(ctx), p.localProblems(ctx, hosting.Checkup{})...)
		cause = errors.New(strings.Join(problems, "; "))
	case p.isMember():
		cause = p.checkVoters(ctx)
	}
	if cause == nil {
		return err
	}
	return errors.Join(fmt.Errorf("raftcluster: %w: %v", raft.ErrNotReady, cause), err)
}

func (a adminGroup) AddLearner(ctx context.Context, id uint64, address string) error {
	return a.provider.group().AddLearner(ctx, id, address)
}

func (a adminGroup) AddVoter(ctx context.Context, id uint64, address string) error {
	return a.provider.group().AddVoter(ctx, id, address)
}

func (a adminGroup) Remove(ctx context.Context, id uint64) error {
	return a.provider.group().Remove(ctx, id)
}

func (a adminGroup) TransferLeadership(ctx context.Context, id uint64) error {
	return a.provider.group().TransferLeadership(ctx, id)
}

func (a adminGroup) Snapshot(ctx context.Context) error { return a.provider.group().Snapshot(ctx) }

func (a adminGroup) Backup(ctx context.Context, w io.Writer) error {
	return a.provider.group().Backup(ctx, w)
}
