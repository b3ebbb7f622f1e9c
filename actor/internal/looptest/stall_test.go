package looptest_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// stallsOf of a member that were published, in order: the time of each, and whether it gave up
// leadership.
func stallsOf(f *actortest.Fixture, id node.ID) (found []event.DiskStalled) {
	for _, e := range actortest.Events[*event.DiskStalled](f) {
		if e.Member == id {
			found = append(found, *e)
		}
	}
	return found
}

func TestALeaderWhoseDiskStallsGivesUpAndSaysSo(t *testing.T) {
	for name, c := range map[string]struct {
		configured, overdue time.Duration
	}{"by default": {0, time.Second}, "as configured": {300 * time.Millisecond, 300 * time.Millisecond}} {
		t.Run(name, func(t *testing.T) {
			f := actortest.NewFixture(t, 1, 2, 3)
			var text strings.Builder
			f.Configure = func(cfg *config.Config) {
				cfg.DiskStallTimeout = c.configured
				cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &text, Level: hclog.Info})
			}
			f.SpawnFounders()
			leader := f.Elect()
			f.Store(leader).Slow = true
			in := f.Propose(leader, "a")
			f.Settle()
			ticks := int(c.overdue / actortest.Step)
			f.Pass(ticks - 1)
			if s := f.Status(leader); s.Role != raftpb.Status_LEADER ||
				s.UnsyncedMs != (c.overdue-actortest.Step).Milliseconds() {
				t.Fatalf("just before it is overdue: %v", s)
			}
			f.Unwell(leader)
			f.Pass(1)
			want := []event.DiskStalled{{
				Group: "g", Member: leader, Duration: c.overdue, SteppedDown: true,
			}}
			if got := stallsOf(f, leader); !slices.Equal(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
			if s := f.Status(leader); s.Role != raftpb.Status_FOLLOWER ||
				s.UnsyncedMs != c.overdue.Milliseconds() {
				t.Errorf("when it is overdue: %v", s)
			}
			// it has handed over, so it has a leader
			f.Unwell(leader, raftpb.Problem_STORAGE_STALLED)
			f.Bad(leader, true, false)
			f.Until("another leader", func() bool { l := f.Leader(); return l != 0 && l != leader })
			f.Apply(f.Leader(), "b")
			f.Pass(1)
			f.Unwell(leader, raftpb.Problem_STORAGE_STALLED)
			actortest.Only[*raftpb.Proposed](f, in) // the others have committed it

			f.Store(leader).Slow = false
			f.Store(leader).Complete(1000)
			f.Pass(5)
			f.Unwell(leader)
			f.Agree(1, 2, 3)
			recovered := actortest.Events[*event.DiskRecovered](f)
			if len(recovered) != 1 || recovered[0].Member != leader || recovered[0].Duration <= c.overdue {
				t.Errorf("got %v, want one recovery of member %d", recovered, leader)
			}
			if n := len(stallsOf(f, leader)); n != 1 {
				t.Errorf("%d stalls are told of, want one", n)
			}
			for _, record := range []string{
				"[WARN]  raft: disk stalled: ", "waiting=" + c.overdue.String() + " stepped-down=true",
				"[INFO]  raft: disk recovered: ",
			} {
				if !strings.Contains(text.String(), record) {
					t.Errorf("%q is not logged in\n%s", record, &text)
				}
			}
		})
	}
}

func TestAFollowerWhoseDiskStallsSaysSo(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Store(follower).Slow = true
	f.Apply(leader, "a")
	f.Pass(19)
	f.Unwell(follower)
	f.Pass(1)
	f.Unwell(follower, raftpb.Problem_STORAGE_STALLED)
	f.Unwell(leader)
	if got := stallsOf(f, follower); len(got) != 1 || got[0].SteppedDown {
		t.Errorf("got %v, want one stall of a follower", got)
	}
}

func TestAStallInABacklogIsNoWarningUntilAWriteHangs(t *testing.T) {
	for hasBacklog, want := range map[bool]string{false: "[WARN] ", true: "[INFO] "} {
		f := actortest.NewFixture(t, 1, 2, 3)
		var text strings.Builder
		f.Configure = func(cfg *config.Config) {
			cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &text, Level: hclog.Info})
		}
		f.SpawnFounders()
		leader := f.Elect()
		follower := f.Others(leader)[0]
		f.Store(follower).Slow, f.Store(follower).HasBacklog = true, hasBacklog
		f.Apply(leader, "a")
		f.Pass(20)
		f.Unwell(follower, raftpb.Problem_STORAGE_STALLED)
		if want += " raft: disk stalled: "; !strings.Contains(text.String(), want) {
			t.Errorf("%q is not logged in\n%s", want, &text)
		}
		f.Store(follower).WriteAge = 3 * time.Second
		f.Pass(20)
		if got := strings.Count(text.String(), "[WARN]  raft: disk stalled: "); got != 1 {
			t.Errorf("after a write has hung: got %d warnings, want one:\n%s", got, &text)
		}
	}
}

func TestADiskThatMayTakeItsTimeIsNeverStalled(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.DiskStallTimeout = node.Unlimited }
	f.SpawnFounders()
	leader := f.Elect()
	f.Store(leader).Slow = true
	f.Propose(leader, "a")
	f.Settle()
	f.Pass(500)
	if s := f.Status(leader); s.Role != raftpb.Status_LEADER ||
		s.UnsyncedMs != 500*actortest.Step.Milliseconds() {
		t.Errorf("got %v", s)
	}
	f.Unwell(leader)
}

// The raft actor may hang itself. Then the status shows how long the disk takes.
func TestAStalledDiskIsSeenWithoutATurn(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) {
		c.ElectionTimeout, c.DiskStallTimeout = 10*time.Second, time.Second
	}
	f.SpawnFounders()
	f.Elect()
	f.Store(1).Slow = true
	f.Propose(1, "a")
	f.Settle()
	f.Hold(1, "")
	f.Pass(19)
	f.Unwell(1)
	f.Pass(1)
	f.Unwell(1, raftpb.Problem_STORAGE_STALLED)
	f.Store(1).Complete(100) // which the raft actor does not know
	f.Unwell(1)
	if s := f.Status(1); s.UnsyncedMs != 0 {
		t.Errorf("the oldest write is %d ms old, want none", s.UnsyncedMs)
	}
}

func TestStatusTellsWhatKeepsFiles(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Store(1).Set(func(s *actortest.Store) { s.Pinned = 12345 })
	if s := f.Status(1); s.PinnedBytes != 12345 {
		t.Errorf("got %d", s.PinnedBytes)
	}
}

// All syncs that may be under way are answered by one report, and whatever was wanted meanwhile is the next.
func TestOneReportLandsAllSyncs(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.SpawnFounders()
	f.Elect()
	f.Store(1).Slow = true
	var asked []*actortest.Inbox
	for range syncsMax + 50 {
		asked = append(asked, f.Propose(1, "a"))
		f.Settle()
	}
	f.Store(1).Complete(syncsMax)
	f.Settle()
	for _, in := range asked[:syncsMax] {
		actortest.Only[*raftpb.Proposed](f, in)
	}
	f.NoReply(asked[syncsMax])
	if n := f.Store(1).Waiting(); n != 1 {
		t.Errorf("%d syncs are under way, want one for all the rest", n)
	}
	f.Store(1).Complete(1)
	f.Settle()
	for _, in := range asked {
		actortest.Only[*raftpb.Proposed](f, in)
	}
}
