package raftcluster

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
)

// awaitGossip waits until gossip has a value for a key from exactly some processes.
func (n *node) awaitGossip(t *testing.T, key string, from ...*node) {
	t.Helper()
	var want []string
	for _, other := range from {
		want = append(want, other.ActorSystem.ID)
	}
	slices.Sort(want)
	waittest.Retry(t, func() error {
		values, err := n.Gossip.GetState(key)
		if got := slices.Sorted(maps.Keys(values)); err != nil || !slices.Equal(got, want) {
			return fmt.Errorf("got %q from %q and %v, want it from %q", key, got, err, want)
		}
		return nil
	})
}

func TestGossipForgetsADepartedMemberAndKeepsTheOthers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	first := founders(t, 1, patience)[0]
	n := start(t, first)
	stayer, leaver := start(t, joiner(t, first)), start(t, joiner(t, first))
	for _, other := range []*node{stayer, leaver} {
		other.Gossip.SetState("color", wrapperspb.String("red"))
	}
	settle(t, n, stayer, leaver)
	n.awaitGossip(t, "color", stayer, leaver)
	leaver.Shutdown(true)
	n.awaitGossip(t, "color", stayer)
	stayer.awaitGossip(t, cluster.HeartbeatKey, n, stayer)
}

// A member of the last release passes on the states of members that have long departed.
func TestGossipKeepsAnUnknownMemberOnlyForAWhile(t *testing.T) {
	simulate(t, 1, func(e *estate) {
		n := e.machines[0].node
		pruner := &gossipPruner{cluster: n.Cluster, router: n.provider.router}
		own := n.ActorSystem.ID
		gossip := &cluster.GossipState{
			Members: map[string]*cluster.GossipMemberState{own: {}, "unknown": {}},
		}
		for _, want := range []int{2, 2, 1} {
			if pruner.prune(gossip); len(gossip.Members) != want || gossip.Members[own] == nil {
				e.Errorf("got %v, want %d states with the own one", gossip.Members, want)
			}
			time.Sleep(strangerTime * 2 / 3)
		}
	})
}
