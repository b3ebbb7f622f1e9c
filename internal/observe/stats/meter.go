package stats

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Meter is an actor that creates the instruments of a member, and unregisters them. Both can
// block, because a provider holds its locks while it collects. So the raft actor leaves this work
// to a Meter, and does not wait for it.
type Meter struct {
	Provider metric.MeterProvider
	Registry *Registry
	// Clock is the clock of the member's timeouts, or nil.
	Clock   Clock
	Group   string
	ID      node.ID
	Stats   *Member
	Logger  *async.Logger
	Status  func() *raftpb.Status
	metrics *metrics
}

// Failed notifies a [Meter] that its member has failed. The metrics show the failure until Until is
// done, or the member starts again.
type Failed struct{ Until context.Context }

// Receive starts and stops the meter with its actor.
func (m *Meter) Receive(ctx actor.Context) {
	switch message := ctx.Message().(type) {
	case *actor.Started:
		if err := m.Start(); err != nil {
			m.Logger.Warn("no metrics", "error", err)
		}
	case *Failed:
		m.keepFailed(message.Until)
		ctx.Stop(ctx.Self())
	case *actor.Stopping, *actor.Restarting:
		m.Stop()
	}
}

// Start creates the instruments.
func (m *Meter) Start() error {
	made, err := m.Registry.add(m)
	if err != nil {
		return err
	}
	m.metrics = made
	m.Stats.metrics.Store(made)
	for _, c := range made.counters[:rejections] { // so the first event shows as an increase
		c.Add(context.Background(), 0, made.attributeSet)
	}
	return nil
}

// Stop ends the observation of the status.
func (m *Meter) Stop() {
	if m.metrics != nil {
		m.Registry.remove(m.metrics)
	}
}

// keepFailed keeps the metrics of a failed member registered until the context is done. It drops
// their reference to the member and its state.
func (m *Meter) keepFailed(until context.Context) {
	if registry, kept := m.Registry, m.metrics; kept != nil {
		kept.status.Store(nil)
		context.AfterFunc(until, func() { registry.remove(kept) })
		m.metrics = nil
	}
}
