package raftcluster

// An ownedShard is a shard during one ownership.
type ownedShard struct {
	id          shardID
	since       epoch
	activations int
	grains      map[string]*activation
	move        move
	// isQueued: the shard is to move. isSealed: no message starts any more. isGone: the group knows
	// that, or has given the shard away.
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
	if former := h.state; s.Epoch > former.Epoch { // an older one could bring a shard back
		h.state = s
		h.reconcile(former)
	}
}

// reset ends the lease, and prepares for the states of another group.
func (h *host) reset() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lease.end()
	h.dropShards()
	h.state = &state{}
}

// reconcile makes the shards those that the lease has in the state. It visits only the kinds that
// have changed since a former state. The caller holds mu.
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
	// A shard whose tokens are too low gets a new epoch by its release.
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

// revoke seals a shard without waiting for its grains.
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
