package raftcluster

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

// strangerTime is how long gossip keeps the state of an actor system that this process has never
// seen in the cluster. Gossip may be faster than the log, and sends each value only once.
const strangerTime = 10 * time.Second

// A gossipPruner deletes the states of departed members from Proto.Cluster's gossip.
//
// Gossip never deletes a member's state, passes all states on to each new member, and keeps an
// offset for each pair of a receiver and a state. Its memory would grow with the square of the
// number of restarts, even across deployments. The only public way to the states is a consensus
// check, which the gossip actor calls with them after each heartbeat. That actor owns the pruner.
type gossipPruner struct {
	cluster *cluster.Cluster
	router  *routing.Router
	// strangers measures, by ID, how long each actor system has had a state without being in the
	// cluster.
	strangers clock.Stopwatch[string]
}

// editGossip installs a gossipPruner and withdrawDepartures, unless the process is a client, which
// has no gossip.
func editGossip(c *cluster.Cluster, r *routing.Router) {
	if _, isRunning := c.ActorSystem.ProcessRegistry.GetLocal(c.Gossip.GossipActorName); !isRunning {
		return
	}
	pruner := &gossipPruner{cluster: c, router: r}
	for key, edit := range map[string]func(*cluster.GossipState){
		cluster.HeartbeatKey: pruner.prune, cluster.GracefullyLeftKey: withdrawDepartures,
	} {
		check := newGossipCheck(cluster.NewConsensusCheck, key, edit)
		c.ActorSystem.Root.Send(c.ActorSystem.NewLocalPID(c.Gossip.GossipActorName),
			&cluster.AddConsensusCheck{ID: "raftcluster-" + key, Check: &check})
	}
}

// withdrawDepartures deletes the announcement with which Cluster.Shutdown begins, before gossip
// sends it. The other processes would block the member while it still has grains: they would drop
// it from their lists, and in newer versions of Proto.Actor also reject its replies.
func withdrawDepartures(gossip *cluster.GossipState) {
	for _, member := range gossip.Members {
		delete(member.GetValues(), cluster.GracefullyLeftKey)
	}
}

// newGossipCheck returns a check that calls f after each change of a key. It exists so that the
// compiler infers M, which Proto.Cluster does not export, from newCheck.
func newGossipCheck[M any, F ~func(*cluster.GossipState, M)](
	newCheck func([]string, F) cluster.ConsensusCheck, key string, f func(*cluster.GossipState),
) cluster.ConsensusCheck {
	return newCheck([]string{key}, func(s *cluster.GossipState, _ M) { f(s) })
}

func (g *gossipPruner) prune(gossip *cluster.GossipState) {
	v := g.router.Current()
	if v.Epoch == 0 { // the members are not known
		return
	}
	var strangers []string
	for id := range gossip.Members {
		isPresent := func(p roster.Process) bool { return p.Applicant.System == id && !p.HasLeft() }
		switch {
		case id == g.cluster.ActorSystem.ID, slices.ContainsFunc(v.Processes, isPresent):
		case g.cluster.Remote.BlockList().IsBlocked(id), g.strangers.Elapsed(id) > strangerTime:
			delete(gossip.Members, id)
		default:
			strangers = append(strangers, id)
		}
	}
	g.strangers = g.strangers.Next(strangers)
}
