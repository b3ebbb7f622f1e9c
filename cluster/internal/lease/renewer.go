package lease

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

// A User runs grains under the leases that a [Renewer] acquires.
type User interface {
	// SetLease is called with each new lease.
	SetLease(*Lease)
	// CountShards returns the number of the lease's shards, and how many of them wait for their
	// move.
	CountShards() (all, queued int)
}

// A Renewer acquires a lease for this process, renews it, and acquires a new one when it has ended.
// During [Renewer.Run], other goroutines may use only IsLeaving.
type Renewer struct {
	Group  *roster.Group
	Router *routing.Router
	User   User
	Logger *slog.Logger
	// OnLost is called when a lease has ended, unless the process is closing.
	OnLost func()
	// MayJoin reports whether the process may ask for a lease. IsCutOff reports whether other
	// processes can no longer reach this process through remoting.
	MayJoin  func(context.Context) bool
	IsCutOff func() bool

	Applicant roster.Applicant // owned by Run
	// IsLeaving is true once the process is closing, and must not acquire another lease.
	IsLeaving atomic.Bool
}

// Run keeps a lease until ctx is done. If IsLeaving is set, it returns at the end of the current
// lease.
func (r *Renewer) Run(ctx context.Context) {
	for ctx.Err() == nil && !r.IsLeaving.Load() {
		if !r.MayJoin(ctx) {
			clock.Wait(ctx, clock.Tick, nil)
			continue
		}
		r.Applicant.Attempt++
		id, err := roster.Propose(ctx, r.Group, r.Applicant.Duration,
			roster.Command{Op: roster.OpJoin, Applicant: new(r.Applicant)})
		if err != nil {
			r.onFailure(ctx, err)
			continue
		}
		r.Applicant.IsReturning = true
		r.hold(ctx, id)
		if ctx.Err() == nil && !r.IsLeaving.Load() {
			r.Logger.Warn("the lease has ended: the grains of this process stop", "lease", id)
			r.OnLost()
		}
	}
}

// hold renews a lease until it ends or ctx is done. After hold has returned, no message starts
// under that lease.
func (r *Renewer) hold(ctx context.Context, id roster.Epoch) {
	duration, gate := r.Applicant.Duration, idle.FromContext(ctx)
	var held *Lease // nil until the first read
	defer func() { held.End() }()
	for ctx.Err() == nil && (held == nil || held.IsValid()) {
		replaced := r.Router.Current().Replaced
		// The lease ends 1 % early, because the leader's clock may be fast.
		until := leaseTime(gate) + duration - duration/100
		own, err := r.read(ctx, id)
		switch {
		case err != nil:
			r.onFailure(ctx, err)
			continue
		case own == nil || own.HasEnded:
			return
		case own.Suspicion != 0:
			_, err := roster.Propose(ctx, r.Group, duration/2,
				roster.Command{Op: roster.OpResume, Lease: id})
			if err != nil {
				r.onFailure(ctx, err)
			}
			continue
		case held == nil:
			held = New(id, until)
			held.idle = gate
			r.User.SetLease(held)
			r.Logger.Info("this process has a lease", "lease", id)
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
func (r *Renewer) followReach(ctx context.Context, own *roster.Process) (keepsLease bool) {
	isCutOff := r.IsCutOff()
	if isCutOff && !own.IsLeaving {
		drain := roster.Command{Op: roster.OpDrain, Lease: own.Lease}
		_, err := roster.Propose(ctx, r.Group, r.Applicant.Duration/2, drain)
		r.Logger.Warn("remoting does not reach this process, so it hands its shards over",
			"address", r.Applicant.Address, "error", err)
	}
	shards, _ := r.User.CountShards()
	return isCutOff || !own.IsLeaving || shards > 0 || r.IsLeaving.Load()
}

// read returns a copy of the process that holds the lease id, or nil. The read is linearizable.
func (r *Renewer) read(ctx context.Context, id roster.Epoch) (own *roster.Process, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.Applicant.Duration/2)
	defer cancel()
	err = r.Group.Read(ctx, func(s *roster.State) {
		if p := s.Process(id); p != nil {
			own = new(*p)
		}
	})
	return own, err
}

func (r *Renewer) onFailure(ctx context.Context, err error) {
	r.Logger.Debug("the group does not answer", "error", err)
	clock.Wait(ctx, clock.Tick, nil)
}
