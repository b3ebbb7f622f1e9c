package raftstatus

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"example.com/raftactor/raftpb"
)

// A Ranking lists the members of a group with their faults, the healthiest first. Among equals, the
// one that lacks fewer entries comes first. Its methods leave it unchanged.
type Ranking []Ranked

// Ranked is a member in a [Ranking].
type Ranked struct {
	*raftpb.MemberInfo
	// Own is the member's own status, or nil.
	Own   *raftpb.Status
	Fault Fault
}

// Rank ranks the members that are listed in view, the status of one member. view may be nil.
// answers contains the members' own statuses by ID, as far as the caller has them. For the other
// members, Rank relies on view if it comes from a leader.
func Rank(view *raftpb.Status, answers map[uint64]*raftpb.Status) Ranking {
	var r Ranking
	for _, m := range view.GetMembers() {
		r = append(r, Ranked{m, answers[m.Id], FaultOf(view, m, answers[m.Id])})
	}
	return r.sorted()
}

func (r Ranking) sorted() Ranking {
	slices.SortStableFunc(r, func(a, b Ranked) int {
		return cmp.Or(cmp.Compare(a.Fault, b.Fault), cmp.Compare(a.Lag, b.Lag))
	})
	return r
}

// Confirmed returns a ranking in which each member that has not returned its own status counts as
// Absent. The leader's view is not enough, because a leader notices a loss late, especially while
// its heartbeats pause.
func (r Ranking) Confirmed() Ranking {
	return r.withAbsent(func(m Ranked) bool { return m.Own == nil })
}

// Stopping returns the ranking after a member has stopped. The stopped member still counts toward
// the size of the majority.
func (r Ranking) Stopping(id uint64) Ranking {
	return r.withAbsent(func(m Ranked) bool { return m.Id == id })
}

func (r Ranking) withAbsent(isAbsent func(Ranked) bool) Ranking {
	r = slices.Clone(r)
	for k, m := range r {
		if isAbsent(m) {
			r[k].Fault = Absent
		}
	}
	return r.sorted()
}

// Without returns the ranking after the removal of a member.
func (r Ranking) Without(id uint64) Ranking {
	return slices.DeleteFunc(slices.Clone(r), func(m Ranked) bool { return m.Id == id })
}

// Worst returns the last member. The ranking must not be empty.
func (r Ranking) Worst() Ranked { return r[len(r)-1] }

// Tally counts the voters.
func (r Ranking) Tally() Tally {
	var t Tally
	for _, m := range r {
		if m.Voter {
			t.add(m.MemberInfo, m.Fault)
		}
	}
	return t
}

// Successors returns the voters that may replace leader, in the order in which to try them: the
// mildest fault first, then fit before unfit voters, then the highest priority. Equals are in a
// random order, so that the groups of a process do not all move to the same other process.
//
// All requested transfers use this order. Callers do not sort again: they only omit voters. A
// leader that hands over on its own initiative uses the rank in /node/choice.go, so a new
// preference belongs in both places. The two share no code, because their inputs differ: a status
// shows faults that the node does not rank, and reduces the node's four conditions to one bit.
func (r Ranking) Successors(leader uint64) Ranking {
	r = slices.DeleteFunc(r.Without(leader), func(m Ranked) bool {
		return !m.Voter || m.neverLeads()
	})
	rand.Shuffle(len(r), func(i, k int) { r[i], r[k] = r[k], r[i] })
	slices.SortStableFunc(r, func(a, b Ranked) int {
		switch {
		case a.Fault != b.Fault:
			return cmp.Compare(a.Fault, b.Fault)
		case a.Unfit == b.Unfit:
			return cmp.Compare(b.Priority, a.Priority)
		case a.Unfit:
			return 1
		}
		return -1
	})
	return r
}

// neverLeads reports whether the priority is raft.NeverLeads, the only negative one.
func (m Ranked) neverLeads() bool { return m.Priority < 0 || m.Own.GetPriority() < 0 }
