package driver

import (
	"slices"

	"example.com/raftactor/node"
)

// awaitsDisk reports whether the end of a sync may let this member do more than send messages.
// Code that begins to wait for the member's own disk belongs in this list.
func (r *raftActor) awaitsDisk() bool {
	s := r.health.NodeStatus()
	switch {
	case r.requests.AwaitsDisk():
		return true
	// A durable state machine waits for the disk, and the status would show a lag of this member.
	case s.Durable < s.Commit, r.feed.AwaitsDisk():
		return true
	case r.snapshots.AwaitsDisk():
		return true
	case s.UnsyncedTicks > 0, !r.health.IsFit():
		return true
	case s.Group == 0, s.ConfigurationIndex > s.Commit:
		return true
	case s.Role == node.Leader: // this disk may complete a majority
		isAhead := func(p node.PeerStatus) bool { return p.Match > s.Commit }
		return s.Configuration.VoterCount() < 2 ||
			slices.ContainsFunc(s.Peers, isAhead)
	}
	return s.Role != node.Follower || s.Leader == node.None
}
