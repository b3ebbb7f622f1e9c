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

// Commands follow the leader, which is fit if any member is. Streams and reads stay with a member,
// so the client has to check that one: if it is cut off or hangs, it is as silent as a quiet group.

// memberCheckInterval is the time between two checks, and the time for each reply.
const memberCheckInterval = time.Second

// A grade says how well a member serves reads and streams. A higher one is better.
type grade int

const (
	gradeNotReady grade = iota
	gradeUnfit
	gradeFit
)

// gradeOf returns the grade of a status, which is nil if the member has not replied.
func gradeOf(s *Status) grade {
	switch {
	case s == nil || errors.Is(&UnhealthyError{Problems: s.Problems}, ErrNotReady):
		return gradeNotReady
	case s.Unfit != "":
		return gradeUnfit
	}
	return gradeFit
}

// checkReadMember asks for the status of a member in another system for which a linearizable read
// waits.
func (w *clientWorker) checkReadMember(now int64) {
	c, route := w.client, w.client.route.Load()
	if now < w.checkAt || route == nil || route.isLocal {
		return
	}
	w.checkAt = now + lateTicks
	if len(c.queries.matching(w.isLateRead)) > 0 {
		w.checked, w.checkAt = route, now+int64(memberCheckInterval/clientTick)
		w.requestStatus(route.pid)
	}
}

// isLateRead reports whether a query is late that any member can answer.
func (w *clientWorker) isLateRead(o *clientRequest) bool {
	return !o.first.AllowStale && o.onlyMember == nil && w.isLate(o)
}

// onChecked looks for the leader if the status of the checked member shows that it is unwell.
func (w *clientWorker) onChecked(s *Status) {
	if w.unwell = nil; gradeOf(s) != gradeFit {
		w.unwell, w.discoverAt = w.checked, 0
	}
	w.checked = nil
}

// A memberChoice is the member that serves a stream best.
type memberChoice struct {
	member *actor.PID
	// isEscape: the stream's present member has a lower grade.
	isEscape bool
}

// chooseMembers sends a choice after each check at which a member is ready. Of those with the best
// grade, a stream prefers the members in this actor system, and then its present one.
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
	check := func(m *actor.PID) grade {
		ctx, cancel := context.WithTimeout(ctx, memberCheckInterval)
		defer cancel()
		s, _ := requestStatus(ctx, c.system, m, &GetStatus{}, c.closed)
		return gradeOf(s)
	}
	for async.Sleep(ctx, memberCheckInterval) == nil {
		members := c.Members()
		slices.SortStableFunc(members, func(a, b *actor.PID) int {
			return cmp.Compare(rank(a), rank(b))
		})
		chosen, best := present, gradeNotReady
		for k := 0; k < len(members) && best < gradeFit; k++ {
			if g := check(members[k]); g > best {
				chosen, best = members[k], g
			}
		}
		if best == gradeNotReady {
			c.worker.post(membersNeeded{})
			continue
		}
		select {
		case choices <- memberChoice{chosen, rank(chosen) > rank(present)}:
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
