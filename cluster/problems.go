package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/raftactor/cluster/internal/voters"
	"example.com/raftactor/internal/observe/raftstatus"
)

var errUnconfigured = errors.New("the provider has no cluster: pass Provider.Configure to " +
	"cluster.Configure")

// ownProblems returns the problems of this process and of the raft group.
func (p *Provider) ownProblems(ctx context.Context) (problems []string) {
	switch {
	case !p.isOpen(), p.openFailure.Load() != nil:
		return []string{p.whyNotOpen().Error()}
	case p.running.Err() != nil:
		return []string{errClosed.Error()}
	case !p.isReady() && !p.isMember():
		return []string{fmt.Sprintf("no member of cluster %q has answered at %s",
			p.cluster.Config.Name, strings.Join(p.options.contacts(), ", "))}
	case !p.isReady() && !p.reach.IsCutOff():
		problems = append(problems, "this process has no lease, so it runs no grains")
	}
	if d := p.decision.Load(); d != nil && d.Problem != "" {
		problems = append(problems, d.Problem)
	}
	problems = append(problems, p.reach.Problems()...)
	if p.copies != nil {
		problems = append(problems, p.copies.Problems(ctx)...)
	}
	status, err := p.group().Status(ctx)
	if err != nil {
		return append(problems, err.Error())
	}
	for _, problem := range raftstatus.Causes(status.Problems) {
		problems = append(problems, fmt.Sprintf("%v: %s", problem.Kind, problem.Detail))
	}
	return problems
}

// ownNotes returns the status notes about the zones of the raft group's voters.
func (p *Provider) ownNotes(ctx context.Context) []string {
	if !p.isOpen() || p.openFailure.Load() != nil {
		return nil
	}
	status, err := p.group().Status(ctx)
	if err != nil { // ownProblems reports this error
		return nil
	}
	return voters.ZoneNotes(p.router, status)
}

// placementProblems returns the cluster-wide problems, which every process sees.
func (s Status) placementProblems(o Options) (problems []string) {
	isTaken := map[string]bool{}
	for _, p := range s.Processes {
		if p.Lease == LeaseHeld && isTaken[p.Address] {
			problems = append(problems, fmt.Sprintf("several processes have the address %s: give "+
				"remote.Configure the host at which the others reach each", p.Address))
		}
		isTaken[p.Address] = isTaken[p.Address] || p.Lease == LeaseHeld
		if p.Lease == LeaseSuspected {
			problems = append(problems, fmt.Sprintf("the process at %s is silent: its %d shards "+
				"move when its lease ends", p.Address, p.Shards))
		}
	}
	for _, kind := range s.Kinds {
		if kind.Unowned > 0 {
			problems = append(problems, fmt.Sprintf("%d shards of kind %q have no owner: start a "+
				"member with this kind", kind.Unowned, kind.Name))
		}
	}
	for _, grain := range o.Singletons {
		if !slices.ContainsFunc(s.Kinds, func(k KindStatus) bool { return k.Name == grain.Kind }) {
			problems = append(problems, fmt.Sprintf("no member has the kind %q of the singleton %q",
				grain.Kind, grain.Identity))
		}
	}
	return problems
}
