package copies

import (
	"cmp"
	"slices"

	"example.com/raftactor/cluster/internal/durable"
)

// A Catalog is a part of the cluster's replicated state. It never changes: Apply returns another.
// A nil Catalog is empty.
type Catalog struct {
	// Revision counts the changes.
	Revision uint64
	// Sites are in the order of their addresses.
	Sites []Site
	// Partitions is empty until they are founded, or a leader has reported.
	Partitions []Partition
}

// A Site is a process that can hold copies.
type Site struct {
	// Address is that of its raft members, and System the ID of its actor system.
	Address, System string
	Zone            string
	// Kinds, in order, and Partitions are from its options.
	Kinds      []string
	Partitions int
	// HasSeenData: its directory has known partitions that were founded.
	HasSeenData bool
	// IsLeaving: it stops, or a new process replaces it. Its copies are to move, and it gets no
	// others.
	IsLeaving bool
}

// A Partition has the addresses of sites, in order.
type Partition struct {
	// Holders should have a copy. Without any, the plan adopts the voters.
	Holders []string
	// IsNew: the holders found the partition. No leader has reported yet.
	IsNew bool
	Report
	// Rival is the report of another founding, which has come while the first one had a leader.
	// Founders without their directories cannot know that the other processes have data.
	Rival Report
}

// A Report is the last one of a partition's leader.
type Report struct {
	// System is the leader's actor system. It is empty, as the route is, after the leader has
	// ended.
	System  string
	GroupID uint64
	Voters  []string
	Host    durable.Report
}

// A Change has one of its pointers.
type Change struct {
	Site   *Site         `json:",omitzero"`
	Report *ReportChange `json:",omitzero"`
	Plan   *Plan         `json:",omitzero"`
}

// A ReportChange is about one of so many partitions.
type ReportChange struct {
	Partition, Partitions int
	Report
	// HasEnded withdraws the report with this system and epoch. IsRival sets Partition.Rival.
	HasEnded, IsRival bool
}

// A Plan has an effect only on the revision for which it was made.
type Plan struct {
	Revision uint64
	// Founded is the number of partitions that the Founders are to found, or zero.
	Founded  int
	Founders []string
	// Holders are the new ones of some partitions.
	Holders map[int][]string
	// Forgotten are the addresses of sites that are gone, and have no copies.
	Forgotten []string
}

// Apply returns the catalog after a change.
func (c *Catalog) Apply(change Change) *Catalog {
	next := &Catalog{}
	if c != nil {
		*next = Catalog{c.Revision, slices.Clone(c.Sites), slices.Clone(c.Partitions)}
	}
	switch {
	case change.Site != nil:
		next.setSite(*change.Site)
	case change.Report != nil:
		next.setReport(*change.Report)
	case change.Plan != nil && change.Plan.Revision == next.Revision:
		next.follow(*change.Plan)
	default:
		return c
	}
	next.Revision++
	return next
}

func (c *Catalog) setSite(s Site) {
	k, exists := slices.BinarySearchFunc(c.Sites, s.Address, func(s Site, address string) int {
		return cmp.Compare(s.Address, address)
	})
	if exists {
		c.Sites[k] = s
	} else {
		c.Sites = slices.Insert(c.Sites, k, s)
	}
}

// setReport lets the last report win. A leader that sees a late one of its predecessor reports
// again.
func (c *Catalog) setReport(r ReportChange) {
	if len(c.Partitions) == 0 {
		c.Partitions = make([]Partition, r.Partitions)
	}
	if len(c.Partitions) != r.Partitions {
		return
	}
	p := &c.Partitions[r.Partition]
	known := &p.Report
	if r.IsRival {
		known = &p.Rival
	}
	switch {
	case !r.HasEnded:
		*known, p.IsNew = r.Report, false
	case known.System == r.System && known.Host.Route == r.Host.Route:
		known.System, known.Host.Route = "", durable.Route{}
	}
	if p.Rival.GroupID == p.GroupID {
		p.Rival = Report{}
	}
}

func (c *Catalog) follow(plan Plan) {
	for range plan.Founded {
		partition := Partition{Holders: slices.Clone(plan.Founders), IsNew: true}
		c.Partitions = append(c.Partitions, partition)
	}
	for k, holders := range plan.Holders {
		c.Partitions[k].Holders = holders
	}
	c.Sites = slices.DeleteFunc(c.Sites, func(s Site) bool {
		return slices.Contains(plan.Forgotten, s.Address)
	})
}

