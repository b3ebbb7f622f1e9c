package group

import (
	"cmp"
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/retry"
)

var errNoLeader = errors.New("raftactor: the group has no leader")

// Leader returns the leader's status. It begins with first, the status of any member of the group.
// The survey asks the leader that this status names, and waits up to HeadStart for it. Then the
// survey asks the contacts, and all members that any status of the group names.
//
// Patience does not limit the wait for a member that is named as the leader: only Ask's own timeout
// does. That member may be lost, and the others may elect a new leader. So the survey asks the
// others again meanwhile, after pauses that grow up to a second.
//
// A leader that is cut off may not know of its successor. If another member has a higher term, the
// survey returns the old leader only if no successor replies.
func (s Survey) Leader(
	ctx context.Context, first *raft.Status, contacts []*actor.PID,
) (*raft.Status, error) {
	if first.Role == raft.Status_LEADER {
		return first, nil
	}
	r := newRound(ctx, s.Ask.InGroupOf(first))
	defer r.stop()
	r.add(memberOf(s.Group, first, first.Id), first)
	if first.Leader != 0 {
		r.askAhead(memberOf(s.Group, first, first.Leader), s.HeadStart)
	}
	for pause, repeats := s.HeadStart, 0; ; {
		leader, follower, term := r.latestLeader()
		if leader != nil && leader.Term == term {
			return leader, nil
		}
		named := s.followAll(r, contacts, follower)
		switch {
		case named.isOpen:
			if ended := r.next(pause); ended == nil || ended == named && ended.Err != nil {
				r.repeat()
				repeats++
				pause = retry.Backoff(s.HeadStart, PauseMax, repeats)
			}
		case r.next(s.Patience) != nil:
		case leader != nil:
			return leader, nil
		default:
			return nil, errors.Join(cmp.Or(named.Err, errNoLeader), ctx.Err())
		}
	}
}

// followAll asks the contacts, and all members that the statuses so far name. It returns the
// request to the leader that follower names, or an empty request if follower is nil.
func (s Survey) followAll(r *round, contacts []*actor.PID, follower *raft.Status) *request {
	r.follow(contacts...)
	for _, q := range r.requests {
		for _, m := range q.Status.GetMembers() {
			r.follow(memberOf(s.Group, q.Status, m.Id))
		}
	}
	if follower == nil {
		return &request{}
	}
	named := memberOf(s.Group, follower, follower.Leader)
	r.follow(named)
	return cmp.Or(r.find(named), &request{})
}

// latestLeader returns the status with the highest term among the leaders, and the status with the
// highest term among the members that know a leader. Each may be nil. It also returns the highest
// term in any status.
func (r *round) latestLeader() (leader, follower *raft.Status, term uint64) {
	for _, q := range r.requests {
		term = max(term, q.Status.GetTerm())
		if q.Status.GetRole() == raft.Status_LEADER && q.Status.Term >= leader.GetTerm() {
			leader = q.Status
		}
		if q.Status.GetLeader() != 0 && q.Status.Term >= follower.GetTerm() {
			follower = q.Status
		}
	}
	return leader, follower, term
}
