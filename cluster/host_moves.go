package raftcluster

import (
	"context"
	"slices"
	"time"
)

// Shards move in batches, and keep serving their grains until their batch begins. If all grains
// stopped at once, they would compete for the CPUs, and every request would wait for the last
// grain.
const (
	// batchSize limits the number of shards plus grains in a batch. It also limits the shards in
	// one release command, which keeps the command below the size limit.
	batchSize = 1024
	// batchPatience is how long a batch may make no progress before the next batch begins. Grains
	// that are this slow to stop are waiting for something other than the CPU.
	batchPatience = 100 * time.Millisecond
	// busyShardsMax limits how many shards of one kind drain their grains at the same time. If all
	// shards drained at once, grains that call each other would keep each other's shards from moving.
	busyShardsMax = shardCount / 16
)

// isBatchDue reports whether the next batch should begin: shards are queued, and the draining
// shards are nearly done or make no progress.
func (h *host) isBatchDue() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	left := 0
	for _, s := range h.draining {
		if !s.isGone {
			left += 1 + len(s.grains)
		}
	}
	return len(h.queued) > 0 && (left <= batchSize/4 || now()-h.lastProgress >= batchPatience)
}

func (h *host) beginBatch() {
	h.mu.Lock()
	defer h.mu.Unlock()
	busy := map[string]int{}
	for _, s := range h.draining {
		if !s.isSealed && s.move.age() < s.move.usualTime() {
			busy[s.id.Kind]++
		}
	}
	room := batchSize
	h.queued = slices.DeleteFunc(h.queued, func(s *ownedShard) bool {
		switch {
		case s.isGone:
			return true
		case room <= 0 || len(s.grains) > 0 && busy[s.id.Kind] >= busyShardsMax:
			return false
		}
		room -= 1 + len(s.grains)
		busy[s.id.Kind] += min(len(s.grains), 1)
		h.drain(s)
		return true
	})
}

// drain begins the move of a shard: its grains finish their work, and stop. The caller holds mu.
func (h *host) drain(s *ownedShard) {
	if s.move.hasBegun() {
		return
	}
	s.move = move{began: now(), timeout: h.options.DrainTimeout}
	h.draining = append(h.draining, s)
	for _, grain := range s.grains {
		grain.drain(s.move)
	}
	h.onProgress(s)
}

// onProgress is called when a shard's move begins, and when one of its grains stops. It seals a
// moving shard that has no grains left, so that the shard accepts no more requests and can be
// released.
func (h *host) onProgress(s *ownedShard) {
	if !s.move.hasBegun() {
		return
	}
	if h.lastProgress = now(); len(s.grains) == 0 {
		s.isSealed = true
		h.wake()
	}
}

// release proposes the release of the shards whose grains have stopped.
func (h *host) release(ctx context.Context, g *group) error {
	release, sealed := h.sweep()
	if len(sealed) == 0 {
		return nil
	}
	if _, err := propose(ctx, g, h.options.Lease/2, release); err != nil {
		return err
	}
	h.mu.Lock()
	for _, s := range sealed {
		s.isGone = true
	}
	h.mu.Unlock()
	for _, s := range sealed {
		h.meter.onMove(s.id.Kind, s.move.age())
	}
	h.wake() // more shards may be ready for their release
	return nil
}

// sweep revokes the grains of the shards that have exceeded DrainTimeout. It returns the shards
// that are ready for their release, and the command for it.
func (h *host) sweep() (release command, sealed []*ownedShard) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failures.prune()
	h.lost = slices.DeleteFunc(h.lost, func(s *ownedShard) bool { return len(s.grains) == 0 })
	h.draining = slices.DeleteFunc(h.draining, func(s *ownedShard) bool { return s.isGone })
	if !h.lease.isValid() {
		h.dropShards()
		return command{}, nil
	}
	release = command{Op: opRelease, Lease: h.lease.id}
	for _, s := range h.draining {
		if !s.isSealed && s.move.age() > s.move.timeout {
			h.logger.Warn("a shard moves although its grains have not stopped within DrainTimeout",
				"kind", s.id.Kind, "grains", len(s.grains))
			s.revoke()
		}
		if s.isSealed && len(sealed) < batchSize {
			release.Released = append(release.Released, ownership{s.id, s.since})
			sealed = append(sealed, s)
		}
	}
	return release, sealed
}
