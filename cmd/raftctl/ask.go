package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
)

// A reply is the status of a member, or the reason why there is none.
type reply struct {
	status *raft.Status
	err    error
}

// patience is the time for further members after one has replied, so that a frozen one fails alone.
func (c connection) patience() time.Duration { return min(c.Timeout/4, 5*time.Second) }

// replies asks all addresses in --at at once, and yields them in their order.
func (c *groupClient) replies(ctx context.Context) iter.Seq2[string, reply] {
	return func(yield func(string, reply) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		pending := make([]chan reply, len(c.At))
		for i, address := range c.At {
			pending[i] = make(chan reply, 1)
			member, patience := c.member(address, 0), c.patience()
			go func() {
				s, err := c.status(ctx, member)
				if err == nil {
					time.AfterFunc(patience, cancel)
				}
				pending[i] <- reply{s, err}
			}()
		}
		for i, address := range c.At {
			if !yield(address, <-pending[i]) {
				return
			}
		}
	}
}

// first returns the first member in --at whose status passes a check, and that status.
func (c *groupClient) first(check func(*raft.Status) error) (*actor.PID, *raft.Status, error) {
	var failures []error
	for address, r := range c.replies(c.ctx) {
		if r.err == nil {
			r.err = check(r.status)
		}
		if r.err == nil {
			return c.member(address, r.status.Id), r.status, nil
		}
		failures = append(failures, r.err)
	}
	return nil, nil, errors.Join(failures...)
}

// statuses asks the members in --at, and then all members in the newest list, until none is new.
// It takes the time of --timeout at most.
func (c *groupClient) statuses(ctx context.Context) (*verdict.Group, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	var listed []*raft.Status
	var errs []error
	answers := map[uint64]*raft.Status{}
	for _, r := range c.replies(ctx) {
		if r.err != nil {
			errs = append(errs, r.err)
			continue
		}
		listed = append(listed, r.status)
		if answers[r.status.Id] == nil {
			answers[r.status.Id] = r.status
		}
	}
	if len(listed) == 0 {
		return nil, errors.Join(errs...)
	}
	asked, failures := map[string]bool{}, map[uint64]error{}
	for {
		g := verdict.NewGroup(listed[0], answers, listed...)
		var missing []*raft.MemberInfo
		for _, m := range g.Best.Members {
			if key := fmt.Sprint(m.Id, " ", m.Address); g.Answers[m.Id] == nil && !asked[key] {
				asked[key], missing = true, append(missing, m)
			}
		}
		if len(missing) == 0 {
			g.Errors = failures
			return g, nil
		}
		for i, r := range c.ask(ctx, missing) {
			if failures[missing[i].Id] = r.err; r.err == nil {
				answers[missing[i].Id] = r.status
			}
		}
	}
}

// ask returns the reply of each member.
func (c *groupClient) ask(ctx context.Context, members []*raft.MemberInfo) []reply {
	ctx, cancel := context.WithTimeout(ctx, c.patience())
	defer cancel()
	replies := make([]reply, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() {
			replies[i].status, replies[i].err = c.status(ctx, c.member(m.Address, m.Id))
		})
	}
	all.Wait()
	return replies
}
