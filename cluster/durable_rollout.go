package raftcluster

import (
	"context"
	"slices"

	"example.com/raftactor/cluster/internal/copies"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

// The partitions are bootstrapped only when all founders have durable kinds. While the first
// durable kind is being deployed, it therefore stays ordinary, and the older processes serve it.
// The newer processes keep it out of the catalog, because all callers route their requests by the
// catalog. The same applies while a rollback has left the partitions without their quorums.

// isDurable reports whether the requests for a kind go to the partitions.
func (p *Provider) isDurable(v *routing.View, kind string) bool {
	return p.durable.HasKind(kind) && !p.staysOrdinary(v, kind)
}

// isOrdinary reports whether the requests for a kind go to its shards, and some process runs it as
// an ordinary kind.
func (p *Provider) isOrdinary(kind string) bool {
	v := p.router.Current()
	return !p.isDurable(v, kind) && slices.ContainsFunc(v.Processes,
		func(other roster.Process) bool {
			return other.HasKind(kind) && !other.HasEnded
		})
}

// staysOrdinary reports whether a kind has to stay ordinary for now, because the partitions are
// waiting for a process that still runs it as an ordinary kind. Before the bootstrap, only founders
// count, unless the options name none.
func (p *Provider) staysOrdinary(v *routing.View, kind string) bool {
	isFounded := v.Copies.IsFounded()
	if isFounded && !v.Copies.IsWithdrawn() {
		return false
	}
	founders := p.options.founders()
	return slices.ContainsFunc(v.Processes, func(other roster.Process) bool {
		isAwaited := isFounded || len(founders) == 0 || founders[other.Applicant.Member] != ""
		return isAwaited && other.HasKind(kind) && !other.HasEnded
	})
}

// durableKinds returns the kinds in Options.Durable that do not have to stay ordinary, or nil.
func (p *Provider) durableKinds() (kinds []string) {
	v := p.router.Current()
	for _, kind := range p.options.Durable {
		if !p.staysOrdinary(v, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// withdrawSite removes this process's site (its entry in the catalog of durable grains) after a
// rollback to a program without durable kinds. When the last site is gone, all kinds are ordinary
// again.
func (p *Provider) withdrawSite(ctx context.Context, g *roster.Group, address string) {
	if len(p.options.Durable) > 0 {
		return
	}
	if plan := p.router.Current().Copies.PlanWithdrawal(address); plan != nil {
		withdrawal := roster.Command{Op: roster.OpCatalog, Change: &copies.Change{Plan: plan}}
		_, _ = roster.Propose(ctx, g, p.options.Lease/2, withdrawal) // retried if the site remains
	}
}
