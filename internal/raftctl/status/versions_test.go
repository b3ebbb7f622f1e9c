package status

import (
	"errors"
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/raftctl/dial"
)

// versionedGroup returns a group whose members have one version, and report these requirements.
func versionedGroup(version uint32, required ...uint32) *verdict.Group {
	answers := map[uint64]*raft.Status{}
	var members []*raft.MemberInfo
	for k := range required {
		id := uint64(k + 1)
		members = append(members, &raft.MemberInfo{Id: id})
		answers[id] = &raft.Status{Id: id, Version: version, RequiredVersion: &required[k]}
	}
	answers[1].Members = members
	return verdict.NewGroup(answers[1], answers)
}

func TestTheStatusShowsTheOldestVersionThatCanStart(t *testing.T) {
	for name, c := range map[string]struct {
		group *verdict.Group
		want  string
	}{
		"no versions":        {versionedGroup(0, 0, 0), ""},
		"the first version":  {versionedGroup(1, 0, 0), " 0"},
		"before activation":  {versionedGroup(2, 1, 1), " 1"},
		"a member that lags": {versionedGroup(2, 1, 2, 1), " 2"},
	} {
		out := newPrinter()
		_ = new(Show).describe(out, c.group) // any verdict
		_, rest, _ := strings.Cut(printed(out), "\noldest version that can still start:")
		if got, _, _ := strings.Cut(rest, "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheStatusOfAllListsTheGroupsOfEachOldestVersion(t *testing.T) {
	got := oldestVersionsOfAll([]dial.GroupStatus{
		{Name: "ann", Group: versionedGroup(2, 2)},
		{Name: "bob", Group: versionedGroup(2, 1)},
		{Name: "eve", Group: versionedGroup(2, 2)},
		{Name: "plain", Group: versionedGroup(0, 0)},
		{Name: "silent", Err: errors.New("no reply")},
	})
	if want := "1 (bob), 2 (ann, eve)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
