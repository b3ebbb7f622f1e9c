package raft

import "testing"

func TestAMemberIsNotReadyUntilItHasCaughtUp(t *testing.T) {
	for name, away := range map[string]func(f *fixture, id ID) (back func()){
		"restarted": func(f *fixture, id ID) func() {
			f.stop(id)
			return func() { f.spawn(id, &journal{}) }
		},
		"cut off": func(f *fixture, id ID) func() {
			f.network.isolate(id, 1, 2, 3)
			return f.network.heal
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, leader := newGroup(t)
			late := f.others(leader)[0]
			back := away(f, late)
			f.apply(leader, "a")
			f.pass(60)
			f.held[Name("g", late)+"/applier"] = true
			back()
			f.pass(20)
			f.unwell(late, Problem_CATCHING_UP)
			f.bad(late, true, false)
			clear(f.held)
			f.settle()
			f.unwell(late)
		})
	}
}
