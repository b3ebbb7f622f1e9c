package raft

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/internal/async"
)

// An instrument is a row of the table in docs/metrics.md.
type instrument struct{ name, unit, description string }

func (i instrument) options() (unit, description metric.InstrumentOption) {
	return metric.WithUnit(i.unit), metric.WithDescription(i.description)
}

// An eventCount is an index into counters.
type eventCount int

const (
	leaderChanges eventCount = iota
	peerDropped
	noticesDropped
	snapshotsTaken
	snapshotsInstalled
	snapshotsSent
	rejections
)

var counters = [...]instrument{
	leaderChanges: {"raftactor.leader.changes", "{change}", "New leaders."},
	peerDropped: {
		"raftactor.peer.dropped", "{envelope}", "Dropped messages from other members.",
	},
	noticesDropped: {
		"raftactor.notices.dropped", "{notice}", "Dropped log records and events.",
	},
	snapshotsTaken:     {"raftactor.snapshot.taken", "{snapshot}", "Snapshots of the own machine."},
	snapshotsInstalled: {"raftactor.snapshot.installed", "{snapshot}", "Snapshots from a leader."},
	snapshotsSent:      {"raftactor.snapshot.sent", "{snapshot}", "Snapshots sent to followers."},
	rejections:         {"raftactor.rejections", "{request}", "Rejected requests, by code."},
}

var durations = [...]instrument{
	{"raftactor.proposal.duration", "s", "From the admission of a proposal to its reply."},
	{"raftactor.sync.duration", "s", "From the end of a turn until its writes are durable."},
}

var secondsBounds = metric.WithExplicitBucketBoundaries(
	0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10)

// A statusMetric is read from the status when it is collected.
type statusMetric struct {
	instrument
	isSum bool // an up-down counter, not a gauge
	read  func(*Status, observer)
}

// An observer gets a value, and the key and value of an attribute if there is one.
type observer func(value int64, attribute ...string)

func gauge(name, unit, description string, value func(*Status) int64) statusMetric {
	read := func(s *Status, o observer) { o(value(s)) }
	return statusMetric{instrument{name, unit, description}, false, read}
}

func sum(name, unit, description string, read func(*Status, observer)) statusMetric {
	return statusMetric{instrument{name, unit, description}, true, read}
}

var statusMetrics = []statusMetric{
	gauge("raftactor.term", "{term}", "The current term.",
		func(s *Status) int64 { return int64(s.Term) }),
	gauge("raftactor.role", "", "0: follower, 1: pre-candidate, 2: candidate, 3: leader.",
		func(s *Status) int64 { return int64(s.Role) }),
	gauge("raftactor.commit.index", "{entry}", "The commit index.",
		func(s *Status) int64 { return int64(s.CommitIndex) }),
	gauge("raftactor.applied.index", "{entry}", "The applied index.",
		func(s *Status) int64 { return int64(s.AppliedIndex) }),
	gauge("raftactor.apply.lag", "{entry}", "Committed entries that wait for the machine.",
		func(s *Status) int64 { return int64(unapplied(s)) }),
	gauge("raftactor.stalled", "ms", "The time since the last turn with a tick.",
		func(s *Status) int64 { return s.StalledMs }),
	gauge("raftactor.unsynced", "ms", "The age of the oldest write that is not durable.",
		func(s *Status) int64 { return s.UnsyncedMs }),
	sum("raftactor.storage.pinned", "By", "Size of the files with entries of the member.",
		func(s *Status, o observer) { o(s.PinnedBytes) }),
	sum("raftactor.sessions", "{session}", "Sessions.",
		func(s *Status, o observer) { o(int64(s.Sessions)) }),
	sum("raftactor.subscribers", "{subscriber}", "Subscribers of this member.",
		func(s *Status, o observer) { o(int64(s.Subscribers)) }),
	{
		instrument{"raftactor.peer.lag", "{entry}", "Entries that a follower lacks. Leader only."},
		false, func(s *Status, o observer) {
			for _, peer := range s.Members {
				if s.Role == Status_LEADER && peer.Id != s.Id {
					o(int64(peer.Lag), "peer", strconv.FormatUint(peer.Id, 10))
				}
			}
		},
	},
	sum("raftactor.queue.messages", "{message}", "Messages in a queue.",
		func(s *Status, o observer) {
			o(int64(s.Queues.Requests), "queue", "request")
			o(int64(s.Queues.PeerMessages), "queue", "peer")
			o(int64(s.Queues.Pending), "queue", "pending")
			o(int64(s.Queues.LogRecords), "queue", "log")
			o(int64(s.Queues.Events), "queue", "event")
		}),
	sum("raftactor.queue.bytes", "By", "The size of a queue in memory.",
		func(s *Status, o observer) {
			o(int64(s.Queues.RequestBytes), "queue", "request")
			o(int64(s.Queues.PeerBytes), "queue", "peer")
			o(int64(s.Queues.PendingBytes), "queue", "pending")
			o(int64(s.Queues.UncommittedBytes), "queue", "uncommitted")
			o(int64(s.Queues.UnappliedBytes), "queue", "unapplied")
		}),
}

