package routing

import (
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A report is what a client keeps of a status. The zero value stands for no status.
type report struct {
	grade      grade
	firstIndex node.Index
	// noLeader is the detail of the problem NO_LEADER, or empty.
	noLeader string
	// servedTerm is the member's term if it knows a leader and neither its disk nor its state
	// machine hangs. Otherwise it is zero.
	servedTerm uint64
}

// A grade rates how well a member can serve reads and streams. Higher is better.
type grade int

const (
	gradeNotReady grade = iota
	gradeUnfit
	gradeFit
)

// reportOf summarizes a status. s is nil if the member has rejected the request.
func reportOf(s *raftpb.Status) report {
	r := report{grade: gradeOf(s), firstIndex: node.Index(s.GetFirstIndex())}
	if s.GetLeader() != 0 && raftstatus.IsLive(s) &&
		!raftstatus.Has(s, raftpb.Problem_STORAGE_STALLED, raftpb.Problem_MACHINE_STALLED) {
		r.servedTerm = s.Term
	}
	for _, p := range s.GetProblems() {
		if p.Kind == raftpb.Problem_NO_LEADER {
			r.noLeader = p.Detail
		}
	}
	return r
}

func gradeOf(s *raftpb.Status) grade {
	switch {
	case s == nil || !raftstatus.IsReady(s):
		return gradeNotReady
	case s.UnfitReason != "":
		return gradeUnfit
	}
	return gradeFit
}
