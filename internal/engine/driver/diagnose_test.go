package driver

import (
	"strings"
	"testing"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/raftpb"
)

// A restored group has no addresses until the leader has recorded them.
func TestAChangedAddressIsReportedWithOrWithoutAFormerOne(t *testing.T) {
	for former, want := range map[string]string{
		"old:1": "runs at new:1, but the group knows it at old:1 until",
		"":      "runs at new:1, but the group has no address for it until",
	} {
		found := configProblems(config.Config{ID: 1}, &raftpb.Status{
			Id: 1, Address: "new:1", Members: []*raftpb.MemberInfo{{Id: 1, Address: former}},
		})
		if len(found) != 1 || !strings.Contains(found[0].Detail, want) {
			t.Errorf("got %v, want %q", found, want)
		}
	}
}
