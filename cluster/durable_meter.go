package raftcluster

import (
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
)

// A durableMeter reports the metrics of durable grains. Only a partition's leader reports its
// usage, so that sums over all processes count each grain once.
type durableMeter struct {
	meter                 *meter
	turns, discardedTurns metric.Int64ObservableCounter

	stored, room, scratch, copies, grains, size, waiting metric.Int64ObservableGauge
	waitingAge                                           metric.Float64ObservableGauge
}

func newDurableMeter(of *meter) (*durableMeter, error) {
	const prefix = metricPrefix + "durable."
	var failure error
	counter := func(name, description string) metric.Int64ObservableCounter {
		c, err := of.scope.Int64ObservableCounter(prefix+name, metric.WithUnit("{turn}"),
			metric.WithDescription(description))
		failure = errors.Join(failure, err)
		return c
	}
	gauge := func(name, unit, description string) metric.Int64ObservableGauge {
		g, err := of.scope.Int64ObservableGauge(prefix+name, metric.WithUnit(unit),
			metric.WithDescription(description))
		failure = errors.Join(failure, err)
		return g
	}
	m := &durableMeter{
		meter:          of,
		turns:          counter("turns", "The turns of durable grains in this process."),
		discardedTurns: counter("turns.discarded", "Its turns that have had no effect."),
		stored:         gauge("stored", "By", "The memory of this process's replicas."),
		room:           gauge("stored.limit", "By", "The size at which its replicas cannot grow."),
		scratch:        gauge("scratch", "By", "The size of its files for states on disk."),
		copies:         gauge("copies", "{copy}", "The running replicas of a partition."),
		grains:         gauge("grains", "{grain}", "Its grains that have a state."),
		size:           gauge("size", "By", "The size of one of its replicas."),
		waiting:        gauge("waiting", "{message}", "Its messages and due reminders."),
	}
	var err error
	m.waitingAge, err = of.scope.Float64ObservableGauge(prefix+"waiting.age", metric.WithUnit("s"),
		metric.WithDescription("The age of the oldest message that waits in a partition."))
	return m, errors.Join(failure, err)
}

func (m *durableMeter) instruments() []metric.Observable {
	return []metric.Observable{
		m.turns, m.discardedTurns, m.stored, m.room, m.copies, m.grains, m.size, m.waiting,
		m.waitingAge, m.scratch,
	}
}

func (m *durableMeter) collect(o metric.Observer, status Status) {
	p := m.meter.provider
	if p.copies == nil {
		return
	}
	process := metric.WithAttributes(m.meter.name)
	o.ObserveInt64(m.stored, status.StoredBytes, process)
	if status.StoredBytesMax > 0 {
		o.ObserveInt64(m.room, status.StoredBytesMax, process)
	}
	if p.options.StatesOnDisk {
		o.ObserveInt64(m.scratch, status.ScratchBytes, process)
	}
	for _, name := range p.options.Durable {
		kind := metric.WithAttributes(m.meter.name, attribute.String("kind", name))
		all, discarded := p.durable.CountTurns(name)
		o.ObserveInt64(m.turns, all, kind)
		o.ObserveInt64(m.discardedTurns, discarded, kind)
	}
	for k, copies := range p.router.Current().Copies.CountCopies() {
		partition := metric.WithAttributes(m.meter.name, attribute.Int("partition", k))
		o.ObserveInt64(m.copies, int64(copies), partition) // even without a leader
		if u := p.durable.LeaderUsage(k); u != nil {
			o.ObserveInt64(m.grains, u.Grains, partition)
			o.ObserveInt64(m.size, u.Bytes, partition)
			o.ObserveInt64(m.waiting, u.Waiting, partition)
			o.ObserveFloat64(m.waitingAge, time.Duration(u.WaitingAge).Seconds(), partition)
		}
	}
}
