package link

import (
	"fmt"
	"testing"

	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/waittest"
)

// Each member sends on the connections that its own system dials, so an election needs both.
func TestBothSidesReportARouteThatFailsInOneDirection(t *testing.T) {
	t.Parallel()
	_, b, one, two := startPair(t, nil)
	await := func(want ...uint64) {
		t.Helper()
		for k, m := range []*member{one.Link.(*member), two.Link.(*member)} {
			waittest.Retry(t, func() error {
				if got := m.Disconnected(); got != want[k] {
					return fmt.Errorf("member %d has the bits %b, want %b", m.id, got, want[k])
				}
				return nil
			})
		}
	}
	expectListening := func(want uint64) {
		t.Helper()
		what := fmt.Sprintf("member 1 reports the listening members %b", want)
		waittest.Until(t, what, func() bool { return one.Link.(*member).Listening() == want })
	}
	expectListening(0b10)
	b.proxy.Silence(proxytest.ToServer, true)
	await(0b10, 0b01)
	expectListening(0)
	b.proxy.Silence(proxytest.ToServer, false)
	await(0, 0)
	expectListening(0b10)
}
