package dispatch

import (
	"testing"

	"example.com/raftactor/internal/wire/request"
)

func TestALeaderKeepsALimitedNumberOfStreams(t *testing.T) {
	var o commandOrder
	for stream := range uint64(100) {
		order := request.Order{Stream: stream + 1, Number: 1}
		if o.allows(order, 1) {
			o.add(order, 10)
		}
	}
	if len(o.last) != 10 {
		t.Errorf("got %d streams, want 10", len(o.last))
	}
}
