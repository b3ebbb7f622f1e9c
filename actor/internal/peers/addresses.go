package peers

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
)

// An AddressBook records the address of each peer, and whether the peer is reachable.
type AddressBook struct {
	*core.Member

	// unreachable lists the members to which the transport has lost its connection. A member is
	// removed from the list when a message from it arrives.
	unreachable []node.ID
	// stopped lists the members that announced in their latest envelope that they are stopping.
	stopped []node.ID
	// disconnected has bit k set if the transport has no connection to Members[k] of the
	// configuration. The list unreachable may be stale: only a message from the peer clears an
	// entry, and followers rarely send each other messages.
	disconnected uint64
	// listening is the set of peers at whose addresses a process accepts messages, according to the
	// transport.
	listening node.PeersListening
	// reportedListening is the value of listening that the node last received.
	reportedListening node.PeersListening
	// hasMoved is true if this member runs at a different address than the configuration lists.
	hasMoved bool
	// moved maps a member's outdated address in the configuration to its new address.
	moved map[loggedAddress]string
	// linked lists the members that ConfigureLink last passed to the transport.
	linked []node.Member
	// removed lists the former members that the leader still has to notify of their removal.
	removed []node.Member
}

// A loggedAddress is a member's address as a configuration in the log lists it.
type loggedAddress struct {
	ID      node.ID
	Address string
}

// NewAddressBook returns the address book of a member.
func NewAddressBook(m *core.Member) *AddressBook {
	return &AddressBook{Member: m, moved: map[loggedAddress]string{}}
}

// PIDAt returns the PID of a peer's raft actor. It looks in this actor system first, and otherwise
// returns a remote PID at address. A remote PID needs an address and Proto.Actor's remoting, so
// PIDAt returns nil if either is missing.
func (b *AddressBook) PIDAt(id node.ID, address string) *actor.PID {
	pid := actor.NewPID(b.Self.Address, actorname.MemberName(b.Config.Group, id))
	if _, here := b.System.ProcessRegistry.GetLocal(pid.Id); here {
		return pid
	}
	if pid.Address = address; pid.Address == "" || b.Self.Address == delivery.NoAddress {
		return nil
	}
	return pid
}

// ReachesLeader reports whether the member knows a leader and has a connection to it.
func (b *AddressBook) ReachesLeader() bool {
	leader := b.Node.Leader()
	return leader != node.None && !slices.Contains(b.unreachable, leader)
}

// configuration returns a copy of the newest configuration with each member's current address. Any
// member may have moved since the configuration was written.
func (b *AddressBook) configuration() node.Configuration {
	c := b.Node.Configuration()
	c.Members = slices.Clone(c.Members)
	for i, m := range c.Members {
		c.Members[i].Address = b.AddressOf(m.ID)
	}
	return c
}

// AddressOf returns a member's current address, or "" if it is unknown. A leader also knows the
// addresses of the removed members that it still has to notify.
func (b *AddressBook) AddressOf(id node.ID) string {
	m, ok := b.Node.Configuration().Member(id)
	if !ok && b.Node.Role() == node.Leader {
		m, _ = node.Configuration{Members: b.removed}.Member(id)
	}
	// Trim the address, because release 0.9 stored addresses with surrounding spaces.
	return cmp.Or(b.moved[loggedAddress{ID: id, Address: m.Address}], strings.TrimSpace(m.Address))
}

// SetReachable records that a message from peer has arrived.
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

// SetStopped records that peer has announced that it is stopping.
func (b *AddressBook) SetStopped(peer node.ID) {
	if _, isMember := b.Node.Configuration().Member(peer); isMember {
		b.stopped = append(b.stopped, peer)
	}
}

// IsAbsent reports whether a member has stopped, or cannot be reached.
func (b *AddressBook) IsAbsent(peer node.ID) bool {
	return slices.Contains(b.unreachable, peer) || slices.Contains(b.stopped, peer)
}

// OnMembershipChanged updates the address book and the transport after a configuration change. It
// forgets a member's move once the configuration no longer lists the old address.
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
	// Even if the newest configuration is unchanged, an older configuration may be committed now.
	b.ConfigureLink()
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
		// This member is new, and is replaying configurations from before it joined. Withhold them
		// from the transport: they may list an outdated address or actor system for the leader.
		c = node.Configuration{}
	}
	b.linked = c.Members
	b.Link.Configure(c)
	b.UpdateConnectivity()
	_, isMember := c.Member(b.Config.ID)
	_, isUnlisted := b.UnlistedAddress()
	b.hasMoved = isMember && isUnlisted
}

// UnlistedAddress returns the address at which this member runs, according to the transport.
// isUnlisted is true if the newest configuration lists a different address for the member, or none.
// It is false if the transport does not know the address.
func (b *AddressBook) UnlistedAddress() (address string, isUnlisted bool) {
	if transport := b.TransportHooks.Addressed; transport != nil {
		address = transport.Address()
	} else if link, ok := hooks.As[hooks.Advertiser](b.Link); ok {
		address = link.AdvertisedAddress()
	} else {
		return "", false
	}
	address = strings.TrimSpace(address)
	own, _ := b.Node.Configuration().Member(b.Config.ID)
	return address, own.Address != address
}

// UpdateConnectivity asks the link which peers are disconnected, and which peers are listening.
func (b *AddressBook) UpdateConnectivity() {
	if link := b.LinkHooks; link != nil {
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
