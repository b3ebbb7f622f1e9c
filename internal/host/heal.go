package host

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/rescue"
	"example.com/raftactor/persist"
)

// A HealingCheck returns an error unless other processes can replace the data that a repair
// discards. lost has what is still readable of the members that would lose their data, and the
// damage may hide further ones. The groups in kept keep their data.
type HealingCheck func(lost []persist.MemberInfo, kept []string) error

// heal repairs a damaged store if the check allows it, and otherwise returns the reason. Opening a
// store does not read the states in its snapshots, so heal inspects each store, also an intact one.
func heal(dir string, check HealingCheck, logger hclog.Logger) error {
	var damaged *persist.RepairPlan
	var refusal error
	aside, err := persist.Repair(dir, func(plan *persist.RepairPlan) bool {
		logger.Warn("the store is damaged: looking for majorities that have its data", "dir", dir,
			"damage", describeDamage(plan.Found))
		damaged, refusal = plan, checkPlan(plan, check)
		return refusal == nil
	})
	switch {
	case damaged == nil: // any other fault also fails the opening, which reports it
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

func checkPlan(plan *persist.RepairPlan, check HealingCheck) error {
	var lost []persist.MemberInfo
	var kept []string
	for _, m := range readableMembers(plan.Found) {
		if slices.Contains(plan.Kept, m.MemberName) {
			kept = append(kept, m.Group)
		} else if rescue.HasEntries(m) {
			lost = append(lost, m)
		}
	}
	return check(lost, kept)
}

// readableMembers returns the members in all intact records of a damaged store. An unreadable
// sector ends that search, and leaves the members that the inspection has found before it.
func readableMembers(found *persist.Inspection) (members []persist.MemberInfo) {
	survivors, err := rescue.Members(found)
	if err != nil {
		return found.Members
	}
	for _, s := range survivors {
		members = append(members, s.MemberInfo)
	}
	return members
}

// describeDamage returns the first fault of a damaged store, without the advice to repair it.
func describeDamage(found *persist.Inspection) string {
	if len(found.Damage) == 0 {
		return found.Unreadable[0].Error()
	}
	d := found.Damage[0]
	return fmt.Sprintf("%s at offset %d: %s", d.File, d.Offset, d.Detail)
}

// keptFilesInterval is the time between two looks at the former files of a store.
const keptFilesInterval = 2 * time.Second

// keptFiles has the directories in which repairs have kept the former files of a store. A raft
// actor lists them in its status, and must not wait for the disk.
type keptFiles struct {
	dirs atomic.Pointer[[]string]
	stop context.CancelFunc
}

// watchKeptFiles follows the former files of a store, until they are gone or stop is called.
func watchKeptFiles(dir string) *keptFiles {
	ctx, stop := context.WithCancel(context.Background())
	k := &keptFiles{stop: stop}
	k.dirs.Store(new(rescue.FormerFiles(dir)))
	go func() {
		for len(*k.dirs.Load()) > 0 && async.Sleep(ctx, keptFilesInterval) == nil {
			k.dirs.Store(new(rescue.FormerFiles(dir)))
		}
	}()
	return k
}

// KeptFiles returns the directories with the former files of a store that heals itself. It does
// not wait for the disk.
func (h *Host) KeptFiles() []string {
	if h.kept == nil {
		return nil
	}
	return *h.kept.dirs.Load()
}
