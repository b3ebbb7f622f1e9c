package network

import (
	"testing"
	"time"
)

const ms = time.Millisecond

var epoch = time.Unix(1e9, 0)

func TestAShapeDelaysAndDropsPackets(t *testing.T) {
	const bytes, bitsPerSecond, dropped = 1000, 200_000, -1 // a packet takes 40 ms
	type packet struct {
		route Route
		want  time.Duration
	}
	for name, c := range map[string]struct {
		shape   Shape
		packets []packet
	}{
		"distance": {
			Shape{RoundTrip: 20 * ms, ThirdRoundTrip: 60 * ms},
			[]packet{{Route{1, 2}, 10 * ms}, {Route{1, 3}, 40 * ms}, {Route{3, 2}, 40 * ms}},
		},
		"loss": {Shape{Loss: 1}, []packet{{Route{1, 2}, dropped}}},
		"a limit for each route": {
			Shape{BitsPerSecond: bitsPerSecond},
			[]packet{{Route{1, 2}, 40 * ms}, {Route{1, 2}, 80 * ms}, {Route{1, 3}, 40 * ms}},
		},
		"a receiver's limit": {
			Shape{BitsPerSecond: bitsPerSecond, Sharing: SharedByReceiver},
			[]packet{{Route{1, 4}, 40 * ms}, {Route{2, 4}, 80 * ms}, {Route{1, 2}, 40 * ms}},
		},
		"a sender's full queue": {
			Shape{BitsPerSecond: bitsPerSecond, Sharing: SharedBySender},
			[]packet{
				{Route{1, 2}, 40 * ms},
				{Route{1, 3}, 80 * ms},
				{Route{1, 4}, 120 * ms},
				{Route{1, 5}, dropped},
				{Route{2, 1}, 40 * ms},
			},
		},
	} {
		r := newRouter(c.shape)
		for k, p := range c.packets {
			got := time.Duration(dropped)
			if arrival, arrives := r.transmit(epoch, p.route, bytes); arrives {
				got = arrival.Sub(epoch)
			}
			if got != p.want {
				t.Errorf("%s, packet %d: got %v, want %v", name, k, got, p.want)
			}
		}
	}
}
