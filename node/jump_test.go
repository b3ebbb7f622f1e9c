package node_test

import (
	"errors"
	"testing"

	"example.com/raftactor/node"
)

const jumpTarget = 1 << 50

// A jumper is a recovered member that has begun a jump.
type jumper struct {
	t   *testing.T
	log *node.MemoryLog
	*node.Node
}

func newJumper(t *testing.T) jumper {
	j := jumper{t: t, log: node.NewMemoryLog(5)}
	old := node.Voters(1, 2, 3)
	old.Group = 77
	err := errors.Join(j.log.SetHardState(node.HardState{Term: 2}), j.log.Append([]node.Entry{
		{Index: 1, Term: 1, Kind: node.EntryConfiguration, Data: old.Encode()},
		{Index: 2, Term: 2, Kind: node.EntryCommand, Data: []byte("a")},
	}))
	if err = errors.Join(err, node.Recover(j.log, 1, old.Group.Successor(1))); err != nil {
		t.Fatal(err)
	}
	if j.restart(); !j.MayJump() {
		t.Fatal("a recovered member may not jump")
	}
	j.step(&node.Jump{To: jumpTarget})
	return j
}

func (j *jumper) restart() {
	var err error
	if j.Node, err = node.New(node.Config{ID: 1}, j.log); err != nil {
		j.t.Fatal(err)
	}
}

// step passes an event, completes the syncs that follow, and returns the snapshot that is due.
func (j *jumper) step(e node.Event) (meta node.SnapshotMeta) {
	actions, err := j.Step(e)
	if err != nil {
		j.t.Fatal(err)
	}
	for _, a := range actionsOf[*node.TakeSnapshot](actions) {
		meta = a.Meta
	}
	if syncs := actionsOf[*node.Sync](actions); len(syncs) > 0 {
		j.step(&node.Synced{Seq: syncs[0].Seq})
	}
	return meta
}

func (j *jumper) expectAfterCampaign(role node.Role, last node.Index) {
	j.t.Helper()
	j.step(&node.Campaign{})
	if s := j.Status(); s.Role != role || s.LastIndex != last || s.Commit != last {
		j.t.Fatalf("got %+v, want a %v that has committed %d", s, role, last)
	}
}

func TestAJumpPrecedesTheElection(t *testing.T) {
	j := newJumper(t)
	j.step(&node.Tick{Elapsed: 1000, Collected: 999})
	j.expectAfterCampaign(node.Follower, 3)
	j.step(&node.SnapshotFailed{Index: j.step(&node.RequestSnapshot{}).Index})
	j.expectAfterCampaign(node.Follower, 3)
	j.step(&node.SnapshotSaved{Meta: j.step(&node.RequestSnapshot{})})
	j.expectAfterCampaign(node.Leader, jumpTarget+1)
	if j.restart(); j.MayJump() {
		t.Error("the member may jump a second time")
	}
}

func TestAJumpIsDueAgainAfterACrash(t *testing.T) {
	j := newJumper(t)
	j.step(&node.RequestSnapshot{})
	if j.restart(); !j.MayJump() {
		t.Error("the member may not jump")
	}
}

func TestAMemberThatHasLedDoesNotJump(t *testing.T) {
	j := newJumper(t)
	late := j.step(&node.RequestSnapshot{})
	j.step(&node.Jump{})
	j.expectAfterCampaign(node.Leader, 4)
	j.step(&node.SnapshotSaved{Meta: late})
	j.step(&node.Jump{To: jumpTarget})
	j.step(&node.SnapshotSaved{Meta: j.step(&node.RequestSnapshot{})})
	j.expectAfterCampaign(node.Leader, 4)
}
