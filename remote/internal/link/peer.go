package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/node"
)

// A peer is another actor system, identified by its address.
type peer struct {
	t       *Transport
	address string
	// outbound are the connections that this system dials.
	outbound [connKinds]outbound
	// uses is the number of configurations with this address. Guarded by the mutex of the
	// transport.
	uses int

	mu sync.Mutex
	// forwards are the requests that were sent and have no reply. After a while they are older, and
	// then they are removed: their members have given up by then. Guarded by mu.
	forwards, olderForwards map[forwardKey]node.ForwardedRequest
	// lastForward starts at a random number, so that no reply to an earlier process fits. Guarded
	// by mu.
	lastForward uint64
	rotated     time.Time // guarded by mu
	// contact is the last reported state, and refusal the last reported reason. Guarded by mu.
	contact   contact
	refusal   string
	refusedAt time.Time
	// watches are the watched raft actors of the peer. Guarded by mu.
	watches map[watch]struct{}
}

// A forwardKey identifies a forwarded request. Only the system that received it may reply.
type forwardKey struct {
	system string
	number uint64
}

type contact uint8

const (
	contactUnknown contact = iota
	contactReachable
	contactUnreachable
)

// forwardsAge is the time after which forwarded requests are older, or removed.
const forwardsAge = 24 * time.Hour

// Events on the event stream of the actor system.
type (
	// PeerReachable is published when another system is reached for the first time, or again.
	PeerReachable struct{ System, Address string }
	// PeerUnreachable is published when another system cannot be reached, for the first time or
	// after it was reachable.
	PeerUnreachable struct{ Address string }
	// PeerRefused is published when this system or another one refuses a connection, once for each
	// reason.
	PeerRefused struct{ Address, Reason string }
)

// peer returns the system at an address.
func (t *Transport) peer(address string) *peer {
	t.mu.RLock()
	p := t.peers[address]
	t.mu.RUnlock()
	if p != nil {
		return p
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.peerLocked(address)
}

func (t *Transport) peerLocked(address string) *peer {
	p := t.peers[address]
	if p == nil {
		p = &peer{t: t, address: address, lastForward: rand.Uint64N(1 << 48)}
		for kind := range p.outbound {
			p.outbound[kind] = outbound{
				peer: p, kind: connKind(kind),
				queue: newQueue(t.cfg.QueueBytesMax),
			}
		}
		t.peers[address] = p
	}
	return p
}

// usePeers adds to the uses of all addresses in a configuration, and connects to them.
func (t *Transport) usePeers(c node.Configuration, uses int) {
	t.mu.Lock()
	var used []*peer
	for _, m := range c.Members {
		if m.Address != "" && m.Address != t.cfg.Address {
			p := t.peerLocked(m.Address)
			p.uses += uses
			used = append(used, p)
		}
	}
	t.mu.Unlock()
	for _, p := range used {
		p.outbound[controlConn].dialNow()
	}
}

func (p *peer) isUsed() bool {
	p.t.mu.RLock()
	defer p.t.mu.RUnlock()
	return p.uses > 0
}

// unusedAfter is the time without messages after which an unused peer is removed.
const unusedAfter = 30 * time.Second

// removeUnused removes a peer that is in no configuration, and that sends and receives nothing.
// Connections for clients stay, because a subscriber may wait for the next command.
func (t *Transport) removeUnused(p *peer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p.uses > 0 {
		return
	}
	for kind := range p.outbound {
		if o := &p.outbound[kind]; !o.isUnused() {
			return
		}
	}
	for c := range t.conns {
		if c.peer == p && !c.isDialed {
			return // its messages need replies
		}
	}
	delete(t.peers, p.address)
	for kind := range p.outbound {
		p.outbound[kind].close()
	}
}

// setReachable reports that the peer is reached. A peer that refuses this system's members may
// accept its clients.
func (p *peer) setReachable(kind connKind, system string) {
	p.mu.Lock()
	if kind == clientConn && p.refusal != "" && time.Since(p.refusedAt) < refusalAge {
		p.mu.Unlock()
		return
	}
	before := p.contact
	p.contact, p.refusal = contactReachable, ""
	p.mu.Unlock()
	if before != contactReachable {
		p.t.cfg.Logger.Info("peer is reachable", "system", system, "address", p.address)
		p.t.cfg.Publish(PeerReachable{System: system, Address: p.address})
	}
}

// setUnreachable reports that the peer could not be reached.
func (p *peer) setUnreachable(reason error) {
	p.mu.Lock()
	before := p.contact
	p.contact = contactUnreachable
	p.mu.Unlock()
	if before != contactUnreachable {
		p.t.cfg.Logger.Warn("peer is unreachable", "address", p.address, "error", reason)
		p.t.cfg.Publish(PeerUnreachable{Address: p.address})
	}
	p.reportRefusal(reason)
}

// reportRefusal reports that this system or the peer refuses something, once for each reason.
func (p *peer) reportRefusal(err error) {
	var refused *RefusedError
	if !errors.As(err, &refused) {
		return
	}
	p.mu.Lock()
	isNew := p.refusal != refused.Reason
	p.refusal, p.refusedAt = refused.Reason, time.Now()
	p.mu.Unlock()
	if isNew {
		p.t.metrics.refused.Add(1)
		if p.t.mayWarn("peer refused", p.address, refused.Reason) {
			p.t.cfg.Logger.Error("peer refused", "address", p.address, "reason", refused.Reason)
		}
		p.t.cfg.Publish(PeerRefused{Address: p.address, Reason: refused.Reason})
	}
}

// refusalAge is the time after which a reason that was not repeated does not apply any more.
const refusalAge = 5 * refusedPause

// Refusals returns the current reasons for which there is no connection to other systems.
func (t *Transport) Refusals() (reasons []string) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for address, p := range t.peers {
		p.mu.Lock()
		if p.refusal != "" && time.Since(p.refusedAt) < refusalAge {
			reasons = append(reasons, fmt.Sprintf("the connection with %s is refused: %s", address,
				p.refusal))
		}
		p.mu.Unlock()
	}
	for _, m := range t.members {
		m.mu.RLock()
		own, _ := m.configured.Member(m.id)
		m.mu.RUnlock()
		if t.cfg.Security != nil && own.System != "" && own.System != t.cfg.System {
			reasons = append(reasons, fmt.Sprintf("member %d of group %q belongs to system %q, "+
				"and this is system %q: the other members refuse it; check the certificate", m.id,
				m.group, own.System, t.cfg.System))
		}
	}
	return reasons
}

