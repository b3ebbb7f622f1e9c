package divergence

import (
	"slices"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// results are the newest blocks that this member has applied. Owned by the raft actor.
type results struct {
	*core.Member
	outbox      *peers.Outbox
	comparisons *comparisons

	blocks []block
	// differing are the members whose newest results differ from this member's.
	differing []memberSum
}

// A block has this member's checksum, and the members with a different one.
type block struct {
	mine      *node.ResultChecksum
	differing []node.ID
}

type memberSum struct {
	id node.ID
	// program and incarnation are those of the member when it had the results.
	program     uint32
	incarnation node.Incarnation
	// ahead is the member's checksum for a block that this member had not applied yet, or zero.
	ahead node.ResultChecksum
}

// blocksMax limits the blocks in results.
const blocksMax = 16

// shareResults sends the checksum of a block to all other members. Those with another checksum for
// the block reply with theirs. An outvoted member sends none, because its fault is known.
func (s *results) shareResults(c *node.ResultChecksum) {
	members := s.Node.Configuration()
	c.Group, c.Incarnation = members.Group, s.Node.Status().Incarnation
	c.Program = s.comparisons.program()
	if s.blocks = append(s.blocks, block{mine: c}); len(s.blocks) > blocksMax {
		s.blocks = slices.Delete(s.blocks, 0, 1)
	}
	for _, m := range members.Members {
		if m.ID != s.Config.ID && !s.IsOutvoted.Load() {
			s.outbox.Send(&node.PeerEnvelope{To: m.ID, Checksum: c})
		}
	}
	s.resolve(func(d memberSum) bool {
		isEqual := d.ahead.Last == c.Last && d.ahead.Checksum == c.Checksum
		return isEqual || !s.comparisons.isMember(d.id, d.incarnation)
	})
}

// compareResults compares the checksum of another member with this member's. A difference is a
// warning. Between members with the same program, it also starts a comparison of their states.
func (s *results) compareResults(from node.ID, c *node.ResultChecksum) {
	members := s.Node.Configuration()
	k := slices.IndexFunc(s.blocks, func(b block) bool {
		return b.mine.First == c.First && b.mine.Last == c.Last
	})
	if c.Group != members.Group || !s.comparisons.isMember(from, c.Incarnation) {
		return
	}
	if k < 0 {
		s.recordAhead(from, c)
		return
	}
	b := &s.blocks[k]
	if b.mine.Checksum == c.Checksum {
		s.resolve(func(d memberSum) bool { return d.id == from })
		return
	}
	if slices.Contains(b.differing, from) {
		return
	}
	b.differing = append(b.differing, from)
	theirs := memberSum{id: from, program: c.Program, incarnation: c.Incarnation}
	s.reportDivergence(theirs, b.mine)
	if s.IsOutvoted.Load() {
		return
	}
	s.outbox.Send(&node.PeerEnvelope{To: from, Checksum: b.mine})
	if c.Program == b.mine.Program {
		s.comparisons.requestHashes(c.Last)
	}
}

// recordAhead keeps the next checksum of a member whose results have differed. Equal checksums get
// no reply, so the slowest member would otherwise never learn that the difference has ended.
func (s *results) recordAhead(from node.ID, c *node.ResultChecksum) {
	for k, d := range s.differing {
		if d.id == from && d.ahead.Last <= s.blocks[len(s.blocks)-1].mine.Last {
			s.differing[k].ahead = *c
		}
	}
}

// dropOutdated ends the report about a member that has got another program or directory since, as
// in the rollback of a deployment. The next block of a quiet group may be days away.
func (s *results) dropOutdated(from node.ID, now *node.ResultChecksum) {
	s.resolve(func(d memberSum) bool {
		return d.id == from && (d.program != now.Program || d.incarnation != now.Incarnation)
	})
}

// resolve drops the differences that have ended.
func (s *results) resolve(hasEnded func(memberSum) bool) {
	s.differing = slices.DeleteFunc(s.differing, hasEnded)
	if len(s.differing) == 0 {
		s.Problems.Resolve(raftpb.Problem_DIVERGED)
	}
}

// reportDivergence reports that the results of a member differ.
func (s *results) reportDivergence(theirs memberSum, c *node.ResultChecksum) {
	peer := theirs.id
	if k := slices.IndexFunc(s.differing, func(d memberSum) bool { return d.id == peer }); k >= 0 {
		s.differing[k] = theirs
		return
	}
	s.differing = append(s.differing, theirs)
	causes := "a machine is not deterministic, the members run different versions of it, or a " +
		"result is encoded in a random order"
	if s.Machine.HasOwnCodec {
		causes = "check that Options.Codec is deterministic (gob is not); otherwise " + causes
	}
	s.Logger.Warn("machines have returned different results for the same commands",
		"peer", uint64(peer), "first-index", uint64(c.First), "last-index", uint64(c.Last))
	s.Problems.Report(raftpb.Problem_DIVERGED, uint64(peer),
		"member %d has other results for the commands %d to %d: %s", peer, c.First, c.Last, causes)
	s.Publish(&event.Diverged{
		Group: s.Config.Group, Member: s.Config.ID, Peer: peer, First: c.First,
		Last: c.Last,
	})
}