// metrics are the instruments of one member. They are nil if the actor system has no meter
// provider: then their methods do nothing. All methods are safe for concurrent use.
type metrics struct {
	// member has the attributes of all measurements: group and member.
	member             attribute.Set
	attributeSet       metric.MeasurementOption
	counters           [len(counters)]metric.Int64Counter
	byCode             map[Code]metric.MeasurementOption
	durations          [len(durations)]metric.Float64Histogram
	statusRegistration metric.Registration
}

// A metricsActor creates the instruments of a member, and unregisters them. A provider holds its
// locks while it collects, so the raft actor does not wait for this actor.
type metricsActor struct {
	provider metric.MeterProvider
	cfg      Config
	stats    *memberStats
	logger   *async.Logger
	status   func() *Status
	metrics  *metrics
}

func (m *metricsActor) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		made, err := newMetrics(m.provider, m.cfg, m.status)
		if err != nil {
			m.logger.Warn("no metrics", "error", err)
			return
		}
		m.metrics = made
		m.stats.metrics.Store(made)
		for _, c := range made.counters[:rejections] { // so that the first event is an increase
			c.Add(context.Background(), 0, made.attributeSet)
		}
	case *actor.Stopping, *actor.Restarting:
		m.metrics.stop()
	}
}

// newMetrics creates the instruments of a member. The collector's goroutine calls status, which
// returns nil when the member has stopped.
func newMetrics(provider metric.MeterProvider, cfg Config, status func() *Status) (*metrics,
	error,
) {
	meter := provider.Meter("example.com/raftactor")
	m := &metrics{byCode: map[Code]metric.MeasurementOption{}, member: attribute.NewSet(
		attribute.String("group", cfg.Group),
		attribute.String("member", strconv.FormatUint(uint64(cfg.ID), 10)),
	)}
	m.attributeSet = m.attributes()
	for code, name := range Code_name {
		m.byCode[Code(code)] = m.attributes("code", name)
	}
	var errs []error
	for k, i := range counters {
		unit, description := i.options()
		c, err := meter.Int64Counter(i.name, unit, description)
		m.counters[k], errs = c, append(errs, err)
	}
	for k, i := range durations {
		unit, description := i.options()
		h, err := meter.Float64Histogram(i.name, unit, description, secondsBounds)
		m.durations[k], errs = h, append(errs, err)
	}
	return m, errors.Join(append(errs, m.observeStatus(meter, status))...)
}

func (m *metrics) observeStatus(meter metric.Meter, status func() *Status) error {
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
		s := status()
		if s == nil {
			return nil
		}
		for k, i := range statusMetrics {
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

// attributes returns the attributes of the member, and one more if its key and value are set.
func (m *metrics) attributes(more ...string) metric.MeasurementOption {
	attributes := m.member.ToSlice()
	if len(more) > 0 {
		attributes = append(attributes, attribute.String(more[0], more[1]))
	}
	return metric.WithAttributeSet(attribute.NewSet(attributes...))
}

// stop ends the observation. The provider keeps the counters, which continue when the member is
// spawned again.
func (m *metrics) stop() {
	if m != nil && m.statusRegistration != nil {
		_ = m.statusRegistration.Unregister() // it always succeeds
	}
}

func (m *metrics) count(c eventCount) {
	if m != nil {
		m.counters[c].Add(context.Background(), 1, m.attributeSet)
	}
}

func (m *metrics) rejected(code Code) {
	if m != nil {
		m.counters[rejections].Add(context.Background(), 1, m.byCode[code])
	}
}

// applied records the duration of a proposal that was admitted at a time of [now].
func (m *metrics) applied(admitted time.Duration) {
	if m != nil {
		m.durations[0].Record(context.Background(), (now() - admitted).Seconds(), m.attributeSet)
	}
}

// synced records the duration of a sync between two times of [now].
func (m *metrics) synced(asked, done time.Duration) {
	if m != nil {
		m.durations[1].Record(context.Background(), (done - asked).Seconds(), m.attributeSet)
	}
}

// latenciesMax is the number of measurements from which a [Latency] is computed.
const latenciesMax = 256

// latencies are the latest measurements of a duration.
type latencies struct {
	mu    sync.Mutex
	ring  [latenciesMax]time.Duration // guarded by mu
	count uint64                      // guarded by mu
}

func (l *latencies) add(d time.Duration) {
	l.mu.Lock()
	l.ring[l.count%latenciesMax] = d
	l.count++
	l.mu.Unlock()
}

// summary returns nil if there are no measurements.
func (l *latencies) summary() *Latency {
	l.mu.Lock()
	latest := slices.Clone(l.ring[:min(l.count, latenciesMax)])
	l.mu.Unlock()
	if len(latest) == 0 {
		return nil
	}
	slices.Sort(latest)
	return &Latency{
		P50Us: latest[len(latest)/2].Microseconds(),
		P99Us: latest[len(latest)*99/100].Microseconds(),
	}
}
