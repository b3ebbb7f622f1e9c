package client

import (
	"context"
	"time"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A range may end with entries that are not commands, of which a subscriber hears nothing. But the
// reply to an Unsubscribe has the first index that the member has not handled. So a stream with an
// end unsubscribes when its member falls silent. If the end is not reached yet, it subscribes
// again, and waits twice as long the next time.

// probeWaitMin is the first silence after which a stream asks for its member's position.
const probeWaitMin = 20 * time.Millisecond

// A Range selects the commands with the indices First to Last, which are at least 1.
type Range struct {
	// Group is as for [Client.Commands].
	Group       uint64
	First, Last node.Index
	// WithResults selects the commands of [Client.Results].
	WithResults bool
}

// ReadRange passes the commands of a range to yield, until yield returns false. It waits until they
// are applied. It does not wait for absent members: if the others lack a command, it returns a
// [*raftpb.CompactedError].
func (c *Client) ReadRange(ctx context.Context, r Range, yield func(hooks.Applied) bool) error {
	s := c.newStream(position{group: r.Group, next: r.First, withResults: r.WithResults})
	s.yield, s.last, s.probeWait = yield, r.Last, probeWaitMin
	if err := s.run(ctx); err != nil {
		return streamFailed(s.next, err)
	}
	return nil
}

// isPast reports whether an index is beyond the end of the stream.
func (s *appliedStream) isPast(index node.Index) bool { return s.last != 0 && index > s.last }

// mayProbe reports whether the stream reacts to silence with an Unsubscribe.
func (s *appliedStream) mayProbe() bool {
	return s.last != 0 && s.current.isStarted && !s.current.isProbed
}

// silenceMax returns how long the stream waits for a message.
func (s *appliedStream) silenceMax() time.Duration {
	if s.mayProbe() {
		return s.probeWait
	}
	return s.timeout
}

// probe asks a silent member for its position, and reports whether it has done so.
func (s *appliedStream) probe(sub *appliedSubscription) bool {
	if !s.mayProbe() {
		return false
	}
	sub.isProbed, s.probeWait = true, min(2*s.probeWait, s.timeout)
	delivery.Post(s.client.system, sub.member, &raftpb.Unsubscribe{Subscriber: sub.subscriber})
	return true
}

// onProbed ends the stream if the member has passed its end, and otherwise keeps that member.
func (s *appliedStream) onProbed(sub *appliedSubscription, end *raftpb.SubscriptionEnded) {
	if sub.isProbed && end.Reason == raftpb.SubscriptionEnded_UNSUBSCRIBED {
		s.isEnded, s.chosen = s.isPast(node.Index(end.ResumeIndex)), sub.member
	}
}
