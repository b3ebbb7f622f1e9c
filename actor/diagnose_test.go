package raft

import (
	"strings"
	"testing"
)

// A restored group has no addresses until the leader has recorded them.
func TestAChangedAddressIsReportedWithOrWithoutAFormerOne(t *testing.T) {
	for former, want := range map[string]string{
		"old:1": "runs at new:1, but the group knows it at old:1 until",
		"":      "runs at new:1, but the group has no address for it until",
	} {
		found := Config{ID: 1}.configProblems(&Status{
			Id: 1, Address: "new:1", Members: []*MemberInfo{{Id: 1, Address: former}},
		})
		if len(found) != 1 || !strings.Contains(found[0].Detail, want) {
			t.Errorf("got %v, want %q", found, want)
		}
	}
}
