package stats

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/raftpb"
)

// metrics are the instruments of one member. They are nil if the actor system has no meter
// provider: then their methods do nothing. All methods are safe for concurrent use.
type metrics struct {
	key memberKey
	// part is the index of the instrumentation scope that contains the member's gauges (see partSize).
	// Guarded by the registry's mutex.
	part int
	// status returns nil when the member has stopped. After a failure, the pointer itself is nil.
	status atomic.Pointer[func() *raftpb.Status]
	// member contains the attributes of all measurements: group and member.
	member             attribute.Set
	attributeSet       metric.MeasurementOption
	counters           [len(counters)]metric.Int64Counter
	byCode             map[raftpb.Code]metric.MeasurementOption
	durations          [len(durations)]metric.Float64Histogram
	statusRegistration metric.Registration
}

// newMetrics creates the instruments of a member. The collector's goroutine calls status.
func newMetrics(
	counterMeter, gaugeMeter metric.Meter, key memberKey, status func() *raftpb.Status,
) (*metrics, error) {
	m := &metrics{key: key, byCode: map[raftpb.Code]metric.MeasurementOption{}}
	m.status.Store(&status)
	m.member = attribute.NewSet(
		attribute.String("group", key.group),
		attribute.String("member", strconv.FormatUint(uint64(key.id), 10)),
	)
	m.attributeSet = m.attributes()
	for code, name := range raftpb.Code_name {
		m.byCode[raftpb.Code(code)] = m.attributes("code", name)
	}
	var errs []error
	for k, i := range counters {
		unit, description := i.options()
		c, err := counterMeter.Int64Counter(i.name, unit, description)
		m.counters[k], errs = c, append(errs, err)
	}
	for k, i := range durations {
		unit, description := i.options()
		h, err := counterMeter.Float64Histogram(i.name, unit, description, secondsBounds)
		m.durations[k], errs = h, append(errs, err)
	}
	return m, errors.Join(append(errs, m.observeStatus(gaugeMeter))...)
}

func (m *metrics) observeStatus(meter metric.Meter) error {
	observables := make([]metric.Observable, len(statusMetrics))
	for k, i := range statusMetrics {
		unit, description := i.options()
		var err error
		if i.isSum {
			observables[k], err = meter.Int64ObservableUpDownCounter(i.name, unit, description)
		} else {
			observables[k], err = meter.Int64ObservableGauge(i.name, unit, description)
		}
		if err != nil {
			return err
		}
	}
	callback := func(_ context.Context, o metric.Observer) error {
		s, status := failedStatus, m.status.Load()
		if status != nil {
			s = (*status)()
		}
		for k, i := range statusMetrics {
			if s == nil || status == nil && !i.outlastsFailure {
				continue
			}
			i.read(s, func(value int64, attribute ...string) {
				o.ObserveInt64(observables[k].(metric.Int64Observable), value,
					m.attributes(attribute...))
			})
		}
		return nil
	}
	var err error
	m.statusRegistration, err = meter.RegisterCallback(callback, observables...)
	return err
}

// attributes returns the attributes of the member, and more, each as a key and a value.
func (m *metrics) attributes(more ...string) metric.MeasurementOption {
	attributes := m.member.ToSlice()
	for ; len(more) > 0; more = more[2:] {
		attributes = append(attributes, attribute.String(more[0], more[1]))
	}
	return metric.WithAttributeSet(attribute.NewSet(attributes...))
}

// failedStatus is the status from which the metrics of a failed member are read.
var failedStatus = &raftpb.Status{Problems: []*raftpb.Problem{{Kind: raftpb.Problem_STOPPED}}}

func (m *metrics) unregister() {
	if m != nil && m.statusRegistration != nil {
		_ = m.statusRegistration.Unregister() // it always succeeds
	}
}

func (m *metrics) count(c Counter) {
	if m != nil {
		m.counters[c].Add(context.Background(), 1, m.attributeSet)
	}
}

func (m *metrics) rejected(code raftpb.Code) {
	if m != nil {
		m.counters[rejections].Add(context.Background(), 1, m.byCode[code])
	}
}

// applied records the duration of a proposal that was admitted at the given time, as returned by
// [Now].
func (m *metrics) applied(admitted time.Duration) {
	if m != nil {
		m.durations[0].Record(context.Background(), (Now() - admitted).Seconds(), m.attributeSet)
	}
}

// synced records the duration of a sync from two results of [Now].
func (m *metrics) synced(asked, done time.Duration) {
	if m != nil {
		m.durations[1].Record(context.Background(), (done - asked).Seconds(), m.attributeSet)
	}
}
