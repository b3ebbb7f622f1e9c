package producttest

import (
	"errors"
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
)

func TestTheEncoderStopsOnlyAboveTheLimitOfTheMembers(t *testing.T) {
	limits := withLimits(raft.Limits{CommandBytesMax: 6 << 20}) // the client has the default
	markup := strings.Repeat("<br>", 1<<20)
	forEachSender(t, limits, func(t *testing.T, g *listGroup, sender int) {
		v := g.values[sender]
		_, err := v.Propose(patient(t), numbered{Padding: markup})
		if !errors.Is(err, raft.ErrTooLarge) || !errors.Is(err, raft.ErrNotApplied) {
			t.Errorf("got %v, want ErrTooLarge and ErrNotApplied", err)
		}
		expectText(t, err, "the encoding exceeds")
		_, err = v.Propose(patient(t), numbered{Padding: strings.Repeat("x", 5<<20)})
		must(t, err)
	})
}
