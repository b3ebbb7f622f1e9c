package raft

import (
	"fmt"
	"slices"

	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// results are the newest blocks that this member has applied. Owned by the raft actor.
type results struct {
	*core
	fail   func(error)
	outbox *outbox

	blocks []block
	// differing are the members whose newest results differ from this member's.
	differing []ID
}

// A block has this member's checksum, and the different ones of other members.
type block struct {
	mine      *node.ResultChecksum
	differing []memberSum
}

type memberSum struct {
	id  ID
	sum uint32
	// isSameProgram reports whether the member runs the same executable as this one.
	isSameProgram bool
}

// blocksMax limits the blocks in results.
const blocksMax = 16

// shareResults sends the checksum of a block to all other members. Those with another checksum for
// the block reply with theirs.
func (s *results) shareResults(c *node.ResultChecksum) {
	members := s.node.Configuration()
	c.Group, c.Incarnation, c.Program = members.Group, s.node.Status().Incarnation, program()
	if s.blocks = append(s.blocks, block{mine: c}); len(s.blocks) > blocksMax {
		s.blocks = slices.Delete(s.blocks, 0, 1)
	}
	for _, m := range members.Members {
		if m.ID != s.cfg.ID {
			s.outbox.send(&node.PeerEnvelope{To: m.ID, Checksum: c})
		}
	}
	for _, id := range slices.Clone(s.differing) {
		if _, isMember := members.Member(id); !isMember {
			s.agree(id)
		}
	}
}

// compareResults compares the checksum of another member with this member's. If a majority of the
// voters has other results and the same program, this member fails. During an upgrade, results may
// differ.
func (s *results) compareResults(from ID, c *node.ResultChecksum) {
	members := s.node.Configuration()
	m, isMember := members.Member(from)
	k := slices.IndexFunc(s.blocks, func(b block) bool {
		return b.mine.First == c.First && b.mine.Last == c.Last
	})
	if k < 0 || !isMember || c.Group != members.Group ||
		m.Incarnation != 0 && m.Incarnation != c.Incarnation {
		return
	}
	b := &s.blocks[k]
	if b.mine.Checksum == c.Checksum {
		s.agree(from)
		return
	}
	if slices.ContainsFunc(b.differing, func(m memberSum) bool { return m.id == from }) {
		return
	}
	b.differing = append(b.differing, memberSum{from, c.Checksum, c.Program == b.mine.Program})
	s.outbox.send(&node.PeerEnvelope{To: from, Checksum: b.mine})
	s.reportDivergence(from, b.mine)
	voters := 0
	for _, other := range b.differing {
		if other.sum == c.Checksum && other.isSameProgram && members.IsVoter(other.id) {
			voters++
		}
	}
	if voters > members.VoterCount()/2 {
		cause := fmt.Errorf("raft: the results of the commands %d to %d differ from those of "+
			"%d of %d voters: the machine is not deterministic",
			c.First, c.Last, voters, members.VoterCount())
		s.fail(&keeper.MachineError{Kind: raftpb.Failure_DIVERGED, Cause: cause})
	}
}

// agree resolves the report about a member.
func (s *results) agree(id ID) {
	if !slices.Contains(s.differing, id) {
		return
	}
	s.differing = slices.DeleteFunc(s.differing, func(other ID) bool { return other == id })
	if len(s.differing) == 0 {
		s.problems.resolve(Problem_DIVERGED)
	}
}

// reportDivergence reports that the results of a member differ.
func (s *results) reportDivergence(peer ID, c *node.ResultChecksum) {
	if slices.Contains(s.differing, peer) {
		return
	}
	s.differing = append(s.differing, peer)
	s.logger.Error("machines have returned different results for the same commands",
		"peer", uint64(peer), "first-index", uint64(c.First), "last-index", uint64(c.Last))
	s.problems.report(Problem_DIVERGED, uint64(peer),
		"member %d has other results for the commands %d to %d: a machine is not deterministic, "+
			"or the members run different versions of it", peer, c.First, c.Last)
	s.publish(&Diverged{
		Group: s.cfg.Group, Member: s.cfg.ID, Peer: peer, First: c.First,
		Last: c.Last,
	})
}
