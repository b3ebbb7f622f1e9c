package raftcluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestAProcessThatRemotingDoesNotReachGetsNoShards(t *testing.T) {
	for _, reachesOthers := range []bool{true, false} {
		simtest.Run(t, func(t *testing.T, _ *simtest.World) {
			options, kind := founders(t, 3, 0), newKind(nil)
			nodes := startAll(t, options, kind)
			hidden := configure(t, joiner(t, options[0]), cluster.WithKinds(kind))
			hidden.isUnreachable.Store(true)
			hidden.isWalledIn.Store(!reachesOthers)
			hidden.startSimulated(t, true)
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			err, want := hidden.provider.Ready(ctx), "this process at "+hidden.ActorSystem.Address()
			if !strings.Contains(fmt.Sprint(err), want) ||
				hidden.provider.activator.NewestLease() != nil {
				t.Errorf("got %v, want no lease and %q", err, want)
			}
			group, _ := hidden.provider.Group(t.Context())
			err = group.Health(t.Context())
			if !errors.Is(err, raft.ErrNotReady) || errors.Is(err, raft.ErrNotLive) {
				t.Errorf("got the health %v, want a process that lives and is not ready", err)
			}

			hidden.isUnreachable.Store(false)
			hidden.isWalledIn.Store(false)
			settle(t, append(nodes, hidden)...)
			if err := group.Health(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestAProcessThatRemotingStopsReachingHandsItsShardsOver(t *testing.T) {
	for _, count := range []int{2, 3} {
		simtest.Run(t, func(t *testing.T, _ *simtest.World) {
			nodes := startAll(t, founders(t, count, 0), newKind(nil))
			hidden, grain := nodes[0], nodes[0].grain()
			hidden.isUnreachable.Store(true)
			hidden.awaitProblem(t, "this process at "+hidden.ActorSystem.Address())
			nodes[1].awaitProblem(t, "the process at "+hidden.ActorSystem.Address())
			settle(t, nodes[1:]...)
			nodes[1].token(t, grain)

			hidden.isUnreachable.Store(false)
			settle(t, nodes...)
			for _, n := range nodes {
				n.awaitHealth(t)
			}
		})
	}
}

// Gossip needs real remoting.
func TestAJoinerIsListedWhileAnotherProcessLeaves(t *testing.T) {
	t.Parallel()
	stopping, saved := make(chan struct{}), make(chan struct{})
	first := founders(t, 1, patience)[0]
	n, second := start(t, first), joiner(t, first)
	second.DrainTimeout = 2 * patience
	leaver := start(t, second, cluster.NewKind("k", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Stopping); ok {
			close(stopping)
			<-saved
		}
	})))
	topologies := make(chan *cluster.ClusterTopology, 10)
	n.ActorSystem.EventStream.Subscribe(func(event any) {
		if topology, ok := event.(*cluster.ClusterTopology); ok {
			topologies <- topology
		}
	})
	settle(t, n, leaver)
	leaver.Get("g", "k")
	left := make(chan struct{})
	go func() {
		defer close(left)
		leaver.Shutdown(true)
	}()
	<-stopping
	defer func() { close(saved); <-left }()
	start(t, joiner(t, first))
	for timeout := time.After(patience); ; {
		select {
		case topology := <-topologies:
			if len(topology.Members) == 3 {
				return
			}
		case <-timeout:
			t.Fatal("the list does not have the joiner beside the process that leaves")
		}
	}
}

func TestTheShardsOfACrashedProcessMoveIfRemotingDoesNotReachItsSuccessor(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.restartHidden(e.machines[2], e.crash)
		settle(e.T, e.running()[:2]...)
	})
}

func TestAProcessThatRemotingDoesNotReachLeadsNoGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, hide := range map[string]func(*estate, *machine){
		"from its start": func(e *estate, m *machine) { e.restartHidden(m, e.stop) },
		"later":          func(_ *estate, m *machine) { m.node.isUnreachable.Store(true) },
	} {
		t.Run(name, func(t *testing.T) {
			simulateOperator(t, func(o operator) {
				hidden := o.machines[2]
				hide(o.estate, hidden)
				time.Sleep(20 * time.Second)
				for k := range 16 {
					o.call(fmt.Sprint("grain", k), "add 1")
				}
				if got := o.countLedBy(hidden); got != 0 {
					o.Errorf("the process leads %d groups, want none", got)
				}

				hidden.node.isUnreachable.Store(false)
				o.awaitHealth()
				time.Sleep(spreadTime)
				if o.countLedBy(hidden) == 0 {
					o.Error("the process leads no group after its recovery")
				}
			})
		})
	}
}

// countLedBy returns the number of groups that a machine leads, including the cluster's group.
func (e *estate) countLedBy(m *machine) (count int) {
	if s, _ := m.node.provider.group().Status(e.Context()); s.GetRole() == raft.Status_LEADER {
		count++
	}
	for _, p := range e.machines[0].node.provider.router.Current().Copies.Partitions {
		if p.System == m.System.ID {
			count++
		}
	}
	return count
}
