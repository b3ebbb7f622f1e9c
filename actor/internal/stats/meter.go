package stats

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Meter creates the instruments of a member, and unregisters them. A provider holds its
// locks while it collects, so the raft actor does not wait for this actor.
type Meter struct {
	Provider metric.MeterProvider
	Group    string
	ID       node.ID
	Stats    *Member
	Logger   *async.Logger
	Status   func() *raftpb.Status
	metrics  *metrics
}

// Receive starts and stops the meter with its actor.
func (m *Meter) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started:
		if err := m.Start(); err != nil {
			m.Logger.Warn("no metrics", "error", err)
		}
	case *actor.Stopping, *actor.Restarting:
		m.Stop()
	}
}

// Start creates the instruments.
func (m *Meter) Start() error {
	made, err := newMetrics(m.Provider, m.Group, m.ID, m.Status)
	if err != nil {
		return err
	}
	m.metrics = made
	m.Stats.metrics.Store(made)
	for _, c := range made.counters[:rejections] { // so that the first event is an increase
		c.Add(context.Background(), 0, made.attributeSet)
	}
	return nil
}

// Stop ends the observation of the status.
func (m *Meter) Stop() { m.metrics.stop() }
