package stats

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/internal/locks"
	"example.com/raftactor/node"
)

const scopeName = "example.com/raftactor"

// partSize is the number of members that share an instrumentation scope. OpenTelemetry's SDK keeps
// 2,000 series for each instrument of a scope, and merges all further ones into one.
const partSize = 200

// A Registry has the metrics of the members of an actor system. The zero value is ready for use,
// and safe for concurrent use.
type Registry struct {
	// mu is held during calls of the provider, which may wait.
	mu locks.Mutex
	// Guarded by mu.

	members map[memberKey]*metrics
	// parts counts the members in each scope.
	parts []int
	// system has the instruments for the whole actor system. It is nil without members.
	system metric.Registration

	// clocks has each Clock of a member as a key.
	clocks sync.Map
}

type memberKey struct {
	group string
	id    node.ID
}

// A Clock counts the time for timeouts. It is safe for concurrent use.
type Clock interface {
	// Withheld returns the time that has passed without counting.
	Withheld() time.Duration
}

// add creates the instruments of a member. They replace those of a failed one with its name.
func (r *Registry) add(m *Meter) (*metrics, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := memberKey{m.Group, m.ID}
	r.removeLocked(r.members[key])
	part := slices.IndexFunc(r.parts, func(count int) bool { return count < partSize })
	if part < 0 {
		part, r.parts = len(r.parts), append(r.parts, 0)
	}
	made, err := newMetrics(meterOf(m.Provider, part), key, m.Status)
	if err == nil && r.system == nil {
		r.system, err = r.observeSystem(meterOf(m.Provider, 0))
	}
	if err != nil {
		made.unregister()
		return nil, err
	}
	if r.members == nil {
		r.members = map[memberKey]*metrics{}
	}
	if m.Clock != nil {
		r.clocks.Store(m.Clock, nil)
	}
	r.members[key], made.part = made, part
	r.parts[part]++
	return made, nil
}

// meterOf returns the meter of a part. The scopes differ in their versions, because views select by
// name, and older exporters for Prometheus fail at scopes that differ only in their attributes.
func meterOf(provider metric.MeterProvider, part int) metric.Meter {
	if part == 0 {
		return provider.Meter(scopeName)
	}
	version := "part-" + strconv.Itoa(part+1)
	return provider.Meter(scopeName, metric.WithInstrumentationVersion(version))
}

// remove ends the observation of a member, unless it has ended. The provider keeps the counters.
func (r *Registry) remove(m *metrics) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.removeLocked(m)
}

func (r *Registry) removeLocked(m *metrics) {
	if m == nil || r.members[m.key] != m {
		return
	}
	m.unregister()
	delete(r.members, m.key)
	r.parts[m.part]--
	if len(r.members) == 0 {
		_ = r.system.Unregister() // it always succeeds
		r.system = nil
	}
}

func (r *Registry) observeSystem(meter metric.Meter) (metric.Registration, error) {
	unit, description := timeoutsDelay.options()
	delay, err := meter.Float64ObservableCounter(timeoutsDelay.name, unit, description)
	if err != nil {
		return nil, err
	}
	return meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		var longest time.Duration
		for clock := range r.clocks.Range {
			longest = max(longest, clock.(Clock).Withheld())
		}
		o.ObserveFloat64(delay, longest.Seconds())
		return nil
	}, delay)
}
