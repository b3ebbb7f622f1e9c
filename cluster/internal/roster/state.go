package roster

import (
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/copies"
	"example.com/raftactor/cluster/internal/topics"
)

// A State is the replicated state of the cluster's group. It lists processes, shards and the
// subscribers of topics, but no activations.
type State struct {
	// Epoch is the epoch of the last command, except for those of OpTopics.
	Epoch Epoch
	// Processes are in the order of their leases.
	Processes []Process
	// Shards contains ShardCount elements for each kind that a process has.
	Shards map[string][]Shard
	// Catalog is nil without durable kinds.
	Catalog *copies.Catalog `json:",omitzero"`
	// Topics is empty in a copy from CopyAfter. Only the topics read it, in their member's state.
	Topics topics.Table `json:",omitzero"`
}

// A Process is an actor system that has joined the cluster.
type Process struct {
	Applicant Applicant
	// Name is the ID in Proto.Cluster's list of members.
	Name  string
	Lease Epoch
	// Suspicion is the epoch in which the process came under suspicion, or zero. A suspected lease
	// cannot be renewed.
	Suspicion Epoch
	// IsLeaving means that the process gets no more shards. HasEnded means that its lease is over.
	IsLeaving, HasEnded bool
}

// An Applicant describes a process that asks for a lease.
type Applicant struct {
	System string
	// Attempt increases with each of the system's requests for a lease, so that a delayed request
	// cannot end a newer lease.
	Attempt uint64
	// IsReturning is true if the system has had a lease before.
	IsReturning bool
	// Address is the address of remoting, and Member is the ID in the raft group.
	Address  string
	Member   uint64
	Kinds    []string
	Duration time.Duration
	// MinToken is a lower bound for the tokens that the process issues.
	MinToken uint64
}

// join gives a process a new lease. The process has stopped using its previous lease, if it had
// one.
func (s *State) join(a Applicant) {
	isSame := func(p Process) bool { return p.Applicant.System == a.System }
	former := slices.IndexFunc(s.Processes, isSame)
	if former >= 0 && s.Processes[former].Applicant.Attempt >= a.Attempt {
		return
	}
	s.Epoch = max(s.Epoch, EpochOf(a.MinToken)+1)
	joined := Process{Applicant: a, Name: a.System, Lease: s.Epoch}
	if former >= 0 {
		joined.Name = s.Processes[former].Name
	} else if a.IsReturning { // Proto.Cluster has blocked the former name forever
		joined.Name += "-" + s.Epoch.String()
	}
	s.remove(func(p Process) bool { return isSame(p) || p.HasEnded && p.IsMember(a.Member) })
	// Suspect earlier processes with the same member ID. The leader would not, because it cannot
	// distinguish a restarted member from its predecessor.
	for i := range s.Processes {
		if p := &s.Processes[i]; p.IsMember(a.Member) && p.Suspicion == 0 {
			p.Suspicion = s.Epoch
		}
	}
	s.Processes = append(s.Processes, joined)
}

func (s *State) remove(isRemoved func(Process) bool) {
	s.Processes = slices.DeleteFunc(s.Processes, isRemoved)
}

// Process returns the process with a lease, which may have ended, or nil.
func (s *State) Process(lease Epoch) *Process {
	for i := range s.Processes {
		if s.Processes[i].Lease == lease {
			return &s.Processes[i]
		}
	}
	return nil
}

// CopyAfter returns a copy of the state, without Topics, that later commands do not change. To save
// memory, it shares the shards of each unchanged kind with an earlier copy.
func (s *State) CopyAfter(earlier *State) *State {
	c := &State{
		Epoch: s.Epoch, Processes: slices.Clone(s.Processes), Shards: map[string][]Shard{},
		Catalog: s.Catalog,
	}
	for kind, shards := range s.Shards {
		if c.Shards[kind] = earlier.Shards[kind]; !slices.Equal(shards, earlier.Shards[kind]) {
			c.Shards[kind] = slices.Clone(shards)
		}
	}
	return c
}

// MinEpoch returns the epoch of the highest Options.MinToken among the processes. New tokens must
// have a higher epoch.
func (s *State) MinEpoch() (least Epoch) {
	for _, p := range s.Processes {
		least = max(least, EpochOf(p.Applicant.MinToken))
	}
	return least
}

// IsReplaced reports whether another process has joined later with the address of p.
func (s *State) IsReplaced(p Process) bool {
	return slices.ContainsFunc(s.Processes, func(other Process) bool {
		return other.Lease > p.Lease && other.Applicant.Address == p.Applicant.Address
	})
}

// CopiesView returns the catalog of durable grains, together with the set of running processes.
func (s *State) CopiesView() copies.View {
	v := copies.View{Running: map[string]bool{}}
	if s.Catalog != nil {
		v.Catalog = *s.Catalog
	}
	for _, p := range s.Processes {
		v.Running[p.Applicant.System] = !p.HasEnded && p.Suspicion == 0
	}
	return v
}

// IsMember reports whether the process's member of the group has the given ID.
func (p Process) IsMember(id uint64) bool { return p.Applicant.Member == id }

// HasKind reports whether the process runs the ordinary grains of a kind.
func (p Process) HasKind(kind string) bool { return slices.Contains(p.Applicant.Kinds, kind) }

// HasLeft reports whether the process has released its lease.
func (p Process) HasLeft() bool { return p.IsLeaving && p.HasEnded }
