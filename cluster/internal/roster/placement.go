package roster

import (
	"cmp"
	"maps"
	"slices"
)

// ShardCount is the number of shards of a kind. It balances the grains to within 10 % across up to
// 100 processes. All processes of a cluster must agree on it, and on ShardOf.
const ShardCount = 1024

// A Shard is the unit of placement: all grains of one kind whose identities have the same ShardOf.
type Shard struct {
	// Owner is the lease that owns the shard, or zero. Since is the epoch of the assignment.
	Owner Epoch `json:",omitzero"`
	Since Epoch `json:",omitzero"`
	// IsMoving asks the owner to stop the grains, and to release the shard.
	IsMoving bool `json:",omitzero"`
}

// A ShardID identifies a shard by its kind and its number.
type ShardID struct {
	Kind  string
	Index int
}

// An Ownership identifies one assignment of a shard to a lease.
type Ownership struct {
	Shard ShardID
	Since Epoch
}

// ShardOf returns the shard of an identity. The hash is FNV-1a, with a final mixing step that
// spreads identities that differ only in their last bytes.
func ShardOf(identity string) int {
	hash := uint64(14695981039346656037)
	for i := range len(identity) {
		hash = (hash ^ uint64(identity[i])) * 1099511628211
	}
	hash = (hash ^ hash>>32) * 0x9e3779b97f4a7c15
	return int(hash >> 32 % ShardCount)
}

// release frees the shards that a lease has released, and assigns them again. It places only the
// kinds of these shards, because nothing has changed for the other kinds.
func (s *State) release(lease Epoch, released []Ownership) {
	changed := map[string][]Shard{}
	for _, o := range released {
		shards, i := s.Shards[o.Shard.Kind], o.Shard.Index
		if i >= 0 && i < len(shards) && shards[i].Owner == lease && shards[i].Since == o.Since {
			shards[i], changed[o.Shard.Kind] = Shard{}, shards
		}
	}
	for kind, shards := range changed {
		s.placeKind(kind, shards)
	}
}

// place assigns each shard an owner if possible, and starts the moves that balance the shards
// across the processes.
func (s *State) place() {
	kinds := map[string][]Shard{}
	for _, p := range s.Processes {
		for _, kind := range p.Applicant.Kinds {
			if kinds[kind] = s.Shards[kind]; kinds[kind] == nil {
				kinds[kind] = make([]Shard, ShardCount)
			}
		}
	}
	s.Shards = kinds
	for kind, shards := range kinds { // kinds are independent, so their order does not matter
		s.placeKind(kind, shards)
	}
}

func (s *State) placeKind(kind string, shards []Shard) {
	// load counts, for each process that may own shards, its shards that are not moving.
	load, isAnySuspected := map[Epoch]int{}, false
	for _, p := range s.Processes {
		if p.HasKind(kind) && !p.IsLeaving && !p.HasEnded {
			load[p.Lease] = 0
			isAnySuspected = isAnySuspected || p.Suspicion != 0
		}
	}
	for i := range shards {
		switch owner := s.Process(shards[i].Owner); {
		case owner == nil || owner.HasEnded:
			shards[i] = Shard{}
		case owner.IsLeaving:
			shards[i].IsMoving = true
		case !shards[i].IsMoving:
			load[owner.Lease]++
		}
	}
	s.assign(shards, load)
	if !isAnySuspected { // a suspected process may soon lose its shards anyway
		moveExcess(shards, load)
	}
}

// assign gives each shard without an owner to the process with the fewest shards. Suspected
// processes get none.
func (s *State) assign(shards []Shard, load map[Epoch]int) {
	takers := slices.DeleteFunc(slices.Sorted(maps.Keys(load)), func(lease Epoch) bool {
		return s.Process(lease).Suspicion != 0
	})
	for i := range shards {
		if shards[i].Owner == 0 && len(takers) > 0 {
			owner := slices.MinFunc(takers, func(a, b Epoch) int { return load[a] - load[b] })
			shards[i] = Shard{Owner: owner, Since: s.Epoch}
			load[owner]++
		}
	}
}

// moveExcess marks shards as moving until no process keeps more than its fair share.
func moveExcess(shards []Shard, load map[Epoch]int) {
	owners := slices.SortedFunc(maps.Keys(load), func(a, b Epoch) int {
		return cmp.Or(load[b]-load[a], cmp.Compare(a, b))
	})
	excess := map[Epoch]int{}
	for rank, owner := range owners {
		excess[owner] = load[owner] - ShardCount/len(owners)
		if rank < ShardCount%len(owners) { // the fullest processes keep the remainder
			excess[owner]--
		}
	}
	for i := range shards {
		if owner := shards[i].Owner; excess[owner] > 0 && !shards[i].IsMoving {
			shards[i].IsMoving = true
			excess[owner]--
		}
	}
}
