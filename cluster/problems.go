package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/hosting"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/cluster/internal/voters"
	"example.com/raftactor/internal/observe/raftstatus"
)

var errUnconfigured = errors.New("the provider has no cluster: pass Provider.Configure to " +
	"cluster.Configure")

const noLease = "this process has no lease, so it runs no grains"

// ownProblems returns the problems of this process's lease and remoting, and of the raft group.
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
		problems = append(problems, noLease)
	}
	problems = append(problems, p.reach.Problems()...)
	status, err := p.group().Status(ctx)
	if err != nil {
		return append(problems, err.Error())
	}
	for _, problem := range raftstatus.Causes(status.Problems) {
		if problem.Kind != raft.Problem_GRAINS_UNAVAILABLE { // it repeats the provider's problems
			problems = append(problems, fmt.Sprintf("%v: %s", problem.Kind, problem.Detail))
		}
	}
	return problems
}

// localProblems returns the problems of this process's bootstrap, replicas, grains and topics.
func (p *Provider) localProblems(ctx context.Context, grains hosting.Checkup) (problems []string) {
	if p.isOpen() && p.running.Err() == nil {
		if d := p.decision.Load(); d != nil && d.Problem != "" {
			problems = append(problems, d.Problem)
		}
		if p.copies != nil {
			problems = append(problems, p.copies.Problems(ctx)...)
		}
	}
	return slices.Concat(problems, grains.Problems(), p.router.Losses.Problems())
}

// sharedProblems returns the cluster-wide problems, which every process sees.
func (p *Provider) sharedProblems(v *routing.View, layout Status) []string {
	return append(layout.placementProblems(p.options),
		v.Copies.Problems(len(p.options.founders()))...)
}

// clusterNotes returns the notes about the zones of the raft group's voters and of the partitions.
func (p *Provider) clusterNotes(ctx context.Context, v *routing.View) []string {
	return append(p.voterNotes(ctx), v.Copies.Notes()...)
}

func (p *Provider) voterNotes(ctx context.Context) []string {
	if !p.isOpen() || p.openFailure.Load() != nil {
		return nil
	}
	status, err := p.group().Status(ctx)
	if err != nil { // ownProblems reports this error
		return nil
	}
	return voters.ZoneNotes(p.router, status)
}

// placementProblems returns the problems of the processes and the shards.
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
