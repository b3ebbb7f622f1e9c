package node

import (
	"crypto/sha256"
	"encoding/binary"
)

// A group that is recovered or restored supersedes the old one, whose members must stop serving.
// The successor's id is derived from the old id, so each of its members recognizes a request of the
// old group. The member replies with a proof, which is a second hash of the old id. Without the old
// id, neither hash can be computed. A member that receives the proof from a peer stops permanently,
// and passes the proof on.
//
// The successor only replies, and never contacts the old group. It therefore stops the old group
// only if it runs at the address of one of the old members. A backup that is restored at different
// addresses, for example as a drill, leaves the original group running.

// A supersession records that a recovered or restored group has replaced the group with this id,
// and which peer has proved that.
type supersession struct {
	group GroupID
	by    ID
}

// Successor returns the id for a group that continues with the data of g. The members of g stop
// when a member of the new group answers at the address of one of their peers.
func (g GroupID) Successor(random uint32) GroupID {
	return GroupID(random)<<32 | g.hash("successor", random)>>32 | 1
}

func (g GroupID) isSuccessorOf(old GroupID) bool { return g == old.Successor(uint32(g>>32)) }

// supersededProof returns the proof that group g has been replaced. It is sent in the header's
// Group field, and stops the members of g.
func (g GroupID) supersededProof() GroupID { return g.hash("superseded", 0) | 1 }

func (g GroupID) hash(purpose string, random uint32) GroupID {
	data := binary.BigEndian.AppendUint64([]byte(purpose), uint64(g))
	sum := sha256.Sum256(binary.BigEndian.AppendUint32(data, random))
	return GroupID(binary.BigEndian.Uint64(sum[:]))
}

func (n *Node) isSuperseded() bool { return n.superseded.group != 0 }

// handleSupersession handles a message with a different group id if it is a request from the group
// that this one has superseded, or the proof that this group has a successor. It reports whether
// the message was either.
func (n *Node) handleSupersession(m Message) bool {
	switch h := m.Head(); {
	case n.group.isSuccessorOf(h.Group) && !isReply(m):
		n.reportViolation(m, OtherGroup, "it belongs to the group from which this one was "+
			"recovered or restored")
		n.sendSuperseded(n.replyTo(m), h.Group)
	case h.Group == n.group.supersededProof() && n.isKnownPeer(h.From):
		n.reportViolation(m, OtherGroup, "the group was recovered or restored without this member")
		n.supersede(h.From)
	default:
		return false
	}
	return true
}

// supersede permanently ends this member's participation in its group, and passes the proof on to
// its peers. The member keeps its log.
func (n *Node) supersede(by ID) {
	n.superseded = supersession{n.group, by}
	n.saveMemo()
	for _, m := range n.members.newest.configuration.Members {
		if known := n.peerIncarnation(m.ID); m.ID != n.id && m.ID != by && known != 0 {
			n.sendSuperseded(n.header(m.ID, known), n.group)
		}
	}
	n.stepDown()
}

func (n *Node) sendSuperseded(h Header, old GroupID) {
	h.Group = old.supersededProof()
	n.sendHeader(h)
}
