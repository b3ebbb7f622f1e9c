package client

import (
	"testing"

	"example.com/raftactor/internal/wire/request"
)

func TestOnlyTheResultOfASingleAttemptMeasuresThePace(t *testing.T) {
	for name, c := range map[string]struct {
		attempts int32
		inFlight *request.Request
		want     int
	}{
		"one attempt":           {1, &request.Request{}, 5},
		"before its repetition": {1, nil, 0},
		"after its repetition":  {2, &request.Request{}, 0},
	} {
		l := newList(t, 10, 1000, true)
		o := mustAdd(t, l, true)
		o.depth, o.attemptsInDoubt, o.attempt.request = 5, c.attempts, c.inFlight
		if l.finish(o, nil); l.pace.depth != c.want {
			t.Errorf("%s: got the measured depth %d, want %d", name, l.pace.depth, c.want)
		}
	}
}

func TestTheDepthOfACommandCountsOnlyOrderedOnes(t *testing.T) {
	l := newList(t, 10, 1000, true)
	var last *clientRequest
	for _, isOrdered := range []bool{true, false, false, true} {
		last = mustAdd(t, l, isOrdered)
		l.setState(last, inFlight)
	}
	if l.prepareCommand(last, &last.first); last.depth != 2 {
		t.Errorf("got the depth %d, want 2", last.depth)
	}
}
