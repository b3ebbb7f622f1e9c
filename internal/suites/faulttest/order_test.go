//go:build unix

package faulttest

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/remote/certs"
)

// orderTimeout is the RequestTimeout of the guide's program, and limits each wait of the test.
const orderTimeout = time.Minute

// A leaderFault begins a fault at a member, and returns the function that ends it.
type leaderFault func(g *numbersGroup, id uint64) (end func())

func killLeader(g *numbersGroup, id uint64) func() {
	g.processes[id].Kill()
	return func() { g.start(id) }
}

func freezeLeader(g *numbersGroup, id uint64) func() {
	g.processes[id].Pause()
	return g.processes[id].Resume
}

func drainLeader(g *numbersGroup, id uint64) func() {
	g.t.Log("the error of the drain:", g.ask(id, "drain")) // a busy machine may leave no fit member
	return func() {}
}

// An actor in this process sends numbers to three members in other processes. Each fault hits the
// member that leads and serves the subscription, and begins and ends while commands are in flight.
func TestAnActorsCommandsKeepTheirOrderAcrossProcesses(t *testing.T) {
	sampletest.SkipIfShort(t)
	t.Parallel()
	faults, perFault := []leaderFault{freezeLeader, killLeader, drainLeader}, 6_000
	if sampletest.Stride(2) == 1 {
		// The second freeze lasts while the other members take a snapshot and compact their logs.
		faults, perFault = append(faults, freezeLeader, killLeader), 20_000
	}
	g := newNumbersGroup(t)
	n := &numberer{
		value: g.value, markInterval: perFault / 4,
		marks: make(chan int, 4), complete: make(chan int, 1), failure: make(chan error, 1),
	}
	pid := g.system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return n }))
	defer g.system.Root.Stop(pid)
	await := func(progress chan int) {
		t.Helper()
		select {
		case <-progress:
		case err := <-n.failure:
			t.Fatal(err)
		case <-time.After(orderTimeout):
			t.Fatal("timed out waiting for the actor")
		}
	}
	await(n.complete)
	for k, begin := range faults {
		leader, start := g.leadFromSubscription(), time.Now()
		g.system.Root.Send(pid, allowUpTo((k+1)*perFault))
		await(n.marks)
		end := begin(g, leader)
		await(n.marks)
		await(n.marks)
		end()
		await(n.marks)
		await(n.complete)
		t.Logf("fault %d at member %d: %d commands in %v", k+1, leader, perFault, time.Since(start))
	}
	want := fmt.Sprint(numbers{Count: len(faults) * perFault})
	for id := range g.processes {
		if got := g.ask(id, "state"); got != want {
			t.Errorf("member %d has the state %s, want %s", id, got, want)
		}
	}
	if len(n.failure) > 0 {
		t.Error(<-n.failure)
	}
}

// A numbersGroup is three members with TLS in processes of their own, and a client in this one.
type numbersGroup struct {
	t             *testing.T
	dir, founders string
	processes     map[uint64]*proctest.Process
	system        *actor.ActorSystem
	value         *numbersValue
}

func newNumbersGroup(t *testing.T) *numbersGroup {
	g := &numbersGroup{
		t: t, dir: t.TempDir(), processes: map[uint64]*proctest.Process{},
		system: actor.NewActorSystem(),
	}
	authority, err := certs.OpenAuthority(g.dir)
	must(t, err)
	must(t, authority.WriteFiles(g.dir, "client", "raft://test"))
	var addresses, founders []string
	for k := range 3 {
		name, address := fmt.Sprint("db", k+1), proxytest.FreeAddress(t)
		must(t, authority.WriteFiles(g.dir, name, "raft://test/"+name, "127.0.0.1"))
		addresses = append(addresses, address)
		founders = append(founders, fmt.Sprint(k+1, "=", address))
	}
	g.founders = strings.Join(founders, ",")
	for k := range uint64(3) {
		g.start(k + 1)
	}
	g.value, err = raftactor.Connect(g.system, "numbers", strings.Join(addresses, ","),
		raftactor.Options{
			TLS:    filepath.Join(g.dir, "client"),
			Limits: raft.Limits{RequestTimeout: orderTimeout}, Logger: hclog.NewNullLogger(),
		}, addNumber)
	must(t, err)
	t.Cleanup(func() { must(t, g.value.Close(context.Background())) })
	return g
}

func (g *numbersGroup) start(id uint64) {
	name := fmt.Sprint("db", id)
	cfg := childConfig{IsNumbers: true, Options: raftactor.Options{
		ID: id, Founders: g.founders, Limits: raft.Limits{RetainEntries: 50_000}, // as in the guide
		Dir: filepath.Join(g.dir, name+".data"), TLS: filepath.Join(g.dir, name),
	}}
	g.processes[id] = proctest.Start(g.t, name, proctest.Child(g.t, cfg))
}

// ask sends a line to a member's process, and returns its answer.
func (g *numbersGroup) ask(id uint64, line string) (answer string) {
	g.t.Helper()
	p := g.processes[id]
	defer time.AfterFunc(orderTimeout, p.Kill).Stop()
	fmt.Fprintln(p.Input, line)
	if _, err := fmt.Fscanf(p.Output, "%q\n", &answer); err != nil {
		g.t.Fatalf("member %d does not answer %q: %v", id, line, err)
	}
	return answer
}

// leadFromSubscription waits until all members have caught up, and asks the leader to hand over to
// the member that serves the subscription. It returns the leader.
func (g *numbersGroup) leadFromSubscription() uint64 {
	for id := range g.processes {
		g.ask(id, "state")
	}
	ctx, cancel := context.WithTimeout(g.t.Context(), orderTimeout)
	defer cancel()
	for {
		leader, err := g.value.LeaderStatus(ctx)
		must(g.t, err)
		if leader.GetSubscribers() > 0 {
			return leader.Id
		}
		for id := range g.processes {
			if s, err := g.value.MemberStatus(ctx, id); err == nil && s.GetSubscribers() > 0 {
				g.ask(leader.Id, fmt.Sprint("transfer ", id))
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
}