// eachMember calls a function for each member here that knows a member of the peer.
func (p *peer) eachMember(call func(m *member, id node.ID)) {
	for _, m := range p.t.allMembers() {
		for id, address := range m.addresses() {
			if address == p.address {
				call(m, id)
			}
		}
	}
}

// notifyLost reports to the members here that messages to and from the peer may be lost.
func (p *peer) notifyLost() {
	p.mu.Lock()
	p.forwards, p.olderForwards = nil, nil
	p.mu.Unlock()
	p.eachMember(func(m *member, id node.ID) {
		m.call(func(inbox node.Receiver) { inbox.Unreachable(id) })
	})
}

// processEnded reports to the members here that the peer's process has ended, after everything that
// it has sent.
func (p *peer) processEnded(process uint64) {
	p.t.mu.RLock()
	var open []*conn
	for c := range p.t.conns {
		if c.remote.process == process && !c.isDialed {
			open = append(open, c)
		}
	}
	p.t.mu.RUnlock()
	timeout, cancel := context.WithTimeout(p.t.ctx, p.t.cfg.PeerTimeout)
	defer cancel()
	for _, c := range open {
		select {
		case <-c.done:
		case <-timeout.Done():
			c.close(errTimeout)
		}
	}
	p.t.cfg.Logger.Info("the peer's process has ended", "address", p.address)
	p.eachMember(func(m *member, id node.ID) {
		e := &node.PeerEnvelope{Group: m.group, From: id, To: m.id, Stopped: true}
		m.call(func(inbox node.Receiver) { inbox.Deliver(e) })
	})
}

// encodeForwards encodes forwarded requests, and gives them numbers for their replies.
func (p *peer) encodeForwards(system string, forwards []node.ForwardedRequest) (encoded []answer) {
	for _, f := range forwards {
		data, err := f.AppendRequest(nil)
		if err != nil {
			f.Drop()
			continue
		}
		p.mu.Lock()
		if now := time.Now(); now.Sub(p.rotated) > forwardsAge {
			p.forwards, p.olderForwards, p.rotated = nil, p.forwards, now
		}
		if p.forwards == nil {
			p.forwards = map[forwardKey]node.ForwardedRequest{}
		}
		p.lastForward++
		p.forwards[forwardKey{system, p.lastForward}] = f
		encoded = append(encoded, answer{p.lastForward, data})
		p.mu.Unlock()
	}
	return encoded
}

// answer passes on the reply to a forwarded request.
func (p *peer) answer(system string, a *answer) {
	key := forwardKey{system, a.number}
	p.mu.Lock()
	f := cmp.Or(p.forwards[key], p.olderForwards[key])
	delete(p.forwards, key)
	delete(p.olderForwards, key)
	p.mu.Unlock()
	switch {
	case f == nil:
		p.t.metrics.drop(dropUnexpected, 1)
	case len(a.data) == 0:
		f.Drop()
	default:
		if err := f.Answer(slices.Clone(a.data)); err != nil {
			p.t.Warn("invalid reply to a forwarded request", p.address, err)
		}
	}
}
