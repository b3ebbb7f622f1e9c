package routing

import (
	"testing"
	"time"
)

// withQuietClient runs a test with a client that was given member 1, and is connected to the voters
// 1 and 2.
func withQuietClient(t *testing.T, test func(*testing.T, *fixture)) {
	withRouter(t, members(1), func(t *testing.T, f *fixture) {
		f.Discover()
		f.answer("a:1", statusOf(1, 1, 2))
		f.pass(voterPauseMin)
		f.answer("a:1", statusOf(1, 1, 2))
		f.answer("b:1", statusOf(2, 1, 2))
		test(t, f)
	})
}

func TestAQuietClientAsksOnlyWhileAVoterIsMissingAndEverMoreRarely(t *testing.T) {
	withQuietClient(t, func(t *testing.T, f *fixture) {
		expectRequests := func(when string, want int) {
			t.Helper()
			f.pass(24 * time.Hour)
			if got := f.answer("b:1", statusOf(2, 1, 2)); got != want {
				t.Errorf("%s: got %d requests in a day, want %d", when, got, want)
			}
		}
		expectRequests("with all voters", 0)
		for range 3 { // each failed dial has an event
			ReportLoss(f.system, "a:1")
		}
		expectRequests("after a loss", 17) // at once, and after 1 s, 3 s, 7 s, up to 65,535 s
		f.answer("a:1", statusOf(1, 1, 2))
		expectRequests("after the voter's return", 0)
		ReportLoss(f.system, "a:1")
		f.answer("b:1", statusOf(2, 1, 2))
		f.EndContact()
		expectRequests("after the end", 0)
		if left := connectionsOf.Of(f.system).routers; len(left) > 0 {
			t.Errorf("after the end: got the connections %v, want none", left)
		}
	})
}

func TestAQuietClientTakesOnlyNewerVotersOfItsOwnGroup(t *testing.T) {
	for name, c := range map[string]struct {
		group, commitIndex uint64
		want               int // known members
	}{
		"a newer status":    {5, 11, 3},
		"an older status":   {5, 9, 2},
		"a different group": {6, 11, 2},
	} {
		t.Run(name, func(t *testing.T) {
			withQuietClient(t, func(t *testing.T, f *fixture) {
				ReportLoss(f.system, "b:1")
				s := statusOf(1, 1, 2, 3)
				s.GroupId, s.CommitIndex = c.group, c.commitIndex
				f.answer("a:1", s)
				if got := f.Members(); len(got) != c.want || f.Group() != 5 {
					t.Errorf("got %v of the group %d, want %d members of the group 5",
						got, f.Group(), c.want)
				}
			})
		})
	}
}
