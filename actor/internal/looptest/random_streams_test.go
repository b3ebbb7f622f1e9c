package looptest_test

import (
	"math"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Subscribers of a random schedule: with little credit, grants of which some are lost and some repeated, and those who
// go on elsewhere when a stream ends.

// randomStream is a stream of a schedule.
type randomStream struct {
	*actortest.CommandStream
	member node.ID
	// after is the stream that this one goes on with, or nil.
	after *randomStream
	// followed: another one goes on with it.
	followed bool
}

// isDead reports whether there was no member to subscribe at.
func (r *randomStream) isDead() bool {
	got := r.In.All()
	if len(got) == 0 {
		return false
	}
	_, dead := got[0].(*actor.DeadLetterResponse)
	return dead && !r.Started
}

func (s *schedule) subscribeAt(id node.ID, from uint64, after *randomStream) {
	credit := 1 + s.Rng.Uint64N(5)
	r := &randomStream{CommandStream: actortest.NewStream(s.TB,
		s.Ask(id, &raftpb.Subscribe{FromIndex: from, Credit: credit})), member: id, after: after}
	r.Credit = credit
	s.streams = append(s.streams, r)
}

// grantSome grants credit to one of the subscribers, or loses or repeats a grant.
func (s *schedule) grantSome() {
	if len(s.streams) == 0 {
		return
	}
	r := s.streams[s.Rng.IntN(len(s.streams))]
	if r.isDead() {
		return
	}
	r.Take()
	switch s.Rng.IntN(4) {
	case 0: // lost
	case 1:
		r.Grant(s.Fixture, r.member, s.Rng.Uint64N(r.Credit+1))
	default:
		r.Grant(s.Fixture, r.member, uint64(len(r.Commands))+s.Rng.Uint64N(8))
	}
}

// resumeSome has one of the subscribers whose stream has ended go on at a member.
func (s *schedule) resumeSome(id node.ID) {
	for _, r := range s.streams {
		if r.followed || r.isDead() {
			continue
		}
		if r.Take(); r.Ended != nil {
			r.followed = true
			s.subscribeAt(id, r.Ended.ResumeIndex, r)
			return
		}
	}
}

// finishStreams grants all streams credit for the remaining commands.
func (s *schedule) finishStreams() {
	for _, r := range s.streams {
		if !r.isDead() {
			r.Grant(s.Fixture, r.member, math.MaxUint64)
		}
	}
	s.Settle()
}

// judgeStreams wants each subscriber to have seen every command between the first and the last, also from one stream to
// the next, and those whose stream has not ended to have seen the last of all.
func (s *schedule) judgeStreams(counts map[node.Index]uint64) {
	all := s.Machines[1].All()
	for _, r := range s.streams {
		if r.isDead() {
			continue
		}
		r.Take()
		before := r.lastBefore()
		for _, index := range r.Indices {
			if before != 0 && counts[node.Index(index)] != counts[node.Index(before)]+1 {
				s.Fatalf("a subscriber got %d after %d", index, before)
			}
			before = index
		}
		switch {
		case r.Ended == nil:
			s.tally.streams++
			if last := uint64(all[len(all)-1].Index); r.Previous < last {
				s.Fatalf("a subscriber of member %d has got no further than %d, and %d is applied",
					r.member, r.Previous, last)
			}
		case r.Ended.Reason == raftpb.SubscriptionEnded_SNAPSHOT:
			s.tally.covered++
		}
		if r.after != nil && len(r.Indices) > 0 {
			s.tally.resumed++
		}
	}
}

// lastBefore is the last index that the subscriber had got when this stream began, or zero if there may be something in
// between.
func (r *randomStream) lastBefore() uint64 {
	for before := r.after; before != nil &&
		before.Ended.Reason == raftpb.SubscriptionEnded_STOPPED; before = before.after {
		if n := len(before.Indices); n > 0 {
			return before.Indices[n-1]
		}
	}
	return 0
}
