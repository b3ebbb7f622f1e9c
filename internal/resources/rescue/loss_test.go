package rescue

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
	member := persist.MemberInfo{Group: "bank", ID: 2, Last: 9}
	plan := &persist.RepairPlan{Found: &persist.Inspection{
		Dir: dir, Members: []persist.MemberInfo{member}, Unreadable: []error{syscall.EIO},
	}}
	loss := PlannedLoss(plan)
	if len(loss.Members) != 1 || loss.Members[0].ID != member.ID || loss.HiddenIn != dir {
		t.Errorf("got %+v, want %v and hidden names", loss, member.MemberName)
	}
}
