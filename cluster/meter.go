package raftcluster

import (
	"cmp"
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"
)

// metricPrefix is the prefix of all metric names.
const metricPrefix = "raftactor.cluster."

// A meter reports the metrics of a provider. If the actor system has no meter provider, it does
// nothing.
type meter struct {
	provider   *Provider
	scope      metric.Meter
	name       attribute.KeyValue
	leasesLost metric.Int64Counter
	moves      metric.Float64Histogram

	leaseHeld, leases, shards, shardsMoving, shardsUnowned metric.Int64ObservableGauge
	grains, grainsStuck, grainsFailing, problems           metric.Int64ObservableGauge
	durable                                                *durableMeter
}

func newMeter(p *Provider) *meter {
	meters := cmp.Or[metric.MeterProvider](p.cluster.ActorSystem.Config.MetricsProvider,
		noop.NewMeterProvider())
	m := &meter{
		provider: p, scope: meters.Meter("example.com/raftactor/cluster"),
		name: attribute.String("cluster", p.cluster.Config.Name),
	}
	var failure, err error
	m.leasesLost, failure = m.scope.Int64Counter(metricPrefix+"lease.lost",
		metric.WithUnit("{lease}"), metric.WithDescription("Leases that this process has lost."))
	m.moves, err = m.scope.Float64Histogram(metricPrefix+"move.duration", metric.WithUnit("s"),
		metric.WithDescription("From the stop of a shard's grains to its release."),
		metric.WithExplicitBucketBoundaries(.01, .03, .1, .3, 1, 3, 10, 30))
	failure = errors.Join(failure, err)
	gauge := func(name, unit, description string) metric.Int64ObservableGauge {
		g, err := m.scope.Int64ObservableGauge(metricPrefix+name, metric.WithUnit(unit),
			metric.WithDescription(description))
		failure = errors.Join(failure, err)
		return g
	}
	m.leaseHeld = gauge("lease.held", "{lease}", "1 while this process has a lease, otherwise 0.")
	m.leases = gauge("leases", "{lease}", "The leases of all processes, by state.")
	m.shards = gauge("shards", "{shard}", "The shards of this process.")
	m.shardsMoving = gauge("shards.moving", "{shard}", "Shards of all processes that are to move.")
	m.shardsUnowned = gauge("shards.unowned", "{shard}", "Shards without an owner.")
	m.grains = gauge("grains", "{grain}", "The grains of this process.")
	m.grainsStuck = gauge("grains.stuck", "{grain}", "Its grains that are stuck.")
	m.grainsFailing = gauge("grains.failing", "{grain}", "Its grains that fail to start.")
	m.problems = gauge("problems", "{problem}", "The problems in its status.")
	m.durable, err = newDurableMeter(m)
	if failure = errors.Join(failure, err); failure != nil {
		p.logger.Warn("some metrics are missing", "error", failure)
	}
	return m
}

// observe reports the gauges until the returned function is called.
func (m *meter) observe() (stop func()) {
	registration, err := m.scope.RegisterCallback(m.collect, append(m.durable.instruments(),
		m.leaseHeld, m.leases, m.shards, m.shardsMoving, m.shardsUnowned, m.grains, m.grainsStuck,
		m.grainsFailing, m.problems)...)
	if err != nil {
		m.provider.logger.Warn("the gauges are missing", "error", err)
		return func() {}
	}
	return func() { _ = registration.Unregister() }
}

func (m *meter) collect(ctx context.Context, o metric.Observer) error {
	p := m.provider
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	checkup := p.activator.Check()
	status := p.status(ctx, checkup)
	observe := func(gauge metric.Int64Observable, value int, more ...attribute.KeyValue) {
		o.ObserveInt64(gauge, int64(value), metric.WithAttributes(append(more, m.name)...))
	}
	observe(m.problems, len(status.Problems))
	leases := map[LeaseState]int{
		LeaseHeld: 0, LeaseSuspected: 0, LeaseExpired: 0, LeaseDraining: 0, LeaseReleased: 0,
	}
	for _, other := range status.Processes {
		leases[other.Lease]++
	}
	for state, count := range leases {
		observe(m.leases, count, attribute.String("state", string(state)))
	}
	for _, kind := range status.Kinds {
		observe(m.shardsMoving, kind.Moving, attribute.String("kind", kind.Name))
		observe(m.shardsUnowned, kind.Unowned, attribute.String("kind", kind.Name))
	}
	m.durable.collect(o, status)
	if !p.isMember() {
		return nil
	}
	held := 0
	if p.activator.NewestLease().IsValid() {
		held = 1
	}
	shards, _ := p.activator.CountShards()
	observe(m.leaseHeld, held)
	observe(m.shards, shards)
	for _, name := range p.cluster.GetClusterKinds() {
		kind := attribute.String("kind", name)
		observe(m.grains, int(p.cluster.GetClusterKind(name).Count()), kind)
		observe(m.grainsStuck, checkup.Stuck[name].Grains, kind)
		observe(m.grainsFailing, checkup.Failing[name].Grains, kind)
	}
	return nil
}

func (m *meter) onLeaseLost() {
	m.leasesLost.Add(context.Background(), 1, metric.WithAttributes(m.name))
}

func (m *meter) onMove(kind string, took time.Duration) {
	m.moves.Record(context.Background(), took.Seconds(),
		metric.WithAttributes(m.name, attribute.String("kind", kind)))
}
