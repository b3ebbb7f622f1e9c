package group

import (
	"cmp"
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

var errNoLeader = errors.New("raftactor: the group has no leader")

// Leader returns the status of the leader of the group that a first status belongs to. The member
// that this status names as its leader has a head start. Then the survey asks the contacts, and all
// members that any status of the group names.
//
// A member that is named as the leader has all the time that Ask gives it. It may be lost, so the
// survey asks the others again after growing pauses, because they may elect a new one. A leader
// that is cut off may not know of its successor. So if a member has a higher term, that leader is
// the result only if no successor replies.
func (s Survey) Leader(
	ctx context.Context, first *raft.Status, contacts []*actor.PID,
) (*raft.Status, error) {
	if first.Role == raft.Status_LEADER {
		return first, nil
	}
	r := newRound(ctx, s.Ask.inGroupOf(first))
	defer r.stop()
	r.add(memberOf(s.Group, first, first.Id), first)
	if first.Leader != 0 {
		r.askAhead(memberOf(s.Group, first, first.Leader), s.HeadStart)
	}
	for pause := s.HeadStart; ; {
		leader, follower, term := r.latestLeader()
		if leader != nil && leader.Term == term {
			return leader, nil
		}
		named := s.followAll(r, contacts, follower)
		switch {
		case named.isOpen:
			if ended := r.next(pause); ended == nil || ended == named && ended.Err != nil {
				r.repeat()
				pause *= 2
			}
		case r.next(s.Patience) != nil:
		case leader != nil:
			return leader, nil
		default:
			return nil, errors.Join(cmp.Or(named.Err, errNoLeader), ctx.Err())
		}
	}
}

// followAll asks the contacts, and the members that the statuses name. It returns the request to
// the leader of a follower, or an empty one if the follower is nil.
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

// latestLeader returns two statuses, each with the highest term of its kind: that of a leader, and
// that of a member that knows one. Each may be nil. It also returns the highest term of all.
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
