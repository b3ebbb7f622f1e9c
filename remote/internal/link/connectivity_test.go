package link

import (
	"testing"
	"time"

	"example.com/raftactor/remote/proxytest"
)

// Each member sends on the connections that its own system dials, so an election needs both.
func TestBothSidesCountARouteThatFailsInOneDirection(t *testing.T) {
	t.Parallel()
	_, b, one, two := startPair(t, nil)
	await := func(want uint32) {
		t.Helper()
		for _, m := range []*member{one.Link.(*member), two.Link.(*member)} {
			for end := time.Now().Add(time.Minute); m.DisconnectedVoters() != want; {
				if time.Sleep(10 * time.Millisecond); time.Now().After(end) {
					t.Fatalf("member %d has %d disconnected voters, want %d", m.id,
						m.DisconnectedVoters(), want)
				}
			}
		}
	}
	b.proxy.Silence(proxytest.ToServer, true)
	await(1)
	b.proxy.Silence(proxytest.ToServer, false)
	await(0)
}
