package link

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"example.com/raftactor/node"
)

// A claim proves that a member runs in a different system than the configuration names, because its
// storage has moved or its certificate has a new name. Computing the proof requires the group id,
// which only the members' storage contains. The proof does not reveal the id, and a third system
// cannot reuse it.
type claim struct {
	group    string
	from, to node.ID
	proof    string
	// wantsReply asks the receiver to send its own claim back.
	wantsReply bool
}

func (c *coder) claim(cl *claim) {
	c.string(&cl.group)
	c.uvarint(&cl.from)
	c.uvarint(&cl.to)
	c.string(&cl.proof)
	c.bool(&cl.wantsReply)
}

func proofOf(group node.GroupID, id node.ID, system string) []byte {
	mac := hmac.New(sha256.New, binary.LittleEndian.AppendUint64(nil, uint64(group)))
	fmt.Fprintf(mac, "%d %s", id, system)
	return mac.Sum(nil)
}

// newClaim returns this member's claim. It returns nil without TLS, or before the member knows its
// group id.
func (m *member) newClaim(to node.ID, wantsReply bool) *claim {
	m.mu.RLock()
	group := m.configured.Group
	m.mu.RUnlock()
	if group == 0 || m.t.cfg.Security == nil {
		return nil
	}
	return &claim{m.group, m.id, to, string(proofOf(group, m.id, m.t.cfg.System)), wantsReply}
}

// mayRunIn reports whether the member id may run in the named system: the configuration names that
// system or none, or a claim has proven it. The address is no proof, because a different system may
// have taken it over.
func (m *member) mayRunIn(id node.ID, system string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	known, _ := m.configured.Member(id)
	return known.System == "" || known.System == system || system != "" && m.claimed[id] == system
}

// introduce reports whether a member may send an envelope on the connection. If the configuration
// names a different system for the sender or the receiver, it adds a claim to the frame.
func (c *conn) introduce(f *coder, sender *member, to node.ID) bool {
	isReceiver := sender.mayRunIn(to, c.identity.System)
	if !isReceiver || !sender.mayRunIn(sender.id, c.t.cfg.System) {
		if cl := sender.newClaim(to, !isReceiver); cl != nil {
			f.encodePart(partClaim, func() { f.claim(cl) })
		}
	}
	return isReceiver
}

// sendClaim sends a claim, which may be nil. A lost claim is repeated with the next envelope.
func (p *peer) sendClaim(cl *claim) {
	if cl != nil {
		p.outbound[controlConn].send(item{claim: cl, bytes: itemBytes}, false)
	}
}

// receiveClaim records the system of the sending member, if the proof is valid.
func (c *conn) receiveClaim(cl *claim) {
	m := c.t.member(cl.group, cl.to)
	if m == nil {
		return
	}
	system := c.identity.System
	m.mu.Lock()
	group := m.configured.Group
	_, isMember := m.configured.Member(cl.from)
	isProven := group != 0 && hmac.Equal([]byte(cl.proof), proofOf(group, cl.from, system))
	if isProven && isMember {
		if m.claimed == nil {
			m.claimed = map[node.ID]string{}
		}
		m.claimed[cl.from] = system
	}
	m.mu.Unlock()
	if isProven && cl.wantsReply {
		c.peer.sendClaim(m.newClaim(cl.from, false))
	}
}
