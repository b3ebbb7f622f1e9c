package remotetest

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	raftremote "example.com/raftactor/remote"
)

// A client in a process without a port uses a group in all ways.
func TestClientNeedsNoPort(t *testing.T) {
	t.Parallel()
	g := startGroup(t, nil)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if got := g.propose(); got != 2 {
		t.Errorf("the machine has counted %d commands, want 2", got)
	}
	linearizable, err := g.client.Query(ctx, nil)
	if err != nil || linearizable.Data[7] != 2 {
		t.Errorf("query: got %v, %v, want 2 commands", linearizable.Data, err)
	}
	if r, err := g.client.QueryLocal(ctx, nil, linearizable.Index); err != nil || r.Data[7] != 2 {
		t.Errorf("local query: got %v, %v, want 2 commands", r.Data, err)
	}
	for id := range g.processes {
		s, err := g.client.Status(ctx, g.pid(id+1))
		if err != nil || s.Id != uint64(id+1) {
			t.Errorf("status of member %d: got %v, %v", id+1, s, err)
		}
		if _, err := g.client.Ready(ctx, g.pid(id+1)); err != nil {
			t.Errorf("member %d is not ready: %v", id+1, err)
		}
	}
	commands := 0
	for _, err := range g.client.Applied(ctx, 1) {
		check(t, err)
		if commands++; commands == 2 {
			break
		}
	}
}

// A client continues when its member ends, and learns of the others by itself.
func TestClientContinuesWithoutItsMember(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(g *group, id int){
		"killed":  func(g *group, id int) { g.processes[id-1].Kill() },
		"stopped": func(g *group, id int) { g.processes[id-1].Stop() },
		"silent": func(g *group, id int) {
			g.proxies[id-1].Silence(0, true)
			g.proxies[id-1].Silence(1, true)
		},
		"removed": func(g *group, id int) { check(g, g.client.RemoveMember(g.Context(), raft.ID(id))) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startGroup(t, nil)
			member := g.leader()
			_, _, client := startClient(t, "", g.pid(member))
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			if _, err := client.Propose(ctx, nil); err != nil {
				t.Fatal(err)
			}
			lose(g, member)
			if _, err := client.Propose(ctx, nil); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// When a leader's machine falls silent, a request that a follower has passed on to it goes to the
// next leader as soon as there is one.
func TestRequestsSurviveASilentLeader(t *testing.T) {
	t.Parallel()
	var times []time.Duration
	for range *silences {
		g := startGroup(t, nil)
		leader := g.leader()
		_, _, client := startClient(t, "", g.pid(leader%3+1))
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		for range 10 {
			if _, err := client.Propose(ctx, nil); err != nil {
				t.Fatal(err)
			}
		}
		g.processes[leader-1].Pause()
		start := time.Now()
		if _, err := client.Propose(ctx, nil); err != nil {
			t.Fatal(err)
		}
		times = append(times, time.Since(start).Round(time.Millisecond))
		for _, p := range g.processes {
			p.Kill()
		}
	}
	slices.Sort(times)
	t.Logf("a request takes %v when the leader falls silent, at most %v", times[len(times)/2], times[len(times)-1])
}

var silences = flag.Int("silences", 1, "number of rounds of TestRequestsSurviveASilentLeader")

// A reply finds its way if an actor has forwarded the request of another system.
func TestForwardedMessagesAreAnswered(t *testing.T) {
	t.Parallel()
	g := startGroup(t, nil)
	target := g.pid(g.leader())
	forwarder := g.system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*raft.Propose); ok {
			ctx.Forward(target)
		}
	}))
	reply, err := g.system.Root.RequestFuture(forwarder, &raft.Propose{}, patience).Result()
	if _, ok := reply.(*raft.Proposed); !ok {
		t.Errorf("got %v, %v", reply, err)
	}
}

func TestErrorsHaveTheCauseOfAFailedConnection(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	h := startHost(t, nil)
	plain, err := raftremote.Start(newSystem(),
		raftremote.Config{Listen: "127.0.0.1:0", Insecure: true})
	check(t, err)
	defer plain.Stop(h.ctx)
	h.authority.Validity = -time.Second
	check(t, h.authority.WriteFiles(h.dir, "old", "raft://c/old", "127.0.0.1"))
	expired, err := tls.Listen("tcp", "127.0.0.1:0", h.config("old"))
	check(t, err)
	defer expired.Close()
	go func() {
		for c, err := expired.Accept(); err == nil; c, err = expired.Accept() {
			_, _ = c.Read(make([]byte, 1))
			c.Close()
		}
	}()
	for cause, test := range map[string]struct{ certificate, address string }{
		"unknown authority":  {newCertificates(t).path("client"), h.pid.Address},
		"requires TLS":       {"", h.pid.Address},
		"without TLS":        {h.path("client"), plain.Address()},
		"was valid until":    {h.path("client"), expired.Addr().String()},
		"belongs to cluster": {h.path("stranger"), h.pid.Address},
		"connection refused": {"", "127.0.0.1:1"},
	} {
		pid := actor.NewPID(test.address, h.pid.Id)
		_, _, client := startClient(t, test.certificate, pid)
		if _, err := client.Status(h.ctx, pid); !strings.Contains(fmt.Sprint(err), cause) {
			t.Fatalf("got %v, want %q", err, cause)
		}
		poller.Until(t, "the error of a proposal has "+cause, func() bool {
			ctx, cancel := context.WithTimeout(h.ctx, 50*time.Millisecond)
			defer cancel()
			_, err := client.Propose(ctx, nil)
			return errors.Is(err, raft.ErrNotApplied) && strings.Contains(err.Error(), cause)
		})
	}
}

func TestTheErrorForAnUnknownGroupListsAllowedOnes(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	h := startHost(t, func(_ raftremote.Identity, r raftremote.Request) error {
		if r.Group == "secret" {
			return errors.New("no access")
		}
		return nil
	})
	h.spawn("secret")
	h.spawn("chat")
	_, _, client := startClient(t, h.path("client"), h.address("typo"))
	_, err := client.Status(h.ctx, h.address("typo"))
	if !errors.Is(err, raft.ErrStopped) || !strings.Contains(err.Error(), `there: "chat", "g"`) ||
		strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want the groups chat and g", err)
	}
}
