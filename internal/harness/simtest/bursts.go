package simtest

import (
	"fmt"

	"example.com/raftactor/internal/platform/persystem"
)

// BurstThresholds are the thresholds that random tests draw for [World.ProbeBursts]. The last one
// is the product's own.
var BurstThresholds = []int{1, 2, 1, 4, 17}

// ProbeBursts makes the clients of all processes that start later form bursts from the given number
// of calls in flight. The probe counts the bursts of all these processes.
func (w *World) ProbeBursts(from int) *persystem.BurstProbe {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.bursts = &persystem.BurstProbe{From: from}
	return w.bursts
}

// BurstCounts is the sum of several probes. It is not safe for concurrent use.
type BurstCounts struct{ Formed, Dissolved, PartlyAccepted, Forwarded int64 }

// Add adds the counts of a probe.
func (c *BurstCounts) Add(p *persystem.BurstProbe) {
	c.Formed += p.Formed.Load()
	c.Dissolved += p.Dissolved.Load()
	c.PartlyAccepted += p.PartlyAccepted.Load()
	c.Forwarded += p.Forwarded.Load()
}

// Check returns an error if no burst was formed. If wantsAll is true, every other fate of a burst
// must have occurred, too.
func (c BurstCounts) Check(wantsAll bool) error {
	if c.Formed == 0 || wantsAll && min(c.Dissolved, c.PartlyAccepted, c.Forwarded) == 0 {
		return fmt.Errorf("the runs prove too little about bursts: %+v", c)
	}
	return nil
}
