package driver

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// An addressBook knows where the other members can be reached.
type addressBook struct {
	*core.Member

	// unreachable are the members to which the transport has no connection.
	unreachable []node.ID
	// stopped are the members whose last envelope was their goodbye.
	stopped []node.ID
	// disconnected is node.Fitness.Disconnected. Unlike unreachable, it also follows
	// the members from which no message comes.
	disconnected uint64
	// listening is the transport's report, and reportedListening the one that the node has.
	listening, reportedListening node.PeersListening
	// hasMoved: the configuration has another address for this member.
	hasMoved bool
	// moved has the new addresses of members, by their addresses in the configuration.
	moved map[loggedAddress]string
	// linked are the members that the transport knows. removed are earlier ones, which the leader
	// still tells of their removal.
	linked, removed []node.Member
}

// A loggedAddress is the address that a configuration has for a member.
type loggedAddress struct {
	ID      node.ID
	Address string
}

// pidAt returns the raft actor of another member: in this actor system or, with remoting, at its
// address. Otherwise it returns nil: without remoting, the PIDs of two actor
// systems look the same.
func (b *addressBook) pidAt(id node.ID, address string) *actor.PID {
	pid := actor.NewPID(b.Self.Address, process.MemberName(b.Config.Group, id))
	if _, here := b.System.ProcessRegistry.GetLocal(pid.Id); here {
		return pid
	}
	if pid.Address = address; pid.Address == "" || b.Self.Address == process.LocalAddress {
		return nil
	}
	return pid
}

// reachesLeader reports whether the member knows a leader and has a connection to it.
func (b *addressBook) reachesLeader() bool {
	leader := b.Node.Leader()
	return leader != node.None && !slices.Contains(b.unreachable, leader)
}

// ownChange returns the request that records the address of this member if it has moved, or nil.
func (b *addressBook) ownChange() *request.Request {
	transport := b.Transport.Addressed
	if transport == nil || !b.IsIn(b.Node.Configuration()) || b.Node.Leader() == node.None ||
		b.addressOf(b.Config.ID) == transport.Address() {
		return nil
	}
	return &request.Request{Kind: request.Change, Change: &node.AddMember{
		ID: b.Config.ID, Address: transport.Address(), Incarnation: b.Node.Status().Incarnation,
	}}
}

// configuration returns the newest configuration, with the addresses at which this member looks for
// the others. All members may have moved since the configuration was written.
func (b *addressBook) configuration() node.Configuration {
	c := b.Node.Configuration()
	c.Members = slices.Clone(c.Members)
	for i, m := range c.Members {
		c.Members[i].Address = b.addressOf(m.ID)
	}
	return c
}

func (b *addressBook) addressOf(id node.ID) string {
	m, ok := b.Node.Configuration().Member(id)
	if !ok && b.Node.Role() == node.Leader {
		m, _ = node.Configuration{Members: b.removed}.Member(id)
	}
	return cmp.Or(b.moved[loggedAddress{ID: id, Address: m.Address}], m.Address)
}

// setReachable records that a member was heard from.
func (b *addressBook) setReachable(peer node.ID) {
	isPeer := func(id node.ID) bool { return id == peer }
	b.unreachable = slices.DeleteFunc(b.unreachable, isPeer)
	b.stopped = slices.DeleteFunc(b.stopped, isPeer)
}

// setUnreachable records that the transport has lost the connection to a member.
func (b *addressBook) setUnreachable(peer node.ID) {
	_, isMember := b.Node.Configuration().Member(peer)
	if isMember && !slices.Contains(b.unreachable, peer) {
		b.unreachable = append(b.unreachable, peer)
	}
}

// setStopped records that a member has said goodbye.
func (b *addressBook) setStopped(peer node.ID) {
	if _, isMember := b.Node.Configuration().Member(peer); isMember {
		b.stopped = append(b.stopped, peer)
	}
}

// isAbsent reports whether a member has stopped, or cannot be reached.
func (b *addressBook) isAbsent(peer node.ID) bool {
	return slices.Contains(b.unreachable, peer) || slices.Contains(b.stopped, peer)
}

// membershipChanged drops the moves that the configuration has recorded.
func (b *addressBook) membershipChanged() {
	peers := b.Node.Status().Peers
	b.removed = slices.DeleteFunc(slices.Concat(b.linked, b.removed), func(m node.Member) bool {
		return !slices.ContainsFunc(peers, func(p node.PeerStatus) bool {
			return p.ID == m.ID && p.Removed
		})
	})
	maps.DeleteFunc(b.moved, func(old loggedAddress, _ string) bool {
		m, _ := b.Node.Configuration().Member(old.ID)
		return m.Address != old.Address
	})
	b.configureLink() // an older configuration may be committed now
}

// move records the new address of a member.
func (b *addressBook) move(m node.Member, address string) {
	b.moved[loggedAddress{ID: m.ID, Address: m.Address}] = address
	b.configureLink()
}

// configureLink passes the members with their current addresses to the transport.
func (b *addressBook) configureLink() {
	c := b.configuration()
	if !b.IsIn(c) && b.Node.Status().Group == 0 {
		// A new member catches up. Its leader may have had another address or system back then.
		c = node.Configuration{}
	}
	b.linked = c.Members
	b.Link.Configure(c)
	b.updateConnectivity()
	transport := b.Transport.Addressed
	own, isMember := c.Member(b.Config.ID)
	b.hasMoved = transport != nil && isMember && own.Address != transport.Address()
}

func (b *addressBook) updateConnectivity() {
	if link := b.OwnLink; link != nil {
		b.disconnected, b.listening.Members = link.Disconnected(), link.Listening()
	}
}
