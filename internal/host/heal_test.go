package host

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"example.com/raftactor/persist"
)

func TestAReadErrorLeavesTheHealingToTheMajority(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "loop")
	if err := os.Symlink(dir, dir); err != nil { // the search for members fails, as at a bad sector
		t.Fatal(err)
	}
	member := persist.MemberInfo{MemberName: persist.MemberName{Group: "bank", ID: 2}, Last: 9}
	plan := &persist.RepairPlan{Found: &persist.Inspection{
		Dir: dir, Members: []persist.MemberInfo{member}, Unreadable: []error{syscall.EIO},
	}}
	var checked []persist.MemberInfo
	err := checkPlan(plan, func(lost []persist.MemberInfo, _ []string) error {
		checked = lost
		return nil
	})
	if err != nil || len(checked) != 1 || checked[0].MemberName != member.MemberName {
		t.Errorf("got a check of %v and %v, want one of %v", checked, err, member.MemberName)
	}
}
