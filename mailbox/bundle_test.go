package mailbox_test

import (
	"testing"

	"example.com/raftactor/internal/platform/bundle"
	"example.com/raftactor/mailbox"
)

// A carrier is a request with a bundle.
type carrier struct {
	*message
	bundle bundle.Bundle
}

func (c *carrier) Bundle() *bundle.Bundle { return &c.bundle }

func carrying(name string, requests int) *carrier {
	return &carrier{message: request(name), bundle: bundle.Bundle{Requests: requests}}
}

func TestTheLimitsCountEachRequestOfABundle(t *testing.T) {
	f := newFixture(t, mailbox.Options{RequestsMax: 6, BatchMessagesMax: 4})
	growing := carrying("growing", 1)
	f.post(carrying("too large", 7), carrying("three", 3), growing)
	extended := 0
	for growing.bundle.Extend(100) {
		extended++
	}
	f.post(request("r"))
	want := mailbox.LaneStats{Waiting: 6, Bytes: 2*mailbox.MessageBytesMin + 200, Rejected: 8}
	if got := f.stats().Requests; got != want || extended != 2 {
		t.Errorf("got %+v after %d extensions, want %+v after 2", got, extended, want)
	}
	f.run()
	f.expect("||*mailbox_test.carrier", "||*mailbox_test.carrier")
	if got := f.stats().Requests; got.Waiting != 0 || got.Bytes != 0 {
		t.Errorf("got %+v, want an empty lane", got)
	}
}

func TestABundleGrowsOnlyWhileItIsTheNewestRequest(t *testing.T) {
	for name, c := range map[string]struct {
		happen func(*fixture)
		want   bool
	}{
		"another lane":    {func(f *fixture) { f.post(peer("p"), control("c")) }, true},
		"another request": {func(f *fixture) { f.post(request("r")) }, false},
		"a turn":          {(*fixture).run, false},
		"a stop":          {func(f *fixture) { f.system.Root.Stop(f.pid); f.run() }, false},
	} {
		t.Run(name, func(t *testing.T) {
			f, m := newFixture(t, mailbox.Options{}), carrying("b", 1)
			if m.bundle.Extend(1) {
				t.Error("a bundle grows before it is posted")
			}
			f.post(m)
			if c.happen(f); m.bundle.Extend(1) != c.want {
				t.Errorf("the bundle grows: %v, want %v", !c.want, c.want)
			}
		})
	}
}
