package divergence

import (
	"slices"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A resultChecker checks that all members compute the same results for their commands. It compares
// one checksum for each block, which is a range of log entries. The raft actor owns it.
type resultChecker struct {
	*core.Member
	outbox      *peers.Outbox
	comparisons *comparisons

	blocks []block
	// differing lists the peers whose latest compared checksum differs from the local checksum.
	differing []differingPeer
}

// A block stores the local checksum of the results of a range of log entries, and the peers that
// have sent a different checksum for that range.
type block struct {
	mine      *node.ResultChecksum
	differing []node.ID
}

type differingPeer struct {
	id node.ID
	// program and incarnation identify the peer's executable and storage at the time when its
	// results differed.
	program     uint32
	incarnation node.Incarnation
	// ahead is the peer's checksum for entries that this member had not applied yet, or zero.
	ahead node.ResultChecksum
}

// blocksMax is the number of recent result checksums that a member keeps for comparison.
const blocksMax = 16

// shareResults records a local result checksum, and sends it to all peers. A peer replies only if
// its own checksum differs. A member that is already known to have diverged from the majority sends
// nothing.
func (r *resultChecker) shareResults(c *node.ResultChecksum) {
	members := r.Node.Configuration()
	c.Group, c.Incarnation = members.Group, r.Node.Status().Incarnation
	c.Program = r.comparisons.program()
	if r.blocks = append(r.blocks, block{mine: c}); len(r.blocks) > blocksMax {
		r.blocks = slices.Delete(r.blocks, 0, 1)
	}
	for _, m := range members.Members {
		if m.ID != r.Config.ID && !r.IsOutvoted.Load() {
			r.outbox.Send(&node.PeerEnvelope{To: m.ID, Checksum: c})
		}
	}
	r.resolve(func(d differingPeer) bool {
		isEqual := d.ahead.Last == c.Last && d.ahead.Checksum == c.Checksum
		return isEqual || !r.comparisons.isMember(d.id, d.incarnation)
	})
}

// compareResults compares a peer's result checksum with the local checksum for the same entries. A
// difference is reported, but is no proof of a wrong state. If both members run the same executable
// and version, compareResults therefore also requests a comparison of state hashes.
func (r *resultChecker) compareResults(from node.ID, c *node.ResultChecksum) {
	members := r.Node.Configuration()
	k := slices.IndexFunc(r.blocks, func(b block) bool {
		return b.mine.First == c.First && b.mine.Last == c.Last
	})
	if c.Group != members.Group || !r.comparisons.isMember(from, c.Incarnation) {
		return
	}
	if k < 0 {
		r.recordAhead(from, c)
		return
	}
	b := &r.blocks[k]
	if b.mine.Checksum == c.Checksum {
		r.resolve(func(d differingPeer) bool { return d.id == from })
		return
	}
	if slices.Contains(b.differing, from) {
		return
	}
	b.differing = append(b.differing, from)
	theirs := differingPeer{id: from, program: c.Program, incarnation: c.Incarnation}
	r.reportDivergence(theirs, b.mine)
	if r.IsOutvoted.Load() {
		return
	}
	r.outbox.Send(&node.PeerEnvelope{To: from, Checksum: b.mine})
	if c.Program == b.mine.Program {
		r.comparisons.requestHashes(c.Last)
	}
}

// recordAhead lets a slow member find out that a differing peer's results match again. The peer's
// checksum c arrives before this member has applied the entries. The peer will not send c again,
// because it does not reply to an equal checksum. recordAhead therefore saves c for shareResults to
// compare later.
func (r *resultChecker) recordAhead(from node.ID, c *node.ResultChecksum) {
	for k, d := range r.differing {
		if d.id == from && d.ahead.Last <= r.blocks[len(r.blocks)-1].mine.Last {
			r.differing[k].ahead = *c
		}
	}
}

// dropOutdated forgets that a peer's results differed if the peer's executable or storage has
// changed since, for example in the rollback of a deployment. In a quiet group, the next checksum
// that could resolve the problem may be days away.
func (r *resultChecker) dropOutdated(from node.ID, now *node.ResultChecksum) {
	r.resolve(func(d differingPeer) bool {
		return d.id == from && (d.program != now.Program || d.incarnation != now.Incarnation)
	})
}

// resolve drops the differences that have ended.
func (r *resultChecker) resolve(hasEnded func(differingPeer) bool) {
	r.differing = slices.DeleteFunc(r.differing, hasEnded)
	if len(r.differing) == 0 {
		r.Problems.Resolve(raftpb.Problem_DIVERGED)
	}
}

// reportDivergence reports that a peer's results differ from the local results, whose checksum is
// c. A peer that is already known to differ is not reported again.
func (r *resultChecker) reportDivergence(theirs differingPeer, c *node.ResultChecksum) {
	peer := theirs.id
	isPeer := func(d differingPeer) bool { return d.id == peer }
	if k := slices.IndexFunc(r.differing, isPeer); k >= 0 {
		r.differing[k] = theirs
		return
	}
	r.differing = append(r.differing, theirs)
	causes := "a machine is not deterministic, the members run different versions of it, or a " +
		"result is encoded in a random order"
	if r.Machine.HasOwnCodec {
		causes = "check that Options.Codec is deterministic (gob is not); otherwise " + causes
	}
	r.Logger.Warn("machines have returned different results for the same commands",
		"peer", uint64(peer), "first-index", uint64(c.First), "last-index", uint64(c.Last))
	r.Problems.Report(raftpb.Problem_DIVERGED, uint64(peer),
		"member %d has other results for the commands %d to %d: %s", peer, c.First, c.Last, causes)
	r.Publish(&event.Diverged{
		Group: r.Config.Group, Member: r.Config.ID, Peer: peer, First: c.First,
		Last: c.Last,
	})
}
