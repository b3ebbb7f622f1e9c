package raftcluster

import (
	"context"
	"slices"

	"example.com/raftactor/cluster/internal/copies"
)

// The partitions are founded only when all founders have durable kinds. During the deployment of
// the first one, a kind that was ordinary therefore stays so, and the older processes serve it. The
// newer ones keep it out of the catalog, by which callers of all releases choose their route. The
// same holds while a rollback has left the partitions without their majorities.

// isDurable reports whether the requests for a kind go to the partitions.
func (p *Provider) isDurable(v *view, kind string) bool {
	return p.durable.HasKind(kind) && !p.staysOrdinary(v, kind)
}

// isOrdinary reports whether the requests for a kind go to its shards, and a process has the kind.
func (p *Provider) isOrdinary(kind string) bool {
	v := p.router.current()
	return !p.isDurable(v, kind) && slices.ContainsFunc(v.Processes, func(other process) bool {
		return other.hasKind(kind) && !other.HasEnded
	})
}

// staysOrdinary reports whether the partitions wait for a process that has a kind as an ordinary
// one. Before the founding, that must be a founder, if the options name any.
func (p *Provider) staysOrdinary(v *view, kind string) bool {
	isFounded := v.copies.IsFounded()
	if isFounded && !v.copies.IsWithdrawn() {
		return false
	}
	founders := p.options.founders()
	return slices.ContainsFunc(v.Processes, func(other process) bool {
		isAwaited := isFounded || len(founders) == 0 || founders[other.Applicant.Member] != ""
		return isAwaited && other.hasKind(kind) && !other.HasEnded
	})
}

// durableKinds returns the kinds in the options that do not stay ordinary, or nil.
func (p *Provider) durableKinds() (kinds []string) {
	v := p.router.current()
	for _, kind := range p.options.Durable {
		if !p.staysOrdinary(v, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// withdrawSite removes what this process has entered into the catalog before a rollback to a
// program without durable kinds. After the last site, all kinds are ordinary again.
func (s *steward) withdrawSite(ctx context.Context, address string) {
	if len(s.options.Durable) > 0 {
		return
	}
	if plan := s.router.current().copies.PlanWithdrawal(address); plan != nil {
		withdrawal := command{Op: opCatalog, Change: &copies.Change{Plan: plan}}
		_, _ = propose(ctx, s.group, s.options.Lease/2, withdrawal) // the next view has the outcome
	}
}
