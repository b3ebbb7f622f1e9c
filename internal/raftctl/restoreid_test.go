package raftctl

import (
	"os"
	"strings"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

func TestARestoredMemberGetsTheIDOfTheOthersInItsStore(t *testing.T) {
	for name, c := range map[string]struct {
		others      []string
		flags, want string
	}{
		"a new store":   {nil, "", "member 1"},
		"one ID":        {[]string{"2", "2"}, "", "member 2"},
		"different IDs": {[]string{"2", "3"}, "", "member 1"},
		"the flag":      {[]string{"2"}, "--id=1", "member 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for k, id := range c.others {
				file, err := os.Create("other")
				must(t, err)
				must(t, persist.WriteBackup(file, strings.Repeat("b", k+1), node.SnapshotMeta{
					Index: 3, Term: 1, Configuration: node.Voters(1), ConfigurationIndex: 1,
				}, strings.NewReader("state")))
				must(t, file.Close())
				expectOutput(t, exitOK, "member "+id, "restore", "other", "data", "--id", id)
			}
			must(t, os.WriteFile("backup", smallBackup(t), 0o600))
			expectOutput(t, exitOK, "with "+c.want+" in data",
				strings.Fields("restore backup data "+c.flags)...)
		})
	}
}
