package raftcluster

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/cluster"
)

// A topology keeps Proto.Cluster's list of members up to date. The list closes the connection to a
// member that it drops, which loses the requests and replies on the way.
type topology struct {
	cluster *cluster.Cluster
	listed  cluster.Members
	// missing has the listed members that the group no longer has, by ID.
	missing stopwatch[string]
}

// publishTopology has a goroutine of its own, because the list calls the program's event handlers.
func publishTopology(ctx context.Context, c *cluster.Cluster, r *router) {
	t := &topology{cluster: c}
	var published *view
	for v := r.current(); wait(ctx, tick, v.replaced) && !c.ActorSystem.IsStopped(); {
		if v = r.current(); v.Epoch != 0 && (v != published || len(t.missing) > 0) && t.update(v) {
			published = v
		}
	}
}

// update reports whether the list is that of a view.
func (t *topology) update(v *view) bool {
	members := t.withLingering(v.members())
	// The list drops blocked members. Gossip may block one when it begins to leave.
	if slices.ContainsFunc(members, func(m *cluster.Member) bool {
		return t.cluster.Remote.BlockList().IsBlocked(m.Id) &&
			t.cluster.MemberList.ContainsMemberID(m.Id) && !v.hasExpired(m.Id)
	}) {
		return false
	}
	isSame := func(a, b *cluster.Member) bool { return a.Id == b.Id }
	if !slices.EqualFunc(members, t.listed, isSame) {
		t.listed = members
		t.cluster.MemberList.UpdateClusterTopology(slices.Clone(members))
	}
	return true
}

// withLingering adds the members that have just gone, unless another one has their address.
func (t *topology) withLingering(members cluster.Members) cluster.Members {
	var missing []string
	for _, former := range t.listed {
		if slices.ContainsFunc(members, func(m *cluster.Member) bool {
			return m.Id == former.Id || m.Address() == former.Address()
		}) {
			continue
		}
		if missing = append(missing, former.Id); t.missing.elapsed(former.Id) < linger {
			members = append(members, former)
		}
	}
	t.missing = t.missing.next(missing)
	return members
}

// silenceGossip keeps a process that shuts down from telling the others at once. They would block
// it while it still has grains, and could then list no new member without dropping it.
func silenceGossip(c *cluster.Cluster) {
	gossip := c.ActorSystem.NewLocalPID(c.Gossip.GossipActorName)
	c.ActorSystem.Root.Send(gossip, &cluster.ClusterTopology{})
}

func (s *state) hasExpired(name string) bool {
	return slices.ContainsFunc(s.Processes, func(p process) bool {
		return p.Name == name && p.HasEnded && !p.hasLeft()
	})
}

// members includes the processes whose leases have expired, because they may return.
func (s *state) members() (members cluster.Members) {
	for _, p := range s.Processes {
		if p.hasLeft() || s.isReplaced(p) {
			continue
		}
		// Member.Address joins the two by a colon, so an IPv6 host keeps its brackets.
		address := p.Applicant.Address
		_, portText, _ := net.SplitHostPort(address)
		port, _ := strconv.Atoi(portText)
		members = append(members, &cluster.Member{
			Id: p.Name, Host: strings.TrimSuffix(address, ":"+portText), Port: int32(port),
			Kinds: p.Applicant.Kinds,
		})
	}
	return members
}
