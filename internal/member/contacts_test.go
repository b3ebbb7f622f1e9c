package member

import (
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/resources"
)

func TestAGroupWithoutItsFoundersAndContactsIsReported(t *testing.T) {
	founders := []raft.Member{{ID: 8, Address: "a"}, {ID: 9, Address: "b"}}
	self := &raft.MemberInfo{Id: 1, Address: "here", Voter: true}
	adding := func(m *raft.MemberInfo) func(*raft.Status) {
		return func(s *raft.Status) { s.Members = append(s.Members, m) }
	}
	grown := statusWith(self, 2)
	withFounder := statusWith(self, 2, adding(&raft.MemberInfo{Id: 9, Address: "moved"}))
	withContact := statusWith(self, 2, adding(&raft.MemberInfo{Id: 7, Address: "c"}))
	for name, c := range map[string]struct {
		cfg  Config
		own  *raft.Status
		want bool
	}{
		"all have left":     {Config{Founders: founders, Join: "a,b"}, grown, true},
		"a founder is left": {Config{Founders: founders, Join: "a,b"}, withFounder, false},
		"a contact is left": {Config{Founders: founders, Join: "a, c"}, withContact, false},
		"no template":       {Config{Join: "a,b"}, grown, false},
		"not yet a member":  {Config{Founders: founders, Join: "a,b"}, statusWith(nil, 2), false},
	} {
		member := &Member{
			resources: &resources.Set{Repair: new(resources.Repair)},
			shared:    new(systemState),
		}
		problems := (&life{cfg: c.cfg, member: member}).Problems(c.own)
		got := raftstatus.Has(&raft.Status{Problems: problems}, raft.Problem_LONE_FOUNDER)
		if got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
