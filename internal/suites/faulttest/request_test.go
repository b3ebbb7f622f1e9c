//go:build unix

package faulttest

import (
	"context"
	"errors"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/historytest"
)

// A verb names a call in a child.
type verb string

const (
	propose    verb = "propose"
	read       verb = "read"
	readAll    verb = "read all"
	watch      verb = "watch"
	query      verb = "query"
	watchQuery verb = "watch a query"
	probe      verb = "probe"
	stepDown   verb = "step down"
	leave      verb = "leave"
	closeValue verb = "close"
	failWrites verb = "fail writes"
)

// A Request is a call of one group's value. Package rpc needs exported types.
type Request struct {
	Verb         verb
	Group, Value int
	Timeout      time.Duration
	// Tenant replaces Group, unless it is empty.
	Tenant string
}

// A Reply is the result of a Request.
type Reply struct {
	Outcome historytest.Outcome
	Error   string
	Digest  digest
	// Values and Rung are those of the list, for readAll.
	Values  []int
	Rung    int
	IsReady bool
	Status  *raft.Status
}

// Serve runs in the child.
func (c *child) Serve(q Request, r *Reply) error {
	ctx, cancel := context.WithTimeout(context.Background(), q.Timeout)
	defer cancel()
	err := c.perform(ctx, q, r)
	r.Outcome = historytest.OutcomeOf(err)
	if err != nil {
		r.Error = err.Error()
	}
	return nil
}

func (c *child) perform(ctx context.Context, q Request, r *Reply) (err error) {
	if q.Tenant != "" {
		return c.tenants.perform(ctx, q, r)
	}
	switch v := c.values[q.Group]; q.Verb {
	case propose:
		r.Digest, err = v.Propose(ctx, command{Command: q.Value})
	case read:
		err = v.Read(ctx, func(l *list) { r.Digest = l.Digest })
	case readAll:
		err = v.Read(ctx, func(l *list) {
			r.Digest, r.Rung = l.Digest, l.Rung
			for _, value := range l.Values.All() {
				r.Values = append(r.Values, value)
			}
		})
	case query:
		r.Digest, err = digestQuery.Get(ctx, v, true)
	case watchQuery:
		r.Digest = *c.answers[q.Group].Load()
	case watch:
		r.Digest = *c.watched[q.Group].Load()
	case probe:
		health := v.Health(ctx)
		r.Status, err = v.Status(ctx)
		later := &raft.UnhealthyError{Problems: r.Status.GetProblems()}
		r.IsReady = err == nil && !errors.Is(errors.Join(health, later), raft.ErrNotReady)
		err = errors.Join(health, err)
	case stepDown:
		err = v.StepDown(ctx)
	case leave:
		err = v.Leave(ctx)
	case closeValue:
		// The history judges the commands that Close gives up.
		if err = v.Close(ctx); errors.Is(err, raft.ErrUnknown) {
			err = nil
		}
	case failWrites:
		err = fillDisk()
	}
	return err
}
