package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"example.com/raftactor/admin"
	"example.com/raftactor/cluster/internal/clock"
)

// Ready waits until this process knows the cluster. In a member, it also waits until the process
// has a lease and remoting reaches it. With durable kinds, it also waits until each partition has a
// leader. Requests wait for all this by themselves. If ctx ends first, the error names the
// problems.
func (p *Provider) Ready(ctx context.Context) error {
	for !p.isReady() || !p.router.Current().Copies.IsServing(len(p.durableKinds()) > 0) {
		if p.running.Err() != nil || !clock.Wait(ctx, clock.PollPause, nil) {
			ask, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			problems := errors.New(strings.Join(p.Status(ask).Problems, "; "))
			return fmt.Errorf("raftcluster: not ready: %w", errors.Join(problems, ctx.Err()))
		}
	}
	return nil
}

// Group waits until the Raft group is open, and returns it for [admin.Handler] and its probes. End
// the process when the group's Done channel is closed, because it can no longer get a lease.
func (p *Provider) Group(ctx context.Context) (admin.Group, error) {
	select {
	case <-p.opened:
		return adminGroup{p}, nil
	case <-p.running.Done():
	case <-ctx.Done():
	}
	return nil, fmt.Errorf("raftcluster: %w", errors.Join(p.whyNotOpen(), ctx.Err()))
}

func (p *Provider) isReady() bool {
	if !p.isOpen() || p.running.Err() != nil {
		return false
	}
	v := p.router.Current()
	held := p.activator.NewestLease()
	if !p.isMember() {
		return v.Epoch != 0
	}
	return held.IsValid() && v.Peers[held.ID] != nil && !p.reach.IsCutOff()
}

func (p *Provider) whyNotOpen() error {
	if failure := p.openFailure.Load(); failure != nil {
		return *failure
	}
	return errors.New("the raft group is not open: it needs StartMember or StartClient, and with " +
		"Join a running member")
}

func (p *Provider) isOpen() bool {
	select {
	case <-p.opened:
		return true
	default:
		return false
	}
}

// isMember reports whether the process is a member, and not a client. It is valid once the group is
// open.
func (p *Provider) isMember() bool { return p.renewer != nil }
