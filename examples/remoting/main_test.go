package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/remote/remoting"
)

func TestMain(m *testing.M) {
	if args, isChild := proctest.Settings[[]string](); isChild {
		os.Args = append(os.Args[:1], args...)
		main()
		return
	}
	m.Run()
}

// A terminal runs the program.
type terminal struct {
	*proctest.Process
	screen proctest.Log
}

func start(t *testing.T, k int, dir string, addresses []string) *terminal {
	id, term := fmt.Sprint(k+1), new(terminal)
	cmd := proctest.Child(t, []string{
		"-id", id, "-dir", dir + "/" + id, "-members", strings.Join(addresses, ", "),
	})
	cmd.Stdout = &term.screen
	term.Process = proctest.Start(t, "member "+id, cmd)
	return term
}

var appliedLine = regexp.MustCompile(`(?m)^applied: .*`)

// await waits for a line, and returns the applied ones.
func (term *terminal) await(t *testing.T, line string) []string {
	t.Helper()
	for began := time.Now(); time.Since(began) < 2*time.Minute; time.Sleep(20 * time.Millisecond) {
		if screen := term.screen.String(); strings.Contains(screen, line+"\n") {
			return appliedLine.FindAllString(screen, -1)
		}
	}
	t.Fatalf("got %s, want the line %q", &term.screen, line)
	return nil
}

// awaitLeader returns the position of a member's leader, once that differs from former.
func awaitLeader(t *testing.T, system *actor.ActorSystem, address string, k, former int) int {
	t.Helper()
	member := actor.NewPID(address, raft.Name("lines", raft.ID(k+1)))
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(20 * time.Millisecond) {
		reply, _ := system.Root.RequestFuture(member, &raft.GetStatus{}, time.Second).Result()
		if s, _ := reply.(*raft.Status); s.GetLeader() != 0 && int(s.Leader-1) != former {
			return int(s.Leader - 1)
		}
	}
	t.Fatalf("member %d has no new leader", k+1)
	return 0
}

// proposeMany is faster than typing, because its commands share their fsyncs.
func proposeMany(t *testing.T, client *raft.Client, count int) {
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var callers sync.WaitGroup
	for k := range count {
		callers.Go(func() {
			if _, err := client.Propose(ctx, fmt.Append(nil, "before ", k)); err != nil {
				t.Error(err)
			}
		})
	}
	callers.Wait()
}

// tooEarly matches the warning of a newer protoactor-go about a peer's message that arrives after
// the start of remoting, but before that of the transport. The peer repeats the message.
var tooEarly = regexp.MustCompile(`.*"EndpointReader failed to get local process" pid=raft-.*\n`)

func TestThreeProcessesShowTheSameLinesAfterTheLeaderIsKilled(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const count = 1100 // beyond the first credit
	dir := t.TempDir()
	addresses := []string{
		proxytest.FreeAddress(t), proxytest.FreeAddress(t), proxytest.FreeAddress(t),
	}
	var terminals []*terminal
	for k := range addresses {
		terminals = append(terminals, start(t, k, dir, addresses))
	}
	for _, term := range terminals {
		term.await(t, "ready: type a line, and it appears in all terminals")
		if log := tooEarly.ReplaceAllString(term.Log.String(), ""); log != "" {
			t.Errorf("got a log before the first line:\n%s", log)
		}
	}
	system := actor.NewActorSystem()
	r := remote.NewRemote(system, remote.Configure("127.0.0.1", 0, remoting.Prepare))
	r.Start()
	defer r.Shutdown(false)

	proposeMany(t, raft.NewClient(system, actor.NewPID(addresses[0], raft.Name("lines", 1))), count)

	leader := awaitLeader(t, system, addresses[0], 0, -1)
	terminals[leader].Kill()
	survivor := (leader + 1) % 3
	awaitLeader(t, system, addresses[survivor], survivor, leader)
	fmt.Fprintln(terminals[survivor].Input, "after")
	terminals[survivor].await(t, fmt.Sprint("that was line ", count+1))
	want := terminals[survivor].await(t, ": after")

	terminals[leader] = start(t, leader, dir, addresses)
	for k, term := range terminals {
		if got := term.await(t, ": after"); len(got) != count+1 || !slices.Equal(got, want) {
			t.Errorf("member %d: got %d lines, want the %d of the others", k+1, len(got), count+1)
		}
	}
}
