package peers

import (
	"cmp"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// An AddressBook knows where the other members can be reached.
type AddressBook struct {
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

// NewAddressBook returns the address book of a member.
func NewAddressBook(m *core.Member) *AddressBook {
	return &AddressBook{Member: m, moved: map[loggedAddress]string{}}
}

// PIDAt returns the raft actor of another member: in this actor system or, with remoting, at its
// address. Otherwise it returns nil: without remoting, the PIDs of two actor
// systems look the same.
func (b *AddressBook) PIDAt(id node.ID, address string) *actor.PID {
	pid := actor.NewPID(b.Self.Address, process.MemberName(b.Config.Group, id))
	if _, here := b.System.ProcessRegistry.GetLocal(pid.Id); here {
		return pid
	}
	if pid.Address = address; pid.Address == "" || b.Self.Address == process.LocalAddress {
		return nil
	}
	return pid
}

// ReachesLeader reports whether the member knows a leader and has a connection to it.
func (b *AddressBook) ReachesLeader() bool {
	leader := b.Node.Leader()
	return leader != node.None && !slices.Contains(b.unreachable, leader)
}

// configuration returns the newest configuration, with the addresses at which this member looks for
// the others. All members may have moved since the configuration was written.
func (b *AddressBook) configuration() node.Configuration {
	c := b.Node.Configuration()
	c.Members = slices.Clone(c.Members)
	for i, m := range c.Members {
		c.Members[i].Address = b.AddressOf(m.ID)
	}
	return c
}

func (b *AddressBook) AddressOf(id node.ID) string {
	m, ok := b.Node.Configuration().Member(id)
	if !ok && b.Node.Role() == node.Leader {
		m, _ = node.Configuration{Members: b.removed}.Member(id)
	}
	return cmp.Or(b.moved[loggedAddress{ID: id, Address: m.Address}], m.Address)
}

// SetReachable records that a member was heard from.
func (b *AddressBook) SetReachable(peer node.ID) {
	isPeer := func(id node.ID) bool { return id == peer }
	b.unreachable = slices.DeleteFunc(b.unreachable, isPeer)
	b.stopped = slices.DeleteFunc(b.stopped, isPeer)
}

// SetUnreachable records that the transport has lost the connection to a member.
func (b *AddressBook) SetUnreachable(peer node.ID) {
	_, isMember := b.Node.Configuration().Member(peer)
	if isMember && !slices.Contains(b.unreachable, peer) {
		b.unreachable = append(b.unreachable, peer)
	}
}

// SetStopped records that a member has said goodbye.
func (b *AddressBook) SetStopped(peer node.ID) {
	if _, isMember := b.Node.Configuration().Member(peer); isMember {
		b.stopped = append(b.stopped, peer)
	}
}

// IsAbsent reports whether a member has stopped, or cannot be reached.
func (b *AddressBook) IsAbsent(peer node.ID) bool {
	return slices.Contains(b.unreachable, peer) || slices.Contains(b.stopped, peer)
}

// OnMembershipChanged drops the moves that the configuration has recorded.
func (b *AddressBook) OnMembershipChanged() {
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
	b.ConfigureLink() // an older configuration may be committed now
}

// Move records the new address of a member.
func (b *AddressBook) Move(m node.Member, address string) {
	b.moved[loggedAddress{ID: m.ID, Address: m.Address}] = address
	b.ConfigureLink()
}

// ConfigureLink passes the members with their current addresses to the transport.
func (b *AddressBook) ConfigureLink() {
	c := b.configuration()
	if !b.IsIn(c) && b.Node.Status().Group == 0 {
		// A new member catches up. Its leader may have had another address or system back then.
		c = node.Configuration{}
	}
	b.linked = c.Members
	b.Link.Configure(c)
	b.UpdateConnectivity()
	transport := b.Transport.Addressed
	own, isMember := c.Member(b.Config.ID)
	b.hasMoved = transport != nil && isMember && own.Address != transport.Address()
}

func (b *AddressBook) UpdateConnectivity() {
	if link := b.OwnLink; link != nil {
		b.disconnected, b.listening.Members = link.Disconnected(), link.Listening()
	}
}

// ReportListening informs the node if the set of listening peers has changed.
func (b *AddressBook) ReportListening() {
	if b.listening != b.reportedListening {
		b.reportedListening = b.listening
		b.Step(&b.reportedListening)
	}
}

// Unreachable returns the members to which the transport has no connection. The caller must not
// change or keep the slice.
func (b *AddressBook) Unreachable() []node.ID { return b.unreachable }

// Disconnected returns the value for node.Fitness.Disconnected.
func (b *AddressBook) Disconnected() uint64 { return b.disconnected }

// HasMoved reports whether this member runs at a different address than its configuration lists.
func (b *AddressBook) HasMoved() bool { return b.hasMoved }
