package raftcluster

import (
	"context"
	"log/slog"
	"sync/atomic"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/platform/idle"
)

// renewalsPerLease is the number of renewals within a lease's duration. A lease thus survives an
// outage of seven eighths of its duration.
const renewalsPerLease = 8

// A leaseUser runs grains under the leases that a [renewer] acquires.
type leaseUser interface {
	// setLease is called with each new lease.
	setLease(*lease)
	// countShards returns the number of the lease's shards, and how many of them wait for their
	// move.
	countShards() (all, queued int)
}

// A renewer acquires a lease for this process, renews it, and acquires a new one when it has ended.
// During [renewer.run], other goroutines may use only isLeaving.
type renewer struct {
	group  *roster.Group
	router *routing.Router
	user   leaseUser
	logger *slog.Logger
	// onLost is called when a lease has ended, unless the process is closing.
	onLost func()
	// mayJoin reports whether the process may ask for a lease. isCutOff reports whether other
	// processes can no longer reach this process through remoting.
	mayJoin  func(context.Context) bool
	isCutOff func() bool

	applicant roster.Applicant // owned by run
	// isLeaving is true once the process is closing, and must not acquire another lease.
	isLeaving atomic.Bool
}

// run keeps a lease until ctx is done. If isLeaving is set, it returns at the end of the current
// lease.
func (r *renewer) run(ctx context.Context) {
	for ctx.Err() == nil && !r.isLeaving.Load() {
		if !r.mayJoin(ctx) {
			clock.Wait(ctx, clock.Tick, nil)
			continue
		}
		r.applicant.Attempt++
		id, err := roster.Propose(ctx, r.group, r.applicant.Duration,
			roster.Command{Op: roster.OpJoin, Applicant: new(r.applicant)})
		if err != nil {
			r.onFailure(ctx, err)
			continue
		}
		r.applicant.IsReturning = true
		r.hold(ctx, id)
		if ctx.Err() == nil && !r.isLeaving.Load() {
			r.logger.Warn("the lease has ended: the grains of this process stop", "lease", id)
			r.onLost()
		}
	}
}

// hold renews a lease until it ends or ctx is done. After hold has returned, no message starts
// under that lease.
func (r *renewer) hold(ctx context.Context, id roster.Epoch) {
	duration, gate := r.applicant.Duration, idle.FromContext(ctx)
	var held *lease // nil until the first read
	defer func() { held.end() }()
	for ctx.Err() == nil && (held == nil || held.isValid()) {
		replaced := r.router.Current().Replaced
		until := leaseTime(gate) + duration - duration/100 // 1 % less: the leader's clock may be fast
		own, err := r.read(ctx, id)
		switch {
		case err != nil:
			r.onFailure(ctx, err)
			continue
		case own == nil || own.HasEnded:
			return
		case own.Suspicion != 0:
			_, err := roster.Propose(ctx, r.group, duration/2,
				roster.Command{Op: roster.OpResume, Lease: id})
			if err != nil {
				r.onFailure(ctx, err)
			}
			continue
		case held == nil:
			held = newLease(id, until)
			held.idle = gate
			r.user.setLease(held)
			r.logger.Info("this process has a lease", "lease", id)
		default:
			held.extend(until)
		}
		if !r.followReach(ctx, own) {
			return
		}
		clock.Wait(ctx, duration/renewalsPerLease, replaced) // a new view may bring a suspicion
	}
}

// followReach gives up the lease's shards if remoting no longer reaches this process. When remoting
// works again and the shards are gone, it returns false to end the lease, because a draining lease
// never gets shards again.
func (r *renewer) followReach(ctx context.Context, own *roster.Process) (keepsLease bool) {
	isCutOff := r.isCutOff()
	if isCutOff && !own.IsLeaving {
		drain := roster.Command{Op: roster.OpDrain, Lease: own.Lease}
		_, err := roster.Propose(ctx, r.group, r.applicant.Duration/2, drain)
		r.logger.Warn("remoting does not reach this process, so it hands its shards over",
			"address", r.applicant.Address, "error", err)
	}
	shards, _ := r.user.countShards()
	return isCutOff || !own.IsLeaving || shards > 0 || r.isLeaving.Load()
}

// read returns a copy of the process that holds the lease id, or nil. The read is linearizable.
func (r *renewer) read(ctx context.Context, id roster.Epoch) (own *roster.Process, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.applicant.Duration/2)
	defer cancel()
	err = r.group.Read(ctx, func(s *roster.State) {
		if p := s.Process(id); p != nil {
			own = new(*p)
		}
	})
	return own, err
}

func (r *renewer) onFailure(ctx context.Context, err error) {
	r.logger.Debug("the group does not answer", "error", err)
	clock.Wait(ctx, clock.Tick, nil)
}
