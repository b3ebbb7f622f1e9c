package raft

import (
	"context"
	"errors"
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
	case s.UnfitReason != "":
		return gradeUnfit
	}
	return gradeFit
}

// checkReadMember asks for the status of a member in another system for which a linearizable read
// waits. A late read at a member that the client has left meanwhile is repeated at once.
func (w *clientWorker) checkReadMember(now int64) {
	c, route := w.client, w.client.route.Load()
	if now < w.checkAt || route == nil || route.isLocal {
		return
	}
	w.checkAt = now + lateTicks
	isHere := false
	for _, o := range c.queries.matching(w.isLateRead) {
		if o.to.pid.Equal(route.pid) {
			isHere = true
		} else {
			w.stopWaiting(o)
		}
	}
	if isHere {
		w.checked, w.checkAt = route, now+int64(memberCheckInterval/clientTick)
		w.requestStatus(route.pid)
	}
}

// isMovableRead reports whether a query is in flight that any member can answer.
func isMovableRead(o *clientRequest) bool {
	return o.attempt.Load() != nil && !o.first.AllowStale && o.onlyMember == nil
}

func (w *clientWorker) isLateRead(o *clientRequest) bool { return isMovableRead(o) && w.isLate(o) }

// onChecked looks for the leader if the status of the checked member shows that it is unwell.
func (w *clientWorker) onChecked(s *Status) {
	if w.unwell = nil; gradeOf(s) != gradeFit {
		w.unwell, w.discoverAt = w.checked, 0
	}
	w.checked = nil
}

// A memberChoice is the member that serves a stream best, with the first index in its log.
type memberChoice struct {
	member     *actor.PID
	firstIndex Index
	// isEscape: the stream's present member has a lower grade.
	isEscape bool
}

// chooseMembers sends a choice after each check at which a member is ready.
func (c *Client) chooseMembers(
	ctx context.Context, present *actor.PID, choices chan<- memberChoice,
) {
	for async.Sleep(ctx, memberCheckInterval) == nil {
		choice, isReady := c.chooseMember(ctx, present)
		if !isReady {
			c.worker.post(membersNeeded{})
			continue
		}
		select {
		case choices <- choice:
		case <-ctx.Done():
		}
	}
}

// chooseMember returns a member with the best grade. It prefers one in this actor system, and then
// the present one.
func (c *Client) chooseMember(ctx context.Context, present *actor.PID) (memberChoice, bool) {
	check := func(m *actor.PID) *Status {
		ctx, cancel := context.WithTimeout(ctx, memberCheckInterval)
		defer cancel()
		s, _ := requestStatus(ctx, c.system, m, &GetStatus{}, c.closed)
		return s
	}
	choice, own := memberChoice{member: present}, gradeOf(check(present))
	best := own
	for _, m := range c.Members() {
		isCloser := async.IsLocal(c.system, m) && !async.IsLocal(c.system, choice.member)
		if isSameMember(m, present) || best == gradeFit && !isCloser {
			continue
		}
		s := check(m)
		if g := gradeOf(s); g > best || g == best && g != gradeNotReady && isCloser {
			choice, best = memberChoice{m, Index(s.FirstIndex), g > own}, g
		}
	}
	return choice, best != gradeNotReady
}

// isSameMember reports whether two PIDs mean one member. The id 0 stands for any at its address.
func isSameMember(a, b *actor.PID) bool {
	anyMember := Name(groupOf(a), 0)
	return a.GetAddress() == b.GetAddress() &&
		(a.GetId() == b.GetId() || a.GetId() == anyMember || b.GetId() == anyMember)
}
