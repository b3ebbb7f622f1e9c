package member

import (
	"context"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/persist"
)

// contacts returns the addresses at which other members may run.
func (cfg Config) contacts() []string {
	addresses := resources.SplitList(cfg.Join)
	for _, founder := range cfg.Founders {
		if founder.Address != cfg.Address && !slices.Contains(addresses, founder.Address) {
			addresses = append(addresses, founder.Address)
		}
	}
	return addresses
}

// trace returns what this process needs to ask other processes about the group of the stored member
// own: mainly their addresses. It leaves out the process's own address.
func (cfg Config) trace(own persist.MemberInfo) group.Trace {
	t := group.TraceOf(own, cfg.contacts()...)
	t.Addresses = slices.DeleteFunc(t.Addresses, func(address string) bool {
		return address == "" || address == cfg.Address || cfg.Address == ""
	})
	return t
}

func hasMemberAt(s *raft.Status, address string) bool {
	isThere := func(m *raft.MemberInfo) bool { return m.Address == address }
	return slices.ContainsFunc(s.GetMembers(), isThere)
}

// groupsAtContacts returns the statuses of the contacts whose group is founded and not deleted.
func (m *Member) groupsAtContacts() []*raft.Status {
	return m.foundedGroups(m.statusesAt(m.choice.options.contacts))
}

// foundedGroups returns the statuses whose group is founded and not deleted.
func (m *Member) foundedGroups(statuses []*raft.Status) []*raft.Status {
	return slices.DeleteFunc(slices.Clone(statuses), func(s *raft.Status) bool {
		return s.GetGroupId() == 0 || isDeleted(m.tombstones, s.GroupId, 0)
	})
}

// statusesAt returns the status of the member at each address, or nil for one that does not answer.
func (m *Member) statusesAt(addresses []string) []*raft.Status {
	return m.statusesOf(group.MembersAt(m.Name(), addresses...))
}

// statusesOf is statusesAt for PIDs.
func (m *Member) statusesOf(members []*actor.PID) (found []*raft.Status) {
	ctx, cancel := context.WithTimeout(m.Running(), group.StatusTimeout)
	defer cancel()
	c := client.New(m.system)
	defer c.Close()
	survey := group.Survey{Ask: c.BriefStatus}
	for _, reply := range survey.Each(ctx, members) {
		found = append(found, reply.Status)
	}
	return found
}

// hasSameFounding reports whether the group in s was founded with this member's Founders, although
// it now lists founders at different addresses. It asks those founders for the original addresses,
// and one match is enough. s may be nil.
func (m *Member) hasSameFounding(s *raft.Status) bool {
	o := m.choice.options
	return slices.ContainsFunc(o.foundersElsewhere(s), func(address string) bool {
		ctx, cancel := context.WithTimeout(m.Running(), group.StatusTimeout)
		defer cancel()
		return o.matchesFounding(group.FoundersAt(ctx, m.system, address, m.Name(), s.GroupId))
	})
}

// hidesGroup reports whether Founders and Join are both set, and name no current member of the
// group. If those founders were started with empty directories, they would neither find the group
// nor hear from it.
func (cfg Config) hidesGroup(own *raft.Status) bool {
	isMember := func(founder raft.Member) bool {
		return raftstatus.Member(own, uint64(founder.ID)) != nil
	}
	if len(cfg.Founders) == 0 || cfg.Join == "" || slices.ContainsFunc(cfg.Founders, isMember) {
		return false
	}
	contacts := cfg.contacts()
	return !slices.ContainsFunc(own.Members, func(m *raft.MemberInfo) bool {
		return slices.Contains(contacts, m.Address)
	})
}
