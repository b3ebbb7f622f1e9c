package raftcluster

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

// A topology keeps Proto.Cluster's member list up to date. When the list drops a member, it closes
// the connection, which loses the requests and replies in flight. The topology therefore drops a
// member only after a delay.
type topology struct {
	cluster *cluster.Cluster
	listed  cluster.Members
	// missing measures, by ID, how long each listed member has been absent from the group's state.
	missing clock.Stopwatch[string]
}

// publishTopology updates the member list until ctx is done. It needs its own goroutine, because
// the list calls the application's event handlers.
func publishTopology(ctx context.Context, c *cluster.Cluster, r *routing.Router) {
	editGossip(c, r)
	t := &topology{cluster: c}
	var published *routing.View
	for v := r.Current(); clock.Wait(ctx, clock.Tick, v.Replaced) && !c.ActorSystem.IsStopped(); {
		if v = r.Current(); v.Epoch != 0 && (v != published || len(t.missing) > 0) && t.update(v) {
			published = v
		}
	}
}

// update updates the member list to a view. It returns false if the update has to wait.
func (t *topology) update(v *routing.View) bool {
	members := t.withLingering(membersIn(v.State))
	// Any update removes the members on remoting's block list, and gossip may block a member as soon
	// as it begins to leave. Postpone the update while a blocked member still has to be listed.
	if slices.ContainsFunc(members, func(m *cluster.Member) bool {
		return t.cluster.Remote.BlockList().IsBlocked(m.Id) &&
			t.cluster.MemberList.ContainsMemberID(m.Id) && !hasExpired(v.State, m.Id)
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

// withLingering adds the members that have left less than routing.Linger ago, unless a different
// member has taken their address.
func (t *topology) withLingering(members cluster.Members) cluster.Members {
	var missing []string
	for _, former := range t.listed {
		if slices.ContainsFunc(members, func(m *cluster.Member) bool {
			return m.Id == former.Id || m.Address() == former.Address()
		}) {
			continue
		}
		if missing = append(missing, former.Id); t.missing.Elapsed(former.Id) < routing.Linger {
			members = append(members, former)
		}
	}
	t.missing = t.missing.Next(missing)
	return members
}

func hasExpired(s *roster.State, name string) bool {
	return slices.ContainsFunc(s.Processes, func(p roster.Process) bool {
		return p.Name == name && p.HasEnded && !p.HasLeft()
	})
}

// membersIn returns the members for Proto.Cluster's list. It includes the processes whose leases
// have expired, because they may return.
func membersIn(s *roster.State) (members cluster.Members) {
	for _, p := range s.Processes {
		if p.HasLeft() || s.IsReplaced(p) {
			continue
		}
		// Member.Address joins the host and the port with a colon, so an IPv6 host must keep its
		// brackets.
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
