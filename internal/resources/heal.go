package resources

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// Peers asks the other processes what has become of the groups of a damaged store.
type Peers interface {
	// CheckHealing returns an error if any group may need the data that a repair would discard. The
	// groups in kept do not lose their data.
	CheckHealing(loss rescue.Loss, kept []string) error
	// Fates finds out, for each member, whether its group works, was deleted, or does not answer.
	Fates(context.Context, []rescue.Survivor) []group.Fate
	// Hidden returns the members that other processes list at this process's address, except the
	// members of the known groups.
	Hidden(ctx context.Context, known []string) []rescue.Survivor
}

// heal repairs a damaged store if the peers allow it, and otherwise returns the reason. Opening a
// store does not read the states in its snapshots, so heal inspects every store, even one that
// would open.
func heal(dir string, peers Peers, logger *slog.Logger) error {
	var damaged *persist.RepairPlan
	var refusal error
	aside, err := persist.Repair(dir, func(plan *persist.RepairPlan) bool {
		logger.Warn("the store is damaged: looking for majorities that have its data", "dir", dir,
			"damage", describeDamage(plan.Found))
		var kept []string
		for _, m := range plan.Kept {
			kept = append(kept, m.Group)
		}
		damaged, refusal = plan, peers.CheckHealing(rescue.PlannedLoss(plan), kept)
		return refusal == nil
	})
	switch {
	case damaged == nil: // no damage; opening the store reports any other error
		return nil
	case refusal != nil:
		err = fmt.Errorf("the store was not healed, and no file was moved: %w", refusal)
	case err != nil:
		err = fmt.Errorf("healing the store: %w", err)
	default:
		logger.Warn("the store is repaired: members without data get it from their groups",
			"dir", dir, "former-files", aside)
		return nil
	}
	logger.Error("the store stays damaged", "dir", dir, "error", err)
	return err
}

// describeDamage returns the first fault of a damaged store, without the advice to repair it.
func describeDamage(found *persist.Inspection) string {
	if len(found.Damage) == 0 {
		return found.Unreadable[0].Error()
	}
	d := found.Damage[0]
	return fmt.Sprintf("%s at offset %d: %s", d.File, d.Offset, d.Detail)
}

// keptFilesInterval is the time between two checks whether the files that a repair has set aside
// still exist.
const keptFilesInterval = 2 * time.Second

// keptFiles caches the directories in which repairs have kept the former files of a store. A raft
// actor lists them in its status, and must not wait for the disk.
type keptFiles struct {
	dirs atomic.Pointer[[]string]
	stop context.CancelFunc
}

// watchKeptFiles polls for the files that a repair of the store has set aside, until they are gone
// or stop is called.
func watchKeptFiles(dir string) *keptFiles {
	ctx, stop := context.WithCancel(context.Background())
	k := &keptFiles{stop: stop}
	k.dirs.Store(new(rescue.FormerFiles(dir)))
	go func() {
		for len(*k.dirs.Load()) > 0 && retry.Sleep(ctx, keptFilesInterval) == nil {
			k.dirs.Store(new(rescue.FormerFiles(dir)))
		}
	}()
	return k
}

// KeptFiles returns the directories into which automatic repairs have moved the store's former
// files. It does not wait for the disk.
func (res *Set) KeptFiles() []string {
	if res.kept == nil {
		return nil
	}
	return *res.kept.dirs.Load()
}
