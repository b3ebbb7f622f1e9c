package scenariotest

import (
	"sync"
	"time"
)

const (
	// patience is the time for which a subscription waits for the members that do not answer.
	patience = 30 * time.Second
	// settleTime is the time after an outage in which a subscription may still count a member as
	// absent. It waits 10 s for each silent member.
	settleTime = 20 * time.Second
)

// An outage is the latest time in which a program may not have answered subscribers, or not have
// reached the members. Outages with less than settleTime between them are one. It is safe for
// concurrent use.
type outage struct {
	mu sync.Mutex
	// Guarded by mu.

	since, until time.Time
	isLasting    bool
}

func (o *outage) begin() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.isLasting && time.Since(o.until) > settleTime {
		o.since = time.Now()
	}
	o.isLasting = true
}

func (o *outage) end() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.isLasting {
		o.isLasting, o.until = false, time.Now()
	}
}

// outlastsPatience reports whether the outage can have made a subscription give up now.
func (o *outage) outlastsPatience() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return (o.isLasting || time.Since(o.until) <= settleTime) && time.Since(o.since) >= patience
}
