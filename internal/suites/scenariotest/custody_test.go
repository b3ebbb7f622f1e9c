package scenariotest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
)

// A custody knows which members of a group must have a command in their histories, and so decides
// whether a gap is true. It asks no history, but draws on three rules:
//
//   - A member has the commands that it has applied since it was opened.
//   - When a member takes a snapshot, these commands are in its files for good.
//   - One of the members that have ever applied a command still has it, or will replay it. No log
//     drops a command before one of them has taken a snapshot.
//
// A full disk, damage and a removal exempt a member from all three. It is safe for concurrent use.
type custody struct {
	mu sync.Mutex
	// Guarded by mu.

	keepers map[*program]*keeper
	// lost has the indices of the commands for which the third rule no longer holds.
	lost map[uint64]bool
}

// A keeper is the member of one program.
type keeper struct {
	holds map[uint64]hold // by index
	// firstOfRun is the first index that it has applied since it was opened, or zero. last is the
	// latest one of any run.
	firstOfRun, last uint64
	// isAtRisk: its history may lose any command, until the group has recovered.
	isAtRisk bool
}

// A hold says how a member has come by a command. Zero: it has not applied the command.
type hold int

const (
	// inEarlierRun: the member may get a leader's snapshot before it has replayed the command.
	inEarlierRun hold = iota + 1
	inThisRun
	inFiles
)

// update calls f with the keeper of a program, and holds mu meanwhile.
func (c *custody) update(p *program, f func(*keeper)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keepers == nil {
		c.keepers, c.lost = map[*program]*keeper{}, map[uint64]bool{}
	}
	if c.keepers[p] == nil {
		c.keepers[p] = &keeper{holds: map[uint64]hold{}}
	}
	f(c.keepers[p])
}

func (c *custody) onApplied(p *program, index uint64) {
	c.update(p, func(k *keeper) {
		k.holds[index] = max(k.holds[index], inThisRun)
		k.firstOfRun, k.last = cmp.Or(k.firstOfRun, index), index
	})
}

// onSnapshot records a snapshot that a member has taken since it was opened.
func (c *custody) onSnapshot(p *program, snapshotIndex uint64) {
	c.update(p, func(k *keeper) {
		for index, h := range k.holds {
			if h == inThisRun && index <= snapshotIndex {
				k.holds[index] = inFiles
			}
		}
	})
}

func (c *custody) onClosed(p *program) {
	c.update(p, func(k *keeper) {
		k.firstOfRun = 0
		if p.keepsNoFiles {
			c.release(k)
		}
		for index, h := range k.holds {
			if h == inThisRun {
				k.holds[index] = inEarlierRun
			}
		}
	})
}

// endanger is called before anything that may destroy the history of a member.
func (c *custody) endanger(p *program) { c.update(p, func(k *keeper) { k.isAtRisk = true }) }

// onRecovered makes a member that was at risk answer for the commands from now on.
func (c *custody) onRecovered(p *program) {
	c.update(p, func(k *keeper) {
		if k.isAtRisk {
			c.release(k)
			k.isAtRisk = false
		}
	})
}

// release exempts a member from its commands so far. The caller holds mu.
func (c *custody) release(k *keeper) {
	for index := range k.holds {
		c.lost[index] = true
	}
	clear(k.holds)
}

// mayBeLost reports whether a member has had a command, and was exempted from it.
func (c *custody) mayBeLost(index uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost[index]
}

// checkGap returns an error if a command must be available. isAway reports whether a subscriber may
// have waited for a program in vain.
func (c *custody) checkGap(index uint64, isAway func(*program) bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var earlier []*program
	mayBeLost := c.lost[index]
	byID := func(a, b *program) int { return int(a.id) - int(b.id) }
	for _, p := range slices.SortedFunc(maps.Keys(c.keepers), byID) {
		switch k := c.keepers[p]; {
		case k.holds[index] == 0:
		case k.isAtRisk || isAway(p):
			mayBeLost = true
		case k.holds[index] == inEarlierRun:
			earlier = append(earlier, p)
		default:
			return fmt.Errorf("%v has the command at the index %d", p, index)
		}
	}
	if !mayBeLost {
		return fmt.Errorf("one of %v has the command at the index %d", earlier, index)
	}
	return nil
}

// isOnlyOnDisk reports whether all members have started after a command, without replaying it.
func (c *custody) isOnlyOnDisk(index uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	var last uint64 // a subscriber may get a new command before onApplied does
	for _, k := range c.keepers {
		last = max(last, k.last)
		if k.firstOfRun != 0 && index >= k.firstOfRun {
			return false
		}
	}
	return index < last
}

// isInHole reports whether the member of a program has passed a command without applying it.
func (c *custody) isInHole(p *program, index uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.keepers[p]
	return k != nil && k.holds[index] == 0 && index < k.last && !c.lost[index]
}