// Kinds returns the durable kinds of all sites, in order.
func (c *Catalog) Kinds() (kinds []string) {
	for _, s := range c.Sites {
		kinds = append(kinds, s.Kinds...)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// A View is the cluster as a process has last seen it.
type View struct {
	Catalog
	// Running has the actor systems that hold a lease, and are not suspected.
	Running map[string]bool
	// Replaced is closed when there is a newer view.
	Replaced <-chan struct{}
}

// site returns the zero value for an unknown address.
func (v View) site(address string) Site {
	for _, s := range v.Sites {
		if s.Address == address {
			return s
		}
	}
	return Site{}
}

func (v View) isRunning(address string) bool { return v.Running[v.site(address).System] }

// takesCopies reports whether a site can become a holder now.
func (v View) takesCopies(s Site) bool {
	return v.Running[s.System] && !s.IsLeaving && s.Partitions == len(v.Partitions)
}

// countTakers returns the number of sites that can become holders now, besides one.
func (v View) countTakers(besides string) (count int) {
	for _, s := range v.Sites {
		if v.takesCopies(s) && s.Address != besides {
			count++
		}
	}
	return count
}

// stays reports whether the site at an address runs, and is not leaving.
func (v View) stays(address string) bool { return v.takesCopies(v.site(address)) }

// hasSeenData reports whether the partitions were founded, although the catalog may lack them.
func (v View) hasSeenData() bool {
	return slices.ContainsFunc(v.Sites, func(s Site) bool { return s.HasSeenData })
}

// IsFounded reports whether the partitions exist.
func (v View) IsFounded() bool { return len(v.Partitions) > 0 || v.hasSeenData() }

// IsWithdrawn reports whether a rollback has taken the majority of each partition. A voter that is
// only away keeps its site.
func (v View) IsWithdrawn() bool {
	return len(v.Partitions) > 0 && !slices.ContainsFunc(v.Partitions, func(p Partition) bool {
		if v.IsLed(p) || len(p.Voters) == 0 {
			return true
		}
		remaining := slices.DeleteFunc(slices.Clone(p.Voters), func(voter string) bool {
			return v.site(voter).System == ""
		})
		return 2*len(remaining) > len(p.Voters)
	})
}

// Kinds returns the durable kinds, in order. Before the founding and after a withdrawal, only the
// sites that run count.
func (v View) Kinds() []string {
	if v.IsFounded() && !v.IsWithdrawn() {
		return v.Catalog.Kinds()
	}
	return v.running().Kinds()
}

// running returns a catalog with the sites that run.
func (v View) running() *Catalog {
	return &Catalog{Sites: slices.DeleteFunc(slices.Clone(v.Sites), func(s Site) bool {
		return !v.Running[s.System]
	})}
}

// PlanWithdrawal returns the plan that removes the site at an address, or nil if there is none.
func (v View) PlanWithdrawal(address string) *Plan {
	if v.site(address).System == "" {
		return nil
	}
	return &Plan{Revision: v.Revision, Forgotten: []string{address}}
}

// IsLed reports whether the last leader of a partition still runs, and has no rival.
func (v View) IsLed(p Partition) bool { return v.Running[p.System] && !v.Running[p.Rival.System] }

// Routes returns the route to each partition. One with a rival has none, because its grains would
// have two states.
func (v View) Routes() []durable.Route {
	routes := make([]durable.Route, len(v.Partitions))
	for k, p := range v.Partitions {
		if !v.Running[p.Rival.System] {
			routes[k] = p.Host.Route
		}
	}
	return routes
}

// IsServing reports whether each partition has a leader. A cluster without durable kinds counts as
// serving, unless the caller expects some.
func (v View) IsServing(expectsKinds bool) bool {
	if !expectsKinds && len(v.Kinds()) == 0 {
		return len(v.Sites) == 0 || len(v.Running) > 0 // otherwise the first lease is still to come
	}
	if len(v.Partitions) == 0 {
		return false
	}
	return !slices.ContainsFunc(v.Partitions, func(p Partition) bool { return !v.IsLed(p) })
}

// IsMoving reports whether the voters of a partition are to change.
func (p Partition) IsMoving() bool { return p.Holders != nil && !slices.Equal(p.Holders, p.Voters) }

// CountCopies returns the number of each partition's voters that run.
func (v View) CountCopies() []int {
	counts := make([]int, len(v.Partitions))
	for k, p := range v.Partitions {
		for _, voter := range p.Voters {
			if v.isRunning(voter) {
				counts[k]++
			}
		}
	}
	return counts
}
