package raftcluster

// An ownedShard is a shard that this process owns, from its assignment to its release.
type ownedShard struct {
	id          shardID
	since       epoch
	activations int
	grains      map[string]*activation
	move        move
	// isQueued: the shard was queued for a move. isSealed: no further message may start in it.
	// isGone: the group has committed the release, or this process has lost the shard.
	isQueued, isSealed, isGone bool
}

func (h *host) setLease(l *lease) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.dropShards()
	h.lease = l
	h.reconcile(&state{})
}

func (h *host) setState(s *state) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if former := h.state; s.Epoch > former.Epoch { // an older state could bring a shard back
		h.state = s
		h.reconcile(former)
	}
}

// reset ends the lease, and forgets the state, so that the host accepts the states of a new group.
func (h *host) reset() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lease.end()
	h.dropShards()
	h.state = &state{}
}

// reconcile updates h.shards to the shards that the state assigns to this process's lease. It
// visits only the kinds that differ from the former state, or all kinds if minEpoch has changed.
// The caller holds mu.
func (h *host) reconcile(former *state) {
	if !h.lease.isValid() {
		h.dropShards()
		return
	}
	minEpoch := h.state.minEpoch()
	isWhole := minEpoch != former.minEpoch()
	for kind, all := range h.state.Shards {
		if before := former.Shards[kind]; isWhole || before == nil || &before[0] != &all[0] {
			for i, placed := range all {
				h.reconcileShard(shardID{kind, i}, placed, minEpoch)
			}
		}
	}
	for kind, all := range former.Shards {
		if h.state.Shards[kind] == nil {
			for i := range all {
				h.reconcileShard(shardID{kind, i}, shard{}, minEpoch)
			}
		}
	}
}

func (h *host) reconcileShard(id shardID, placed shard, minEpoch epoch) {
	s := h.shards[id]
	if s != nil && (placed.Owner != h.lease.id || placed.Since != s.since) {
		h.drop(s)
		s = nil
	}
	if placed.Owner != h.lease.id {
		return
	}
	if s == nil {
		s = &ownedShard{id: id, since: placed.Since}
		h.shards[id] = s
	}
	// If the shard's tokens are below MinToken, release the shard. Its next assignment has a higher
	// epoch, and therefore higher tokens.
	if (placed.IsMoving || placed.Since <= minEpoch) && !s.isQueued {
		s.isQueued = true
		h.queued = append(h.queued, s)
		h.wake()
	}
}

func (h *host) dropShards() {
	for _, s := range h.shards {
		h.drop(s)
	}
}

func (h *host) drop(s *ownedShard) {
	s.revoke()
	s.isGone = true
	delete(h.shards, s.id)
	if len(s.grains) > 0 {
		h.lost = append(h.lost, s)
	}
}

// revoke makes a shard reject all further messages, and stops its grains without waiting for them.
func (s *ownedShard) revoke() {
	s.isSealed = true
	for _, grain := range s.grains {
		grain.revoke()
	}
}

func (h *host) wake() {
	select {
	case h.changed <- struct{}{}:
	default:
	}
}
