package link

import (
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proxytest"
)

// Each member sends on the connections that its own system dials, so an election needs both.
func TestBothSidesReportARouteThatFailsInOneDirection(t *testing.T) {
	t.Parallel()
	_, b, one, two := startPair(t, nil)
	await := func(want ...uint64) {
		t.Helper()
		for k, m := range []*member{one.Link.(*member), two.Link.(*member)} {
			for end := time.Now().Add(time.Minute); m.Disconnected() != want[k]; {
				if time.Sleep(10 * time.Millisecond); time.Now().After(end) {
					t.Fatalf("member %d has the bits %b, want %b", m.id,
						m.Disconnected(), want[k])
				}
			}
		}
	}
	expectListening := func(want uint64) {
		t.Helper()
		for end := time.Now().Add(time.Minute); one.Link.(*member).Listening() != want; {
			if time.Sleep(10 * time.Millisecond); time.Now().After(end) {
				t.Fatalf("member 1 does not report the listening members %b", want)
			}
		}
	}
	expectListening(0b10)
	b.proxy.Silence(proxytest.ToServer, true)
	await(0b10, 0b01)
	expectListening(0)
	b.proxy.Silence(proxytest.ToServer, false)
	await(0, 0)
	expectListening(0b10)
}
