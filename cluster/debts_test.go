package raftcluster

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

func TestAnAnswerEndsOnlyTheDebtToItsCaller(t *testing.T) {
	for name, callers := range map[string][2]*actor.PID{
		"this release": {{Id: "a/1"}, {Id: "a/2"}},
		"065d517":      {{Id: "a", RequestId: 1}, {Id: "a", RequestId: 2}},
	} {
		var d debts
		d.add(callers[0], forever)
		d.add(callers[1], forever)
		d.remove(callers[0])
		d.remove(callers[0]) // a grain may answer twice
		if open := d.unwatched(); len(open) != 1 || open[0] != callers[1] {
			t.Errorf("%s: got debts to %v, want one to %v", name, open, callers[1])
		}
	}
}
