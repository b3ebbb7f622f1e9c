package raftcluster

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/cluster"
)

// publishTopology keeps Proto.Cluster's list of members up to date. It has a goroutine of its own,
// because the list calls the program's event handlers.
func publishTopology(ctx context.Context, c *cluster.Cluster, r *router) {
	// Gossip blocks a member when it begins to leave, often before the group knows. The next update
	// would close the connection to it, and lose the requests and replies of its last grains.
	isLeaving := func(p process) bool {
		return p.isDraining() || !p.HasEnded && c.Remote.BlockList().IsBlocked(p.Name)
	}
	var published *view
	for v := r.current(); wait(ctx, tick, v.replaced); {
		v = r.current()
		isCalm := now() > v.lingersUntil && !slices.ContainsFunc(v.Processes, isLeaving)
		if v != published && v.Epoch != 0 && (published == nil || isCalm) {
			c.MemberList.UpdateClusterTopology(v.members())
			published = v
		}
	}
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
