package hosting

import (
	"context"
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
)

// Shards move in batches, and keep serving their grains until their batch begins. If all grains
// stopped at once, they would compete for the CPUs, and every request would wait for the last
// grain.
const (
	// BatchSize limits the number of shards plus grains in a batch. It also limits the shards in
	// one release command, which keeps the command below the size limit.
	BatchSize = 1024
	// BatchPatience is how long a batch may make no progress before the next batch begins. Grains
	// that are this slow to stop are waiting for something other than the CPU.
	BatchPatience = 100 * time.Millisecond
	// busyShardsMax limits how many shards of one kind drain their grains at the same time. If all
	// shards drained at once, grains that call each other would keep each other's shards from moving.
	busyShardsMax = roster.ShardCount / 16
)

// isBatchDue reports whether the next batch should begin: shards are queued, and the draining
// shards are nearly done or make no progress.
func (act *Activator) isBatchDue() bool {
	act.mu.Lock()
	defer act.mu.Unlock()
	left := 0
	for _, s := range act.draining {
		if !s.isGone {
			left += 1 + len(s.grains)
		}
	}
	return len(act.queued) > 0 && (left <= BatchSize/4 ||
		clock.Now()-act.lastProgress >= BatchPatience)
}

func (act *Activator) beginBatch() {
	act.mu.Lock()
	defer act.mu.Unlock()
	busy := map[string]int{}
	for _, s := range act.draining {
		if !s.isSealed && s.move.age() < s.move.usualTime() {
			busy[s.id.Kind]++
		}
	}
	room := BatchSize
	act.queued = slices.DeleteFunc(act.queued, func(s *ownedShard) bool {
		switch {
		case s.isGone:
			return true
		case room <= 0 || len(s.grains) > 0 && busy[s.id.Kind] >= busyShardsMax:
			return false
		}
		room -= 1 + len(s.grains)
		busy[s.id.Kind] += min(len(s.grains), 1)
		act.drain(s)
		return true
	})
}

// drain begins the move of a shard: its grains finish their work, and stop. The caller holds mu.
func (act *Activator) drain(s *ownedShard) {
	if s.move.hasBegun() {
		return
	}
	s.move = move{began: clock.Now(), timeout: act.DrainTimeout}
	act.draining = append(act.draining, s)
	for _, grain := range s.grains {
		grain.drain(s.move)
	}
	act.onProgress(s)
}

// onProgress is called when a shard's move begins, and when one of its grains stops. It seals a
// moving shard that has no grains left, so that the shard accepts no more requests and can be
// released.
func (act *Activator) onProgress(s *ownedShard) {
	if !s.move.hasBegun() {
		return
	}
	if act.lastProgress = clock.Now(); len(s.grains) == 0 {
		s.isSealed = true
		act.wake()
	}
}

// release proposes the release of the shards whose grains have stopped.
func (act *Activator) release(ctx context.Context, g *roster.Group) error {
	release, sealed := act.sweep()
	if len(sealed) == 0 {
		return nil
	}
	if _, err := roster.Propose(ctx, g, act.ReleaseTimeout, release); err != nil {
		return err
	}
	act.mu.Lock()
	for _, s := range sealed {
		s.isGone = true
	}
	act.mu.Unlock()
	for _, s := range sealed {
		act.OnMove(s.id.Kind, s.move.age())
	}
	act.wake() // more shards may be ready for their release
	return nil
}

// sweep revokes the grains of the shards that have exceeded DrainTimeout. It returns the shards
// that are ready for their release, and the command for it.
func (act *Activator) sweep() (release roster.Command, sealed []*ownedShard) {
	act.mu.Lock()
	defer act.mu.Unlock()
	act.failures.prune()
	act.lost = slices.DeleteFunc(act.lost, func(s *ownedShard) bool { return len(s.grains) == 0 })
	act.draining = slices.DeleteFunc(act.draining, func(s *ownedShard) bool { return s.isGone })
	if !act.lease.IsValid() {
		act.dropShards()
		return roster.Command{}, nil
	}
	release = roster.Command{Op: roster.OpRelease, Lease: act.lease.ID}
	for _, s := range act.draining {
		if !s.isSealed && s.move.age() > s.move.timeout {
			act.Logger.Warn(
				"a shard moves although its grains have not stopped within DrainTimeout",
				"kind", s.id.Kind, "grains", len(s.grains))
			s.revoke()
		}
		if s.isSealed && len(sealed) < BatchSize {
			release.Released = append(release.Released,
				roster.Ownership{Shard: s.id, Since: s.since})
			sealed = append(sealed, s)
		}
	}
	return release, sealed
}
