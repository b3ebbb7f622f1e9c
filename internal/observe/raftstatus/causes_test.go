package raftstatus

import (
	"slices"
	"testing"

	"example.com/raftactor/raftpb"
)

func TestAReportOmitsAnEffectOnlyBesideItsCause(t *testing.T) {
	type problems = []*raftpb.Problem
	var (
		full          = &raftpb.Problem{Kind: raftpb.Problem_DISK_FULL}
		fullElsewhere = &raftpb.Problem{Kind: raftpb.Problem_DISK_FULL, Member: 2}
		catchingUp    = &raftpb.Problem{Kind: raftpb.Problem_CATCHING_UP, Cause: full.Kind}
		behind        = &raftpb.Problem{Kind: raftpb.Problem_MACHINE_BEHIND}
		leaderBehind  = &raftpb.Problem{Kind: raftpb.Problem_MACHINE_BEHIND, Member: 2}
		thirdBehind   = &raftpb.Problem{Kind: raftpb.Problem_MACHINE_BEHIND, Member: 3}
		noCommits     = &raftpb.Problem{Kind: raftpb.Problem_REPLICATION_STALLED}
		narrowLink    = &raftpb.Problem{Kind: raftpb.Problem_REPLICATION_STALLED, Member: 2}
		awaitsVoter   = &raftpb.Problem{Kind: raftpb.Problem_CATCHING_UP, Member: 3}
		stalled       = &raftpb.Problem{Kind: raftpb.Problem_STORAGE_STALLED}
	)
	for name, c := range map[string]struct{ own, ofMember2, want problems }{
		"an effect and its cause":    {problems{catchingUp, full}, nil, problems{full}},
		"an effect alone":            {problems{catchingUp}, nil, problems{catchingUp}},
		"the full disk of another":   {problems{fullElsewhere}, problems{full}, nil},
		"a full disk that is silent": {problems{fullElsewhere}, nil, problems{fullElsewhere}},
		"two full disks":             {problems{full}, problems{full}, problems{full}},
		"a leader that is behind":    {problems{leaderBehind}, problems{behind}, nil},
		"another one that is behind": {
			problems{thirdBehind}, problems{behind}, problems{thirdBehind},
		},
		"two slow machines":            {problems{behind}, problems{behind}, problems{behind}},
		"commits that wait for a disk": {problems{noCommits}, problems{stalled}, nil},
		"commits that wait for a copy": {problems{noCommits}, problems{awaitsVoter}, nil},
		"commits beside a late member": {
			problems{noCommits}, problems{catchingUp}, problems{noCommits},
		},
		"a narrow link beside a disk": {
			problems{narrowLink}, problems{stalled}, problems{narrowLink},
		},
	} {
		s := &raftpb.Status{Id: 1, Problems: c.own}
		group := map[uint64]*raftpb.Status{1: s, 2: {Id: 2, Problems: c.ofMember2}}
		if got := CausesInGroup(s, group); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
