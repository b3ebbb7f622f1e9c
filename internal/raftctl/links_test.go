package raftctl

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestALeaderIsNotSpareIfItsFollowersDoNotReachEachOther(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.processes[1].Cut(g.processes[2])
		time.Sleep(2500 * time.Millisecond)
		g.expect(exitOK, "may lose no more members", "status", "--group", "g")
		g.expect(exitOK, "Member 2 has no connection to another voter", "status", "--group", "g")
		g.expect(exitFailed, "no connection", "status", "--group", "g", "--wait", "--timeout", "1s")
		g.expect(exitFailed, "do not reach each other", "members", "remove", "1", "--group", "g")

		g.processes[1].Heal()
		time.Sleep(3 * time.Second)
		g.expect(exitOK, "may lose 1 member", "status", "--group", "g")
		g.expect(exitOK, "", "members", "remove", "1", "--group", "g")
	})
}

// keepBusy proposes commands until the test ends.
func (g *sickGroup) keepBusy() {
	var writer sync.WaitGroup
	g.t.Cleanup(writer.Wait)
	writer.Go(func() {
		for ; g.t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			_, _ = g.values[0].Propose(g.t.Context(), 1)
		}
	})
}

func TestALeaderStaysRightAfterALinkHasBecomeSlow(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.keepBusy()
		g.processes[1].SetLink(simtest.Link{Delay: 300 * time.Millisecond})
		time.Sleep(time.Second)
		client := raft.NewClient(g.processes[0].System, g.values[0].PID())
		defer client.Close()
		err := client.RemoveMember(withDeadline(t), 1)
		if !errors.Is(err, raft.ErrFailedPrecondition) {
			t.Errorf("got %v, want ErrFailedPrecondition", err)
		}
	})
}

// Late replies keep a leader in office, but elect no new one.
func TestAVoterWithALongRoundTripIsNoSuccessor(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.processes[1].SetLink(simtest.Link{Delay: 240 * time.Millisecond})
		g.keepBusy()
		g.propose()
		g.expect(exitOK, "may lose no more members", "status", "--group", "g")
		g.expect(exitFailed, "speed up the links", "members", "remove", "1", "--group", "g")
		g.expect(exitFailed, "speed up the links", "members", "remove", "3", "--group", "g")
		_, _, stderr := ctl("process", "drain", "--insecure", "--at", g.processes[2].Address)
		if want := "slow or broken link: g\n"; !strings.HasSuffix(stderr, want) {
			t.Errorf("got %q, want %q", stderr, want)
		}
		g.processes[1].SetLink(simtest.Link{Delay: 150 * time.Millisecond})
		g.propose()
		g.expect(exitOK, "may lose 1 member", "status", "--group", "g")
	})
}

func TestADistantVoterIsNamedAndCostsOneSpare(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(5))
		g.processes[4].SetLink(simtest.Link{Delay: 240 * time.Millisecond})
		g.keepBusy()
		g.propose()
		g.expect(exitOK, "may lose 1 more member. The round trip from the leader to member 5",
			"status", "--group", "g")
		c := client.New(g.processes[0].System, g.values[0].PID())
		defer c.Close()
		err := c.TransferLeadershipFor(withDeadline(t), 5, raft.TransferLeadership_YIELD)
		if !errors.Is(err, raft.ErrFailedPrecondition) ||
			!strings.Contains(err.Error(), "too late") {
			t.Errorf("got %v, want the rejection of a voter whose replies are too late", err)
		}
	})
}

func TestALeaderStaysIfItsOnlyWorkingSuccessorIsCutOff(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(4))
		g.processes[3].Cut(g.processes[1:3]...)
		g.propose()
		g.expect(exitOK, "Member 4 has no connection", "status", "--group", "g")
		g.delays[1].Store(int64(time.Hour))
		g.delays[2].Store(int64(time.Hour))
		g.propose()
		g.expect(exitFailed, "do not reach each other", "members", "remove", "1", "--group", "g")
	})
}

// The followers keep their connections to the process of the missing voter.
func TestAMissingVoterInARunningProcessHidesNoBrokenLink(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(5))
		last := g.processes[4]
		for _, p := range g.processes {
			v, err := raftactor.Open(p.System, "other", p.Options,
				func(*int, int) (int, error) { return 0, nil })
			must(t, err)
			defer v.Close(t.Context())
		}
		must(t, g.values[4].Close(t.Context()))
		g.processes[1].Cut(last)
		g.propose()
		g.expect(exitOK, "may lose 1 more member", "status", "--group", "g")

		last.Heal()
		g.processes[1].Cut(g.processes[2:4]...)
		g.propose()
		g.expect(exitOK, "may lose no more members", "status", "--group", "g")
		g.expect(exitFailed, "do not reach each other", "members", "remove", "1", "--group", "g")
	})
}

func TestALostVoterIsNoBrokenLinkBetweenTheOthers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(5))
		g.processes[4].Kill()
		time.Sleep(3 * time.Second)
		g.expect(exitOK, "may lose 1 more member", "status", "--group", "g")
		g.expect(exitOK, "", "members", "remove", "5", "--group", "g")
		g.expect(exitOK, "all 4 answer", "status", "--group", "g")
		g.processes[1].Cut(g.processes[2])
		time.Sleep(3 * time.Second)
		g.expect(exitOK, "", "members", "remove", "1", "--group", "g")
	})
}

func TestADrainWarnsIfTheMajorityIsOutOfItsSight(t *testing.T) {
	simulate(t, func(t *testing.T) {
		w := simtest.Of(t)
		g, operator := startSickGroup(t, w.Processes(3)), w.Process()
		operator.Cut(g.processes[1])
		newSystem = func() *actor.ActorSystem { return operator.System }
		g.processes[2].Kill()
		g.propose()
		code, _, stderr := ctl("process", "drain", "--insecure", "--at", g.processes[0].Address)
		const want = "it is unknown whether 1 group"
		if code != exitOK || !strings.Contains(stderr, want) {
			t.Errorf("got %d and %q, want %q", code, stderr, want)
		}
	})
}

// Only the leader before the drain has timed the round trips.
func TestTheDrainOfALeaderWarnsOfADistantVoter(t *testing.T) {
	simulate(t, func(t *testing.T) {
		g := startSickGroup(t, simtest.Of(t).Processes(3))
		g.processes[1].SetLink(simtest.Link{Delay: 210 * time.Millisecond})
		time.Sleep(20 * time.Second)
		g.expect(exitOK, "to rely on a voter with a slow or broken link", "process", "drain")
	})
}
