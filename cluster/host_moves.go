package raftcluster

import (
	"context"
	"slices"
	"time"
)

// Shards move in batches, and serve their grains until it is their turn. If all grains stopped at
// once, they would take the processors, and their requests would wait for the last of them.
const (
	// batchSize is the number of shards and grains in a batch. As a number of shards, it keeps a
	// release below the limit of a command's size.
	batchSize = 1024
	// batchPatience is the time in which a grain of a batch has to stop. Otherwise they wait for
	// something else than the processors, and the next batch begins.
	batchPatience = 100 * time.Millisecond
	// busyShardsMax limits the shards of a kind whose grains finish their work at the same time.
	// Grains that call each other would otherwise keep each other's shards from moving.
	busyShardsMax = shardCount / 16
)

// isBatchDue reports whether shards wait for their move, and the last ones are no longer at work.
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

// drain stops the grains of a shard after their work. The caller holds mu.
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

// onProgress follows the beginning of a shard's move, and the stop of each of its grains.
func (h *host) onProgress(s *ownedShard) {
	if !s.move.hasBegun() {
		return
	}
	if h.lastProgress = now(); len(s.grains) == 0 {
		s.isSealed = true
		h.wake()
	}
}

// release tells the group of the shards whose grains have stopped.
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
	h.wake() // there may be more
	return nil
}

// sweep stops the grains whose time is over, and returns the shards to release.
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
