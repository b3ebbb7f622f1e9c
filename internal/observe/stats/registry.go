package stats

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/internal/platform/heap"
	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/node"
)

const scopeName = "example.com/raftactor"

// partSize is the number of members that share an instrumentation scope. OpenTelemetry's SDK keeps
// 2,000 series for each instrument of a scope, and merges all further ones into one.
const partSize = 200

// A Registry contains the metrics of the members of an actor system. The zero value is ready for
// use, and safe for concurrent use.
type Registry struct {
	// mu is held during calls of the provider, which may wait.
	mu locks.Mutex
	// Guarded by mu.

	members map[memberKey]*metrics
	// parts has an element for each instrumentation scope. Members are spread over several scopes,
	// called parts: see partSize.
	parts []partCounts
	// counterParts maps each member that this system has ever had to the scope with its counters.
	counterParts map[memberKey]int
	// system is the registration of the instruments that measure the whole actor system. It is nil
	// without members.
	system metric.Registration

	// clocks is the set of the members' Clocks, stored as keys.
	clocks sync.Map
}

// partCounts are the numbers of members whose gauges and whose counters are in a scope.
type partCounts struct{ gauges, counters int }

type memberKey struct {
	group string
	id    node.ID
}

// A Clock counts the time for timeouts. It is safe for concurrent use.
type Clock interface {
	// Withheld returns the time that has not counted towards timeouts, because the process was
	// suspended or short of CPU.
	Withheld() time.Duration
}

// add creates the instruments of a member. They replace those of a failed member with the same
// name.
func (r *Registry) add(m *Meter) (*metrics, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := memberKey{m.Group, m.ID}
	r.removeLocked(r.members[key])
	part := slices.IndexFunc(r.parts, func(p partCounts) bool { return p.gauges < partSize })
	if part < 0 {
		part, r.parts = len(r.parts), append(r.parts, partCounts{})
	}
	made, err := newMetrics(meterOf(m.Provider, r.counterPart(key)), meterOf(m.Provider, part),
		key, m.Status)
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
	r.parts[part].gauges++
	return made, nil
}

// counterPart returns the scope for the counters and histograms of a member. The SDK keeps their
// series after the member has stopped, and an exporter without labels for scopes fails the whole
// scrape if one series is in two scopes. So a restarted member returns to its former scope.
//
// When all scopes are full, further members go to the first scope. The SDK's overflow series must
// be unique, too, so only one scope may overflow. Creating new scopes instead would let the series
// of deleted groups grow without a limit.
func (r *Registry) counterPart(key memberKey) int {
	if part, isKnown := r.counterParts[key]; isKnown {
		return part
	}
	if r.counterParts == nil {
		r.counterParts = map[memberKey]int{}
	}
	hasRoom := func(p partCounts) bool { return p.counters < partSize }
	part := max(0, slices.IndexFunc(r.parts, hasRoom))
	r.counterParts[key] = part
	r.parts[part].counters++
	return part
}

// meterOf returns the meter for the instrumentation scope with the index part. The scopes differ
// only in their versions. They cannot differ in their names, because views select by name. Nor can
// they differ only in their attributes, because older exporters for Prometheus then fail.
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
	r.parts[m.part].gauges--
	if len(r.members) == 0 {
		_ = r.system.Unregister() // it always succeeds
		r.system = nil
	}
}

func (r *Registry) observeSystem(meter metric.Meter) (metric.Registration, error) {
	unit, description := timeoutsDelay.options()
	delay, err := meter.Float64ObservableCounter(timeoutsDelay.name, unit, description)
	unit, description = heapLive.options()
	live, liveErr := meter.Int64ObservableGauge(heapLive.name, unit, description)
	unit, description = heapLimit.options()
	limit, limitErr := meter.Int64ObservableGauge(heapLimit.name, unit, description)
	if err := errors.Join(err, liveErr, limitErr); err != nil {
		return nil, err
	}
	return meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		usage := heap.Measure()
		o.ObserveInt64(live, usage.LiveBytes)
		if usage.LimitBytes > 0 {
			source := attribute.String("source", string(usage.Source))
			o.ObserveInt64(limit, usage.LimitBytes, metric.WithAttributes(source))
		}
		var longest time.Duration
		for clock := range r.clocks.Range {
			longest = max(longest, clock.(Clock).Withheld())
		}
		o.ObserveFloat64(delay, longest.Seconds())
		return nil
	}, delay, live, limit)
}
