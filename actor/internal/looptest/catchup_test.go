package looptest_test

import (
	"testing"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestAMemberIsNotReadyUntilItHasCaughtUp(t *testing.T) {
	for name, away := range map[string]func(f *actortest.Fixture, id node.ID) (back func()){
		"restarted": func(f *actortest.Fixture, id node.ID) func() {
			f.Stop(id)
			return func() { f.Spawn(id, &actortest.Journal{}) }
		},
		"cut off": func(f *actortest.Fixture, id node.ID) func() {
			f.Network.Isolate(id, 1, 2, 3)
			return f.Network.Heal
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := actortest.NewGroup(t)
			late := f.Others(leader)[0]
			back := away(f, late)
			f.Apply(leader, "a")
			f.Pass(60)
			f.Held[actorname.MemberName("g", late)+"/applier"] = true
			back()
			f.Pass(20)
			f.Unwell(late, raftpb.Problem_CATCHING_UP)
			f.Bad(late, true, false)
			clear(f.Held)
			f.Settle()
			f.Unwell(late)
		})
	}
}
