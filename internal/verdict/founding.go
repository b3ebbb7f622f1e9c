package verdict

import (
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
)

// Foundings finds out whether the members of one process that wait for founders belong to new
// groups. A founder whose directory was emptied looks the same, until another member of its group
// reaches it. So a group counts as new only if the process is in contact with another of its
// founders: that one would have reported an existing group. The zero value has no members.
type Foundings struct {
	unconfirmed []*raft.Status
}

// Add adds a member, and reports whether it is empty, waits for founders, knows of no existing
// group, and is unready for no other reason.
func (f *Foundings) Add(s *raft.Status) bool {
	isExpected := func(p *raft.Problem) bool { return p.Kind == raft.Problem_NO_LEADER }
	others := &raft.Status{Problems: slices.DeleteFunc(slices.Clone(s.Problems), isExpected)}
	f.unconfirmed = append(f.unconfirmed, s)
	return raftstatus.Has(s, raft.Problem_FOUNDING) && s.GroupId == 0 && s.LastIndex <= 1 &&
		isReady(others)
}

// Confirm uses the contacts of a ready member of another group in the process. It reports whether
// all groups now count as new.
func (f *Foundings) Confirm(ready *raft.Status) bool {
	for _, peer := range ready.Members {
		if peer.Id == ready.Id || peer.Contact != raft.MemberInfo_REACHABLE || peer.Address == "" {
			continue
		}
		f.unconfirmed = slices.DeleteFunc(f.unconfirmed, func(s *raft.Status) bool {
			return slices.ContainsFunc(s.Members, func(founder *raft.MemberInfo) bool {
				return founder.Id != s.Id && founder.Address == peer.Address
			})
		})
	}
	return len(f.unconfirmed) == 0
}
