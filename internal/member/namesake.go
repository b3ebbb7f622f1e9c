package member

import (
	"cmp"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/resources"
)

// options contains the parts of a member's configuration that help to identify its group.
type options struct {
	// contacts are the addresses in Join and Founders, and founders the members in Founders.
	// Neither includes this member.
	contacts []string
	founders []raft.Member
	// startsEmpty is true if the member may start without its data while no contact answers. If
	// only Join is set, that requires a repaired store.
	startsEmpty bool
	// patience is how long the member waits for its contacts to answer, before it follows a group that
	// has contacted it, but that the options do not confirm.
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
		startsEmpty: len(cfg.Founders) > 0 || resources.IsRepaired(cfg.Dir),
		patience:    patienceTimeouts * cmp.Or(cfg.Actor.Limits.ElectionTimeout, electionTimeout),
	}
}

// A standing is a member's verdict on a group that has contacted it: whether that is its own group.
type standing int

const (
	undecided standing = iota
	// accepted means that it is the member's group.
	accepted
	// foreign means that it is a different group with the same name.
	foreign
	// ambiguous means that it may be either, and an operator has to decide.
	ambiguous
)

// evidence contains the facts that decide whether a stranger, the sender of an unexpected message,
// belongs to the member's group. It is used while no group answers at the addresses in Join and
// Founders.
type evidence struct {
	own *raft.Status
	// stranger is the stranger's status, or nil if it has not answered.
	stranger *raft.Status
	// waiting lists the IDs of the contacts that were seen waiting for a group.
	waiting map[raft.ID]bool
	// hasSameFounding is true if the stranger's group was bootstrapped with the member's Founders.
	hasSameFounding bool
	// hasAnswered is true if a group has answered earlier at an address in Join or Founders.
	hasAnswered bool
	// waited is the time since the stranger's first message.
	waited time.Duration
}

// classify decides whether a stranger, the sender of an unexpected message, belongs to the member's
// group. The member's contacts (Join and Founders) may be down, and then the stranger must not take
// the place of their group. But they may also have left the group for good, and then only a
// stranger can bring back a member that has lost its data. The first of these rules applies:
//
//   - The stranger's group is foreign if it does not list the member. It is also foreign if it
//     lists a founder's ID at a different address, unless it was founded with the member's
//     Founders.
//   - It is accepted if it lists all other founders or, if there are none, all contacts.
//   - It is foreign if a different group has answered at a contact since the start. It is also
//     foreign if it lists an earlier incarnation of the member, and the member has only Join and no
//     repaired store.
//   - It is ambiguous if it lacks a founder that does not seem to have left it.
//   - Otherwise it is accepted when no contact has answered for options.patience.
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

// matchesFounding reports whether addresses, which maps IDs to addresses, lists each of the other
// founders at the address in this member's Founders.
func (o options) matchesFounding(addresses map[uint64]string) bool {
	return !slices.ContainsFunc(o.founders, func(founder raft.Member) bool {
		return addresses[uint64(founder.ID)] != founder.Address
	})
}

// names reports whether the group in s lists all other founders or, if there are none, all
// contacts. A partial match proves nothing: several hosts of a different group with the same name
// may have moved to this member's group.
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
