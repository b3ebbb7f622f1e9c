package hosting

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/clock"
)

func TestAnAnswerEndsOnlyTheRequestOfItsCaller(t *testing.T) {
	for name, callers := range map[string][2]*actor.PID{
		"this release": {{Id: "a/1"}, {Id: "a/2"}},
		"065d517":      {{Id: "a", RequestId: 1}, {Id: "a", RequestId: 2}},
	} {
		var d unansweredRequests
		d.add(callers[0], clock.Forever)
		d.add(callers[1], clock.Forever)
		d.remove(callers[0])
		d.remove(callers[0]) // a grain may answer twice
		if open := d.unwatched(); len(open) != 1 || open[0] != callers[1] {
			t.Errorf("%s: got unanswered requests of %v, want one of %v", name, open, callers[1])
		}
	}
}
