package member

import (
	"cmp"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/host"
)

// options are what the configuration of a member shows about its group.
type options struct {
	// contacts are the addresses in Join and Founders, and founders the members in Founders.
	// Neither includes this member.
	contacts []string
	founders []raft.Member
	// startsEmpty is true if the member may start without its data while no contact answers. If
	// only Join is set, that requires a repaired store.
	startsEmpty bool
	// patience is how long the member waits for its contacts to answer, before it follows a
	// stranger that the options do not confirm.
	patience time.Duration
}

// patienceTimeouts is options.patience in election timeouts. electionTimeout is the default
// election timeout.
const patienceTimeouts, electionTimeout = 20, 500 * time.Millisecond

func optionsOf(cfg Config) options {
	isOwn := func(address string) bool { return address == cfg.Address }
	return options{
		contacts: slices.DeleteFunc(cfg.contacts(), isOwn),
		founders: slices.DeleteFunc(slices.Clone(cfg.Founders), func(f raft.Member) bool {
			return isOwn(f.Address)
		}),
		startsEmpty: len(cfg.Founders) > 0 || host.IsRepaired(cfg.Dir),
		patience:    patienceTimeouts * cmp.Or(cfg.Limits.ElectionTimeout, electionTimeout),
	}
}

// A standing is what a member knows about the group of a stranger.
type standing int

const (
	undecided standing = iota
	// accepted: it is the member's group.
	accepted
	// foreign: it is a namesake.
	foreign
	// ambiguous: it may be either, and an operator has to decide.
	ambiguous
)

// evidence contains the facts that decide a stranger's standing while no group answers at the
// contacts.
type evidence struct {
	own *raft.Status
	// stranger is the stranger's status, or nil if it has not answered.
	stranger *raft.Status
	// waiting lists the IDs of the contacts that were seen waiting for a group.
	waiting map[raft.ID]bool
	// hasSameFounding: the stranger's group was founded with the member's Founders.
	hasSameFounding bool
	// hasAnswered: a group has answered at a contact earlier.
	hasAnswered bool
	// waited is the time since the stranger's first message.
	waited time.Duration
}

// classify returns the standing of a stranger. The contacts may be down, and then the stranger must
// not take the place of their group. But they may also have left the group for good, and then only
// a stranger can bring back a member that has lost its data. The first of these rules applies:
//
//   - The stranger's group is foreign if it does not list the member. It is also foreign if it
//     lists a founder's ID at a different address, unless it was founded with the member's
//     Founders.
//   - It is accepted if it lists all other founders or, if there are none, all contacts.
//   - It is foreign if a different group has answered at a contact since the start. It is also
//     foreign if it lists an earlier incarnation of the member, and the member has only Join and no
//     repaired store.
//   - It is ambiguous if it lacks a founder that does not seem to have left it.
//   - Otherwise it is accepted when no contact has answered for the member's patience.
func (o options) classify(e evidence) standing {
	listed := raftstatus.Member(e.stranger, e.own.Id)
	switch {
	case e.stranger == nil && e.waited < o.patience:
		return undecided
	case e.stranger == nil:
		return ambiguous
	case listed == nil, o.contradicts(e.stranger) && !e.hasSameFounding:
		return foreign
	case o.names(e.stranger):
		return accepted
	case e.hasAnswered, !o.startsEmpty && !raftstatus.IsIncarnation(listed, e.own):
		return foreign
	case o.mayBeNewGroup(e):
		return ambiguous
	case e.waited < o.patience:
		return undecided
	}
	return accepted
}

// contradicts reports whether the group in s lists a founder's ID at a different address.
func (o options) contradicts(s *raft.Status) bool { return len(o.foundersElsewhere(s)) > 0 }

// foundersElsewhere returns the addresses at which s lists founders, where they differ from
// Founders.
func (o options) foundersElsewhere(s *raft.Status) (addresses []string) {
	for _, founder := range o.founders {
		address := raftstatus.Member(s, uint64(founder.ID)).GetAddress()
		if address != "" && address != founder.Address {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// matchesFounding reports whether all other founders have these addresses, by ID.
func (o options) matchesFounding(addresses map[uint64]string) bool {
	return !slices.ContainsFunc(o.founders, func(founder raft.Member) bool {
		return addresses[uint64(founder.ID)] != founder.Address
	})
}

// names reports whether the group in s lists all other founders or, if there are none, all
// contacts. A partial match proves nothing: several hosts of a namesake may have moved to this
// member's group.
func (o options) names(s *raft.Status) bool {
	if len(o.founders) > 0 {
		return len(o.foundersOutside(s)) == 0
	}
	return !slices.ContainsFunc(o.contacts, func(address string) bool {
		isThere := func(m *raft.MemberInfo) bool { return m.Address == address }
		return !slices.ContainsFunc(s.Members, isThere)
	})
}

// foundersOutside returns the other founders that the group in s does not list at their addresses.
func (o options) foundersOutside(s *raft.Status) []raft.Member {
	return slices.DeleteFunc(slices.Clone(o.founders), func(founder raft.Member) bool {
		return raftstatus.Member(s, uint64(founder.ID)).GetAddress() == founder.Address
	})
}

// mayBeNewGroup reports whether the stranger's group lacks a founder that does not seem to have
// left it. A founder does not seem to have left if it is waiting for a group, or if its ID is
// higher than the ID of a member that is not a founder: a group assigns IDs in ascending order.
func (o options) mayBeNewGroup(e evidence) bool {
	isFounder := func(id uint64) bool {
		hasID := func(founder raft.Member) bool { return uint64(founder.ID) == id }
		return id == e.own.Id || slices.ContainsFunc(o.founders, hasID)
	}
	return slices.ContainsFunc(o.foundersOutside(e.stranger), func(founder raft.Member) bool {
		isOlder := func(m *raft.MemberInfo) bool {
			return m.Id < uint64(founder.ID) && !isFounder(m.Id)
		}
		return e.waiting[founder.ID] || slices.ContainsFunc(e.stranger.Members, isOlder)
	})
}

// isWaiting reports whether a contact, whose status may be nil, runs and waits for a group.
func isWaiting(s *raft.Status) bool {
	return s != nil && s.GroupId == 0 && !raftstatus.Has(s, raft.Problem_REMOVED)
}

// best returns the group to follow among those that answer at the contacts. groups must not be
// empty. Several groups answer while the members of a replaced group still run. present is the id
// of the previous result, or zero.
func (o options) best(groups []*raft.Status, present uint64) *raft.Status {
	flaws := func(s *raft.Status) []bool {
		return []bool{
			raftstatus.Has(s, raft.Problem_SUPERSEDED), o.contradicts(s), s.Leader == 0,
			s.GroupId != present,
		}
	}
	return slices.MinFunc(groups, func(a, b *raft.Status) int {
		return slices.CompareFunc(flaws(a), flaws(b), falseFirst)
	})
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
