package raftcluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/hosting"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

// A Status is the cluster as one process sees it.
type Status struct {
	Processes []ProcessStatus
	Kinds     []KindStatus
	// Partitions lists the partitions of the durable grains, indexed by their numbers.
	Partitions []PartitionStatus
	// Grains is the number of activations in this process.
	Grains int
	// StoredBytes is the memory of this process's replicas of durable grains. StoredBytesMax is the
	// size at which they stop growing, or zero if the process has no memory limit.
	StoredBytes, StoredBytesMax int64
	// ScratchBytes is the size of the files in which Options.StatesOnDisk keeps this process's
	// states.
	ScratchBytes int64
	// Problems lists the faults that keep grains from working, including the problems of the Raft
	// group. It names up to three durable grains of each partition that cannot start, until they
	// start or have had no call for a minute.
	Problems []string
	// Notes lists facts that an operator should know, but that may be intended. They do not keep
	// grains from working.
	Notes []string
}

// A ProcessStatus describes a member of the cluster.
type ProcessStatus struct {
	// ID is the ID in Proto.Cluster's member list, and Address is the address of remoting.
	ID, Address string
	// Member is the ID in the raft group.
	Member uint64
	Kinds  []string
	Lease  LeaseState
	// Remaining is the time until the lease ends. It is known for this process and for suspected
	// processes, and is otherwise zero.
	Remaining time.Duration
	// Token is lower than every token that is issued under this lease. It grows when the process
	// gets a new lease.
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
	LeaseReleased  LeaseState = "released"  // the process has left
)

// A KindStatus counts the shards of a kind.
type KindStatus struct {
	Name                    string
	Shards, Moving, Unowned int
}

// Status returns what this process knows, even without a quorum. It waits up to half a second for
// the figures of the partitions.
func (p *Provider) Status(ctx context.Context) Status {
	if p.cluster == nil {
		return Status{Problems: []string{errUnconfigured.Error()}}
	}
	s := p.status(ctx, p.activator.Check())
	p.addUsage(ctx, s.Partitions)
	return s
}

func (p *Provider) status(ctx context.Context, grains hosting.Checkup) Status {
	v := p.router.Current()
	s := p.layout(v)
	s.Grains, s.Partitions = p.countGrains(), partitionsIn(v.Copies)
	s.StoredBytes, s.StoredBytesMax = p.durable.Stored()
	s.ScratchBytes = p.durable.ScratchBytes()
	s.Problems = slices.Concat(p.ownProblems(ctx), p.localProblems(ctx, grains),
		p.sharedProblems(v, s))
	s.Notes = p.clusterNotes(ctx, v)
	return s
}

// layout returns a status that lists only the processes and the kinds.
func (p *Provider) layout(v *routing.View) (s Status) {
	held := p.activator.NewestLease()
	owned := map[roster.Epoch]int{}
	for _, name := range slices.Sorted(maps.Keys(v.Shards)) {
		kind := KindStatus{Name: name, Shards: roster.ShardCount}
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
			Lease: leaseStateOf(other), Token: Token(other.Lease.Token(0)),
			Shards: owned[other.Lease],
		}
		if held != nil && held.ID == other.Lease {
			status.Remaining = held.Remaining()
		} else if status.Lease == LeaseSuspected {
			status.Remaining = max(a.Duration-v.Suspicions.Elapsed(other.Suspicion), 0)
		}
		s.Processes = append(s.Processes, status)
	}
	return s
}

func (p *Provider) countGrains() int { return p.activator.CountGrains() + p.durable.CountGrains() }

func leaseStateOf(p roster.Process) LeaseState {
	switch {
	case p.HasLeft():
		return LeaseReleased
	case p.HasEnded:
		return LeaseExpired
	case p.Suspicion != 0:
		return LeaseSuspected
	case p.IsLeaving:
		return LeaseDraining
	}
	return LeaseHeld
}
