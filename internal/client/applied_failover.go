package client

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/wire/rafterr"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const (
	// Pauses after failed subscriptions.
	appliedPauseMin = 5 * time.Millisecond
	appliedPauseMax = 200 * time.Millisecond
	// absencePatience is how long a stream of results waits for the members that do not answer,
	// before it reports a gap. A restarting member may be the only one whose history has the
	// command.
	absencePatience = 30 * time.Second
)

// onFailure records that a subscription has failed, and pauses.
func (s *appliedStream) onFailure(ctx context.Context, member *actor.PID, resume node.Index) error {
	s.client.askForDeletion(s.group, member)
	s.failures, s.tried = s.failures+1, append(s.tried, member)
	if s.next != 0 && resume > s.next && (s.resume == 0 || resume < s.resume) {
		s.resume = resume
		s.client.router.LearnSources(ctx, member, s.client.BriefStatus)
		if s.withResults && len(s.learners) == 0 {
			s.learners = s.client.router.Learners(ctx, member, s.client.BriefStatus)
		}
	}
	if resume != 0 {
		s.lacking++
	} else if !s.current.hasTimedOut {
		s.absent = append(s.absent, member)
	}
	pause := retry.Backoff(appliedPauseMin, appliedPauseMax, s.failures-1)
	if s.isLastCall {
		pause = 0
	}
	s.messages, s.choices = nil, nil
	_, _, err := s.receive(ctx, pause)
	if err == nil && s.client.router.IsDeleted(s.group) {
		return rafterr.ErrDeleted
	}
	return err
}

// nextMember returns the chosen member or the next in turn, and skips the members in s.tried. If
// all members are in s.tried, it returns the reason why none can continue the stream, or begins
// another round.
func (s *appliedStream) nextMember(last *actor.PID) (*actor.PID, error) {
	members := s.client.router.Sources()
	k := slices.IndexFunc(members, last.Equal) + 1
	members = slices.Concat(members[k:], members[:k], s.learners)
	if s.chosen != nil {
		members = slices.Insert(members, 0, s.chosen)
	}
	for _, m := range members {
		isSame := func(p *actor.PID) bool { return routing.IsSameMember(p, m) }
		if !slices.ContainsFunc(s.tried, isSame) {
			return m, nil
		}
	}
	switch {
	case s.resume != 0 && s.waitsForAbsent():
	case s.resume != 0 && !s.isLastCall:
		isAbsent := func(m *actor.PID) bool { return slices.Contains(s.absent, m) }
		s.tried, s.isLastCall = slices.DeleteFunc(s.tried, isAbsent), true
		return s.nextMember(last)
	case s.resume != 0:
		return nil, &raftpb.CompactedError{Requested: s.next, FirstAvailable: s.resume}
	case s.metOtherGroup:
		return nil, otherGroupError{}
	}
	s.endRound()
	return members[0], nil
}

func (s *appliedStream) endRound() {
	s.tried, s.resume, s.metOtherGroup = nil, 0, false
	s.absent, s.isLastCall, s.lacking, s.learners = nil, false, 0, nil
}

// waitsForAbsent reports whether a round that has ended with a gap must be repeated, because a
// member that has not answered may have the next result. The reader of a [Range] does not wait.
func (s *appliedStream) waitsForAbsent() bool {
	if s.patientUntil.IsZero() {
		s.patientUntil = time.Now().Add(absencePatience)
	}
	return s.withResults && s.last == 0 && s.lacking < len(s.tried) &&
		time.Now().Before(s.patientUntil)
}

// staysAfter reports whether the stream stays with its member after a health check has recommended
// c. If not, it sets s.chosen.
func (s *appliedStream) staysAfter(
	c routing.Choice, member *actor.PID, silence time.Duration,
) bool {
	if !c.IsEscape {
		s.endRound()
	} else if silence >= routing.CheckInterval/2 {
		s.tried = append(s.tried, member)
	}
	// Do not move to a member that has compacted the next command while the current member still
	// delivers.
	stays := c.Member.Equal(member) ||
		c.FirstIndex > s.next && s.next != 0 && !slices.Contains(s.tried, member)
	if !stays {
		s.chosen = c.Member
	}
	return stays
}
