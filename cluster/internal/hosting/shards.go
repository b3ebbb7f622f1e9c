package hosting

import (
	"example.com/raftactor/cluster/internal/lease"
	"example.com/raftactor/cluster/internal/roster"
)

// An ownedShard is a shard that this process owns, from its assignment to its release.
type ownedShard struct {
	id          roster.ShardID
	since       roster.Epoch
	activations int
	grains      map[string]*activation
	move        move
	// isQueued: the shard was queued for a move. isSealed: no further message may start in it.
	// isGone: the group has committed the release, or this process has lost the shard.
	isQueued, isSealed, isGone bool
}

// SetLease stops the grains of the former lease, and takes the shards of l, which may be nil.
func (act *Activator) SetLease(l *lease.Lease) {
	act.mu.Lock()
	defer act.mu.Unlock()
	act.dropShards()
	act.lease = l
	act.reconcile(&roster.State{})
}

// SetState takes, moves and drops shards as a newer state demands. s must not change afterwards.
func (act *Activator) SetState(s *roster.State) {
	act.mu.Lock()
	defer act.mu.Unlock()
	if former := act.state; s.Epoch > former.Epoch { // an older state could bring a shard back
		act.state = s
		act.reconcile(former)
	}
}

// Reset ends the lease, and forgets the state, so that the activator accepts the states of a new
// group.
func (act *Activator) Reset() {
	act.mu.Lock()
	defer act.mu.Unlock()
	act.lease.End()
	act.dropShards()
	act.state = &roster.State{}
}

// reconcile updates act.shards to the shards that the state assigns to this process's lease. It
// visits only the kinds that differ from the former state, or all kinds if minEpoch has changed.
// The caller holds mu.
func (act *Activator) reconcile(former *roster.State) {
	if !act.lease.IsValid() {
		act.dropShards()
		return
	}
	minEpoch := act.state.MinEpoch()
	isWhole := minEpoch != former.MinEpoch()
	for kind, all := range act.state.Shards {
		if before := former.Shards[kind]; isWhole || before == nil || &before[0] != &all[0] {
			for i, placed := range all {
				act.reconcileShard(roster.ShardID{Kind: kind, Index: i}, placed, minEpoch)
			}
		}
	}
	for kind, all := range former.Shards {
		if act.state.Shards[kind] == nil {
			for i := range all {
				act.reconcileShard(roster.ShardID{Kind: kind, Index: i}, roster.Shard{}, minEpoch)
			}
		}
	}
}

func (act *Activator) reconcileShard(
	id roster.ShardID, placed roster.Shard, minEpoch roster.Epoch,
) {
	s := act.shards[id]
	if s != nil && (placed.Owner != act.lease.ID || placed.Since != s.since) {
		act.drop(s)
		s = nil
	}
	if placed.Owner != act.lease.ID {
		return
	}
	if s == nil {
		s = &ownedShard{id: id, since: placed.Since}
		act.shards[id] = s
	}
	// If the shard's tokens are below MinToken, release the shard. Its next assignment has a higher
	// epoch, and therefore higher tokens.
	if (placed.IsMoving || placed.Since <= minEpoch) && !s.isQueued {
		s.isQueued = true
		act.queued = append(act.queued, s)
		act.wake()
	}
}

func (act *Activator) dropShards() {
	for _, s := range act.shards {
		act.drop(s)
	}
}

func (act *Activator) drop(s *ownedShard) {
	s.revoke()
	s.isGone = true
	delete(act.shards, s.id)
	if len(s.grains) > 0 {
		act.lost = append(act.lost, s)
	}
}

// revoke makes a shard reject all further messages, and stops its grains without waiting for them.
func (s *ownedShard) revoke() {
	s.isSealed = true
	for _, grain := range s.grains {
		grain.revoke()
	}
}

func (act *Activator) wake() {
	select {
	case act.changed <- struct{}{}:
	default:
	}
}
