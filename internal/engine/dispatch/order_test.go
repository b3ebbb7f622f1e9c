package dispatch

import (
	"testing"

	"example.com/raftactor/internal/engine/request"
)

func TestALeaderKeepsALimitedNumberOfStreams(t *testing.T) {
	var s commandOrder
	for stream := range uint64(100) {
		order := request.Order{Stream: stream + 1, Number: 1}
		if s.allows(order, 1) {
			s.add(order, 10)
		}
	}
	if len(s.last) != 10 {
		t.Errorf("got %d streams, want 10", len(s.last))
	}
}
