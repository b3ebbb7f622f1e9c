package raftcluster

import (
	"context"
	"log/slog"
	"sync/atomic"

	"example.com/raftactor/internal/platform/idle"
)

// renewalsPerLease is the number of renewals within a lease's duration. A lease thus survives an
// outage of seven eighths of its duration.
const renewalsPerLease = 8

// A holder acquires a lease for this process, renews it, and acquires a new one when it has ended.
type holder struct {
	group  *group
	router *router
	host   *host
	logger *slog.Logger
	meter  *meter
	// mayJoin reports whether the process may ask for a lease. isCutOff reports whether other
	// processes can no longer reach this process through remoting.
	mayJoin  func(context.Context) bool
	isCutOff func() bool

	applicant applicant // owned by run
	// isLeaving is true once the process is closing, and must not acquire another lease.
	isLeaving atomic.Bool
}

func (h *holder) run(ctx context.Context) {
	for ctx.Err() == nil && !h.isLeaving.Load() {
		if !h.mayJoin(ctx) {
			wait(ctx, tick, nil)
			continue
		}
		h.applicant.Attempt++
		id, err := propose(ctx, h.group, h.applicant.Duration,
			command{Op: opJoin, Applicant: new(h.applicant)})
		if err != nil {
			h.onFailure(ctx, err)
			continue
		}
		h.applicant.IsReturning = true
		h.hold(ctx, id)
		if ctx.Err() == nil && !h.isLeaving.Load() {
			h.logger.Warn("the lease has ended: the grains of this process stop", "lease", id)
			h.meter.onLeaseLost()
		}
	}
}

// hold renews a lease until it ends or ctx is done. After hold has returned, no message starts
// under that lease.
func (h *holder) hold(ctx context.Context, id epoch) {
	duration, gate := h.applicant.Duration, idle.FromContext(ctx)
	var held *lease // nil until the first read
	defer func() { held.end() }()
	for ctx.Err() == nil && (held == nil || held.isValid()) {
		replaced := h.router.current().replaced
		until := leaseTime(gate) + duration - duration/100 // 1 % less: the leader's clock may be fast
		own, err := h.read(ctx, id)
		switch {
		case err != nil:
			h.onFailure(ctx, err)
			continue
		case own == nil || own.HasEnded:
			return
		case own.Suspicion != 0:
			_, err := propose(ctx, h.group, duration/2, command{Op: opResume, Lease: id})
			if err != nil {
				h.onFailure(ctx, err)
			}
			continue
		case held == nil:
			held = newLease(id, until)
			held.idle = gate
			h.host.setLease(held)
			h.logger.Info("this process has a lease", "lease", id)
		default:
			held.extend(until)
		}
		if !h.followReach(ctx, own) {
			return
		}
		wait(ctx, duration/renewalsPerLease, replaced) // a new view may bring a suspicion
	}
}

// followReach gives up the lease's shards if remoting no longer reaches this process. When remoting
// works again and the shards are gone, it returns false to end the lease, because a draining lease
// never gets shards again.
func (h *holder) followReach(ctx context.Context, own *process) (keepsLease bool) {
	isCutOff := h.isCutOff()
	if isCutOff && !own.IsLeaving {
		drain := command{Op: opDrain, Lease: own.Lease}
		_, err := propose(ctx, h.group, h.applicant.Duration/2, drain)
		h.logger.Warn("remoting does not reach this process, so it hands its shards over",
			"address", h.applicant.Address, "error", err)
	}
	shards, _ := h.host.countShards()
	return isCutOff || !own.IsLeaving || shards > 0 || h.isLeaving.Load()
}

// read returns a copy of the process that holds the lease id, or nil. The read is linearizable.
func (h *holder) read(ctx context.Context, id epoch) (own *process, err error) {
	ctx, cancel := context.WithTimeout(ctx, h.applicant.Duration/2)
	defer cancel()
	err = h.group.Read(ctx, func(s *state) {
		if p := s.process(id); p != nil {
			own = new(*p)
		}
	})
	return own, err
}

func (h *holder) onFailure(ctx context.Context, err error) {
	h.logger.Debug("the group does not answer", "error", err)
	wait(ctx, tick, nil)
}
