package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/admin"
)

// A Status is the cluster as one process sees it.
type Status struct {
	Processes []ProcessStatus
	Kinds     []KindStatus
	// Grains is the number of activations in this process.
	Grains int
	// Problems name what keeps grains from working, with those of the raft group.
	Problems []string
}

// A ProcessStatus describes a member of the cluster.
type ProcessStatus struct {
	// ID is that in Proto.Cluster's list of members, and Address that of remoting.
	ID, Address string
	// Member is the ID in the raft group.
	Member uint64
	Kinds  []string
	Lease  LeaseState
	// Remaining is the rest of the lease. It is known for this process and for suspected ones, and
	// otherwise zero.
	Remaining time.Duration
	// Token is below all tokens under this lease. It grows when the process gets a new lease.
	Token Token
	// Shards is the number of its shards, of all kinds.
	Shards int
}

// A LeaseState is the state of a process's lease.
type LeaseState string

// The states of a lease.
const (
	LeaseHeld      LeaseState = "held"
	LeaseSuspected LeaseState = "suspected" // the process is silent, and its grains get no requests
	LeaseExpired   LeaseState = "expired"   // the process has no shards, and may return
	LeaseDraining  LeaseState = "draining"  // the process hands over its shards
	LeaseReturned  LeaseState = "returned"  // the process has left
)

// A KindStatus counts the shards of a kind.
type KindStatus struct {
	Name                    string
	Shards, Moving, Unowned int
}

// Status returns what this process knows, also without a majority.
func (p *Provider) Status(ctx context.Context) Status {
	if p.cluster == nil {
		return Status{Problems: []string{errUnconfigured.Error()}}
	}
	v := p.router.current()
	held, _, grains := p.host.holdings()
	s := Status{Grains: grains}
	owned := map[epoch]int{}
	for _, name := range slices.Sorted(maps.Keys(v.Shards)) {
		kind := KindStatus{Name: name, Shards: shardCount}
		for _, placed := range v.Shards[name] {
			owned[placed.Owner]++
			if placed.Owner == 0 {
				kind.Unowned++
			} else if placed.IsMoving {
				kind.Moving++
			}
		}
		s.Kinds = append(s.Kinds, kind)
	}
	for _, other := range v.Processes {
		a := other.Applicant
		status := ProcessStatus{
			ID: other.Name, Address: a.Address, Member: a.Member, Kinds: slices.Clone(a.Kinds),
			Lease: other.leaseState(), Token: other.Lease.token(0), Shards: owned[other.Lease],
		}
		if held != nil && held.id == other.Lease {
			status.Remaining = held.remaining()
		} else if status.Lease == LeaseSuspected {
			status.Remaining = max(a.Duration-v.suspicions.elapsed(other.Suspicion), 0)
		}
		s.Processes = append(s.Processes, status)
	}
	s.Problems = append(p.ownProblems(ctx), s.placementProblems(p.options)...)
	return s
}

// Ready waits until this process knows the cluster and, if it is a member, has a lease. Requests
// wait for that by themselves. If ctx ends first, the error names the problems.
func (p *Provider) Ready(ctx context.Context) error {
	for !p.isReady() {
		if p.running.Err() != nil || !wait(ctx, drainPoll, nil) {
			ask, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
			defer cancel()
			problems := errors.New(strings.Join(p.Status(ask).Problems, "; "))
			return fmt.Errorf("raftcluster: not ready: %w", errors.Join(problems, ctx.Err()))
		}
	}
	return nil
}

// Group waits until the raft group is open, and returns it: for [admin.Handler], for probes, and
// to end the process after Done.
func (p *Provider) Group(ctx context.Context) (admin.Group, error) {
	select {
	case <-p.opened:
		return p.group, nil
	case <-p.running.Done():
	case <-ctx.Done():
	}
	return nil, fmt.Errorf("raftcluster: %w", errors.Join(p.whyNotOpen(), ctx.Err()))
}

var errUnconfigured = errors.New("the provider has no cluster: pass Provider.Configure to " +
	"cluster.Configure")

func (p *Provider) isReady() bool {
	if !p.isOpen() || p.running.Err() != nil {
		return false
	}
	v := p.router.current()
	held, _, _ := p.host.holdings()
	return p.holder == nil && v.Epoch != 0 || held.isValid() && v.peers[held.id] != nil
}

func (p *Provider) whyNotOpen() error {
	if failure := p.openFailure.Load(); failure != nil {
		return *failure
	}
	return errors.New("the raft group is not open: it needs StartMember or StartClient, and with " +
		"Join a running member")
}

func (p *Provider) ownProblems(ctx context.Context) (problems []string) {
	switch {
	case !p.isOpen():
		return []string{p.whyNotOpen().Error()}
	case p.running.Err() != nil:
		return []string{errClosed.Error()}
	case !p.isReady() && p.holder == nil:
		return []string{fmt.Sprintf("no member of cluster %q has answered at %s",
			p.cluster.Config.Name, strings.Join(p.options.contacts(), ", "))}
	case !p.isReady():
		problems = append(problems, "this process has no lease, so it runs no grains")
	}
	status, err := p.group.Status(ctx)
	if err != nil {
		return append(problems, err.Error())
	}
	for _, problem := range status.Problems {
		problems = append(problems, fmt.Sprintf("%v: %s", problem.Kind, problem.Detail))
	}
	return problems
}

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

func (p process) leaseState() LeaseState {
	switch {
	case p.hasLeft():
		return LeaseReturned
	case p.HasEnded:
		return LeaseExpired
	case p.Suspicion != 0:
		return LeaseSuspected
	case p.IsLeaving:
		return LeaseDraining
	}
	return LeaseHeld
}
