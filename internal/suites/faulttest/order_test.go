//go:build unix

package faulttest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
)

// orderTimeout is the RequestTimeout of the guide's program, and limits each wait of the test.
const orderTimeout = time.Minute

// A leaderFault begins a fault at a member, and returns the function that ends it.
type leaderFault func(g *numbersGroup, h *proctest.Host) (end func())

func killLeader(g *numbersGroup, h *proctest.Host) func() {
	h.Kill()
	return func() { g.start(h) }
}

func freezeLeader(g *numbersGroup, h *proctest.Host) func() {
	h.Pause()
	return h.Resume
}

func drainLeader(g *numbersGroup, h *proctest.Host) func() {
	// A busy machine may leave no fit member.
	g.t.Log("the error of the drain:", g.ask(h, "Drain", struct{}{}))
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
		t.Logf("fault %d at %v: %d commands in %v", k+1, leader, perFault, time.Since(start))
	}
	want := fmt.Sprint(numbers{Count: len(faults) * perFault})
	for _, h := range g.members {
		if got := g.ask(h, "State", struct{}{}); got != want {
			t.Errorf("%v has the state %s, want %s", h, got, want)
		}
	}
	if len(n.failure) > 0 {
		t.Error(<-n.failure)
	}
}

// A numbersGroup is three members with TLS in processes of their own, and a client in this one.
type numbersGroup struct {
	t       *testing.T
	members []*proctest.Host
	system  *actor.ActorSystem
	value   *numbersValue
}

func newNumbersGroup(t *testing.T) *numbersGroup {
	fleet := proctest.NewFleet(t, 3, proctest.WithTLS)
	g := &numbersGroup{t: t, members: fleet.Members(), system: actor.NewActorSystem()}
	for _, h := range g.members {
		g.start(h)
	}
	var err error
	g.value, err = raftactor.Connect(g.system, "numbers", proctest.Addresses(g.members),
		raftactor.Options{
			TLS:    fleet.AddClient().TLS,
			Limits: raft.Limits{RequestTimeout: orderTimeout}, Logger: hclog.NewNullLogger(),
		}, addNumber)
	must(t, err)
	t.Cleanup(func() { must(t, g.value.Close(context.Background())) })
	return g
}

func (g *numbersGroup) start(h *proctest.Host) {
	h.Start(proctest.Child(g.t, childConfig{IsNumbers: true, Options: raftactor.Options{
		ID: h.ID, Founders: h.Founders, Dir: h.Dir, TLS: h.TLS,
		Limits: raft.Limits{RetainEntries: 50_000}, // as in the guide
	}}))
}

// ask calls a method of a host's numbersMember.
func (g *numbersGroup) ask(h *proctest.Host, method string, argument any) string {
	g.t.Helper()
	answer, err := h.Call[string](method, argument, orderTimeout)
	must(g.t, err)
	return answer
}

// leadFromSubscription waits until all members have caught up, and asks the leader to hand over to
// the member that serves the subscription. It returns the leader.
func (g *numbersGroup) leadFromSubscription() (leader *proctest.Host) {
	for _, h := range g.members {
		g.ask(h, "State", struct{}{})
	}
	ctx, cancel := context.WithTimeout(g.t.Context(), orderTimeout)
	defer cancel()
	waittest.Until(g.t, "the leader serves the subscription", func() bool {
		status, err := g.value.LeaderStatus(ctx)
		must(g.t, err)
		leader = g.members[status.Id-1]
		if status.GetSubscribers() > 0 {
			return true
		}
		for _, h := range g.members {
			if s, err := g.value.MemberStatus(ctx, h.ID); err == nil && s.GetSubscribers() > 0 {
				g.ask(leader, "Transfer", h.ID)
			}
		}
		return false
	})
	return leader
}
