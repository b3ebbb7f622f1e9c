package copies

import (
	"cmp"
	"slices"
)

const (
	// wanted is the number of copies of a partition.
	wanted = 3
	// movesMax limits the number of partitions that move at once, because their snapshots delay
	// calls.
	movesMax = 2
)

// A planner chooses the next moves. It keeps no state between plans: the catalog contains all that
// it needs.
type planner struct {
	View
	// isLost reports whether an address has been silent for longer than ReplaceAfter.
	isLost func(address string) bool
	// load counts the partitions of each holder.
	load map[string]int
}

// plan returns the next changes of the holders and the sites, or nil.
func plan(v View, isLost func(address string) bool) *Plan {
	p := planner{v, isLost, map[string]int{}}
	next := &Plan{Revision: v.Revision, Holders: map[int][]string{}}
	moves := 0
	for k, partition := range v.Partitions {
		if partition.Holders == nil && partition.Voters != nil {
			next.Holders[k] = partition.Voters
		}
		for _, address := range partition.Holders {
			p.load[address]++
		}
		if p.isUnderWay(partition) {
			moves++
		}
	}
	if len(next.Holders) > 0 { // adopt the voters first: the loads are not known yet
		return next
	}
	for _, step := range []func(Partition) []string{p.repair, p.improve} {
		for k, partition := range v.Partitions {
			if moves >= movesMax || !v.IsLed(partition) || next.Holders[k] != nil {
				continue
			}
			if holders := step(partition); holders != nil {
				p.move(partition.Holders, holders)
				next.Holders[k] = holders
				moves++
			}
		}
	}
	next.Forgotten = p.forgotten()
	if len(next.Holders)+len(next.Forgotten) == 0 {
		return nil
	}
	return next
}

// isUnderWay reports whether a partition is moving, and can finish its move. Only these partitions
// count towards movesMax.
func (p planner) isUnderWay(partition Partition) bool {
	cannotJoin := func(holder string) bool {
		return !p.isRunning(holder) || p.isGone(partition, holder)
	}
	cannotLeave := func(voter string) bool { // a voter leaves only if three others remain
		return len(partition.Holders) < wanted && !slices.Contains(partition.Holders, voter)
	}
	return partition.IsMoving() && p.IsLed(partition) &&
		!slices.ContainsFunc(partition.Holders, cannotJoin) &&
		!slices.ContainsFunc(partition.Voters, cannotLeave)
}

// isGone reports whether a holder should be replaced. A holder that has no copy yet is replaced
// without waiting for ReplaceAfter.
func (p planner) isGone(partition Partition, holder string) bool {
	return p.site(holder).IsLeaving || p.isLost(holder) ||
		!p.takesCopies(p.site(holder)) && !slices.Contains(partition.Voters, holder)
}

// repair returns new holders that are one step closer to three available sites, or nil.
func (p planner) repair(partition Partition) []string {
	holders := partition.Holders
	for _, holder := range holders {
		if !p.isGone(partition, holder) {
			continue
		}
		others := without(holders, holder)
		if len(others) >= wanted {
			return others
		}
		if best := p.best(others); best != "" {
			return with(others, best)
		}
		if !slices.Contains(partition.Voters, holder) { // no site can take the copy, so cancel the move
			return partition.Voters
		}
		if len(others) == 1 && p.mayLeaveAlone(partition, holder) {
			return others
		}
	}
	if len(holders) > wanted {
		return without(holders, slices.MaxFunc(holders, func(a, b string) int {
			return p.cost(a, without(holders, a)).compare(p.cost(b, without(holders, b)))
		}))
	}
	if best := p.best(holders); len(holders) < wanted && best != "" {
		return with(holders, best)
	}
	return nil
}

// mayLeaveAlone reports whether a stopping process may give up its vote although only one other
// voter remains. Two voters survive no failure anyway, and the partition would otherwise lose its
// quorum when this process stops.
func (v View) mayLeaveAlone(partition Partition, voter string) bool {
	others := without(partition.Voters, voter)
	return len(partition.Voters) == 2 && len(others) == 1 && v.stays(others[0]) &&
		v.isRunning(voter) && v.site(voter).IsLeaving
}

// improve returns new holders that span more zones or balance the load better, or nil. It moves the
// one copy whose move gains the most.
func (p planner) improve(partition Partition) (improved []string) {
	holders := partition.Holders
	isAway := func(holder string) bool { return !p.isRunning(holder) }
	if partition.IsMoving() || slices.ContainsFunc(holders, isAway) {
		return nil
	}
	var highest cost
	for _, holder := range holders {
		others := without(holders, holder)
		best := p.best(others)
		if best == "" || best == holder {
			continue
		}
		now, then := p.cost(holder, others), p.cost(best, others)
		gain := cost{now.neighbours - then.neighbours, now.load - 1 - then.load}
		if gain.compare(highest) > 0 {
			improved, highest = with(others, best), gain
		}
	}
	return improved
}

// A cost rates a site as a holder. It compares first the number of the partition's other copies in
// the site's zone, and then the number of the site's partitions.
type cost struct{ neighbours, load int }

func (c cost) compare(other cost) int {
	return cmp.Or(cmp.Compare(c.neighbours, other.neighbours), cmp.Compare(c.load, other.load))
}

func (p planner) cost(address string, others []string) cost {
	c := cost{load: p.load[address]}
	for _, other := range others {
		if p.site(other).Zone == p.site(address).Zone {
			c.neighbours++
		}
	}
	return c
}

// best returns the cheapest site to add to the holders in others, or "".
func (p planner) best(others []string) (best string) {
	for _, s := range p.Sites {
		if p.takesCopies(s) && !slices.Contains(others, s.Address) &&
			(best == "" || p.cost(s.Address, others).compare(p.cost(best, others)) < 0) {
			best = s.Address
		}
	}
	return best
}

func (p planner) move(from, to []string) {
	for _, address := range from {
		p.load[address]--
	}
	for _, address := range to {
		p.load[address]++
	}
}

// forgotten returns the sites that are gone, and have no copies. While the catalog lacks the
// partitions, a site that has seen data stays: it keeps the founders from bootstrapping them again.
func (p planner) forgotten() (addresses []string) {
	for _, s := range p.Sites {
		if s.HasSeenData && len(p.Partitions) == 0 {
			continue
		}
		isVoter := func(partition Partition) bool {
			return slices.Contains(partition.Voters, s.Address)
		}
		if !p.Running[s.System] && (s.IsLeaving || p.isLost(s.Address)) && p.load[s.Address] == 0 &&
			!slices.ContainsFunc(p.Partitions, isVoter) {
			addresses = append(addresses, s.Address)
		}
	}
	return addresses
}

// planFounding returns the plan that bootstraps the partitions, or nil if they must not be
// bootstrapped now.
func planFounding(v View, founders []string, count int) *Plan {
	isMissing := func(founder string) bool {
		return !v.isRunning(founder) || v.site(founder).Partitions != count
	}
	if len(v.Partitions) > 0 || len(founders) == 0 || slices.ContainsFunc(founders, isMissing) ||
		v.hasSeenData() {
		return nil
	}
	return &Plan{Revision: v.Revision, Founded: count, Founders: founders}
}

func with(addresses []string, address string) []string {
	return slices.Sorted(slices.Values(append(slices.Clone(addresses), address)))
}

func without(addresses []string, address string) []string {
	return slices.DeleteFunc(slices.Clone(addresses), func(a string) bool { return a == address })
}
