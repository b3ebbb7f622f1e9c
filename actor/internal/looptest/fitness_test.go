package looptest_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestALeaderWhoseMachineHangsHandsOver(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true
	f.Propose(leader, "a")
	f.Pass(int(1200 * time.Millisecond / actortest.Step))
	if s := f.Status(leader); s.Role == raftpb.Status_LEADER ||
		s.UnfitReason != causeMachineStalled {
		t.Fatalf("got %v, want a follower with the cause", s)
	}
	f.Apply(f.Leader(), "b")
	clear(f.Held)
	f.Pass(5)
	if got := f.Status(leader).UnfitReason; got != causeStalledRecently {
		t.Errorf("got the cause %q, want %q", got, causeStalledRecently)
	}
	f.Pass(int(5 * time.Second / actortest.Step))
	if got := f.Status(leader).UnfitReason; got != "" {
		t.Errorf("got the cause %q, want none", got)
	}
}

func TestALeaderWarnsOfItsMachinesStallsOnceAMinute(t *testing.T) {
	var out bytes.Buffer
	f := actortest.NewFixture(t, 1)
	logTo(f, &out, hclog.Warn)
	f.SpawnFounders()
	leader := f.Elect()
	for k, c := range []struct {
		pause    time.Duration
		warnings int
	}{{0, 1}, {10 * time.Second, 1}, {time.Minute, 2}} {
		for range c.pause / time.Second {
			f.Apply(leader, "a")
			f.Pass(int(time.Second / actortest.Step))
		}
		f.Hold(leader, "/applier")
		f.Propose(leader, "b")
		f.Until("the machine is stalled", func() bool {
			return f.Status(leader).UnfitReason == causeMachineStalled
		})
		clear(f.Held)
		if got := strings.Count(out.String(), "machine stalled"); got != c.warnings {
			t.Errorf("stall %d: got %d warnings, want %d", k+1, got, c.warnings)
		}
	}
}

func TestASpawnedMemberLeadsByItsPriority(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.Priority = []int{node.NeverLeads, 7, 3}[c.ID-1] }
	f.SpawnFounders()
	f.Elect()
	f.Pass(10)
	if got := f.Leader(); got != 2 {
		t.Errorf("got the leader %d, want 2", got)
	}
}

// The ticks of a suspension, or of a shortage of CPU, arrive together.
func TestLostTimeStallsNoMember(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Held[actorname.MemberName("g", leader)+"/applier"] = true
	f.Propose(leader, "a")
	f.Settle()
	f.Clock.Advance(time.Minute)
	f.Settle()
	if s := f.Status(leader); s.Role != raftpb.Status_LEADER || s.UnfitReason != "" {
		t.Errorf("got %v, want a fit leader", s)
	}
}
