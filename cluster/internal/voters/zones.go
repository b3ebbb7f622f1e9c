package voters

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/observe/raftstatus"
)

// Each member promotes itself while the group has fewer than five voters. With voters in the zones
// a, b, c and a, losing zone a would lose the quorum, and with it all leases. The leader therefore
// promotes and demotes members until each zone has less than half of the voters.
//
// The group's state has no field for the zone of a process, and members of 0.12 would reject a new
// field. Each process therefore reports its zone in its answers to probes.

const (
	votersMin, votersMax = 3, 5
	// demotionDelay gives a new voter time to notice its promotion before it is demoted. Otherwise
	// it would ask for a promotion again.
	demotionDelay = time.Second
	// ZoneNoteDelay is how long a note about zones must apply before it is logged.
	ZoneNoteDelay = time.Minute
)

// A seat is a voter, or a learner that may become one. A seat without a zone counts as a zone of
// its own.
type seat struct {
	member  uint64
	zone    string
	isVoter bool
}

// seatOf returns the seat of a member, and reports whether the leader can rely on the member: it is
// up to date, holds a lease, has a known zone, and may vote.
func (mgr *Manager) seatOf(v *routing.View, leader *raft.Status, m *raft.MemberInfo) (seat, bool) {
	zone, isKnown := mgr.Router.ZoneOf(v, m.Id)
	stays := slices.ContainsFunc(v.Processes, func(p roster.Process) bool {
		return p.IsMember(m.Id) && !p.HasEnded && !p.IsLeaving && p.Suspicion == 0
	})
	return seat{m.Id, zone, m.Voter},
		isKnown && stays && (m.Voter || zone != "") && raftstatus.IsUpToDate(leader, m)
}

// seats returns the seats of the leader, the other voters, and the reliable learners, in this
// order. It returns nil if any voter is not reliable.
func (mgr *Manager) seats(v *routing.View, leader *raft.Status) []seat {
	var voters, learners []seat
	for _, m := range leader.Members {
		switch next, isReliable := mgr.seatOf(v, leader, m); {
		case !isReliable && m.Voter:
			return nil
		case !isReliable:
		case m.Id == leader.Id:
			voters = slices.Insert(voters, 0, next)
		case m.Voter:
			voters = append(voters, next)
		default:
			learners = append(learners, next)
		}
	}
	return append(voters, learners...)
}

// moveVote promotes or demotes one member, if that spreads the voters better across the zones.
func (mgr *Manager) moveVote(ctx context.Context, v *routing.View, leader *raft.Status) {
	fewest := votersMin
	if mgr.PrefersFive {
		fewest = votersMax
	}
	next, isDue := nextVoteChange(mgr.seats(v, leader), fewest)
	mgr.misplaced = mgr.misplaced.Next([]seat{next})
	if !isDue || next.isVoter && mgr.misplaced.Elapsed(next) < demotionDelay {
		return
	}
	mgr.misplaced = nil
	ctx, cancel := context.WithTimeout(ctx, mgr.LeaseDuration/2)
	defer cancel()
	client := raft.NewClient(mgr.Router.System, mgr.Group.PID())
	defer client.Close()
	change := client.Promote
	if next.isVoter {
		change = client.Demote
	}
	err := change(ctx, raft.ID(next.member))
	mgr.Logger.Info("proposed a change of a vote", "member", next.member, "zone", next.zone,
		"votes", !next.isVoter, "error", err)
}

// nextVoteChange returns the next seat to promote or demote. Promotions come first.
func nextVoteChange(seats []seat, fewest int) (_ seat, isDue bool) {
	chosen := chooseVoters(seats, fewest)
	for _, s := range slices.Backward(seats) {
		if s.isVoter != slices.Contains(chosen, s) {
			return s, true
		}
	}
	return seat{}, false
}

// chooseVoters returns the largest set of up to five voters that keeps its quorum if any one zone
// is lost. It prefers earlier seats, and keeps five or more current voters if they already survive
// that loss. If the set would be smaller than fewest, it ignores the zones: it returns five or
// three seats if there are that many, and never fewer than the current voters.
func chooseVoters(seats []seat, fewest int) []seat {
	voters := slices.DeleteFunc(slices.Clone(seats), func(s seat) bool { return !s.isVoter })
	if len(voters) >= votersMax && len(vitalZones(voters)) == 0 {
		return voters
	}
	for size := votersMax; size >= fewest; size-- {
		var chosen []seat
		votes := map[string]int{}
		for _, s := range seats {
			votes[s.zone]++
			if s.zone == "" || 2*votes[s.zone] < size {
				chosen = append(chosen, s)
			}
		}
		if len(chosen) >= size {
			return chosen[:size]
		}
	}
	size := votersMax
	if len(seats) < votersMax {
		size = min(len(seats), votersMin)
	}
	return seats[:max(len(voters), size)]
}

// vitalZones returns the sorted zones whose loss would leave the voters without a quorum.
func vitalZones(voters []seat) []string {
	votes := map[string]int{}
	for _, s := range voters {
		votes[s.zone]++
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(votes)), func(zone string) bool {
		return zone == "" || 2*votes[zone] < len(voters)
	})
}

// ZoneNotes returns a note for each zone whose loss would stop the group, unless the group has a
// single voter. These are notes and not problems, because a deployment may have only one or two
// zones.
func ZoneNotes(r *routing.Router, status *raft.Status) (notes []string) {
	var voters []seat
	for _, m := range raftstatus.Voters(status) {
		zone, _ := r.ZoneOf(r.Current(), m.Id)
		voters = append(voters, seat{m.Id, zone, true})
	}
	if len(voters) == 1 {
		return nil
	}
	for _, zone := range vitalZones(voters) {
		notes = append(notes, fmt.Sprintf("all grains would stop with the zone %q, which has at "+
			"least half of the cluster's voters: see \"Availability zones\" in "+
			"docs/grains/operating.md", zone))
	}
	return notes
}

// logZoneNotes logs the first note about zones, once. It waits for ZoneNoteDelay, so that a
// temporary imbalance during a deployment is not logged.
func (mgr *Manager) logZoneNotes(leader *raft.Status) {
	notes := ZoneNotes(mgr.Router, leader)
	mgr.noted = mgr.noted.Next(notes)
	if len(notes) > 0 && !mgr.hasLoggedZones && mgr.noted.Elapsed(notes[0]) >= ZoneNoteDelay {
		mgr.hasLoggedZones = true
		mgr.Logger.Warn("the cluster cannot lose every zone", "detail", notes[0])
	}
}
