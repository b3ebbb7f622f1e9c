package hosting

import "example.com/raftactor/cluster/internal/roster"

// The methods in this file serve the tests of package raftcluster, which run whole clusters.

// Serves reports whether requests can start in a shard.
func (act *Activator) Serves(id roster.ShardID) bool {
	act.mu.Lock()
	defer act.mu.Unlock()
	return act.lease.IsValid() && act.shards[id] != nil && !act.shards[id].isSealed
}

// BeginMove begins the move of a shard, if this process owns it.
func (act *Activator) BeginMove(id roster.ShardID) {
	act.mu.Lock()
	defer act.mu.Unlock()
	if s := act.shards[id]; s != nil {
		act.drain(s)
	}
}

// IsMoving reports whether the move of an owned shard has begun.
func (act *Activator) IsMoving(id roster.ShardID) bool {
	act.mu.Lock()
	defer act.mu.Unlock()
	return act.shards[id].move.hasBegun()
}

// SpendTokens uses up the tokens of an owned shard, and returns the epoch of its ownership.
func (act *Activator) SpendTokens(id roster.ShardID) roster.Epoch {
	act.mu.Lock()
	defer act.mu.Unlock()
	act.shards[id].activations = roster.ActivationsMax
	return act.shards[id].since
}

// WatchUnanswered returns a function that reports whether a caller waits for the current activation
// of a grain. The function stays valid after the grain has stopped.
func (act *Activator) WatchUnanswered(kind, identity string) (isAnyDue func() bool) {
	act.mu.Lock()
	defer act.mu.Unlock()
	id := roster.ShardID{Kind: kind, Index: roster.ShardOf(identity)}
	return act.shards[id].grains[identity].unanswered.isAnyDue
}
