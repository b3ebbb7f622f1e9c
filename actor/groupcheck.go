package raft

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// identity has the reports about this member's place in its group.
type identity struct {
	// missing are the founders that the founding waits for.
	missing []ID
	// faults has the time of the last report for each fault of a peer, in ticks.
	faults map[peerFault]int64
	// conflict is the last time when a peer contradicted this member's group, in ticks, or zero.
	conflict int64
	// outdated: the group does not accept this member's storage.
	outdated bool
}

// A peerFault is a kind of fault of one peer.
type peerFault struct {
	peer  ID
	fault node.Violation
}

// checkFounderAddresses compares the configuration with the transport. It returns all faults.
func (c Config) checkFounderAddresses() error {
	transport, ok := c.Transport.(node.AddressedTransport)
	if !ok || len(c.Members) == 0 {
		return nil
	}
	var faults []error
	address := transport.Address()
	for i, m := range c.Members {
		for _, other := range c.Members[:i] {
			if m.Address == other.Address {
				faults = append(faults, fmt.Errorf("raft: the founders %d and %d have the same "+
					"address %s", other.ID, m.ID, m.Address))
			}
		}
		if m.ID != c.ID || m.Address == address {
			continue
		}
		hint := "correct the ID or an address"
		hasAddress := func(m Member) bool { return m.Address == address }
		if k := slices.IndexFunc(c.Members, hasAddress); k >= 0 {
			hint = fmt.Sprintf("that is the address of member %d: is the ID wrong?",
				c.Members[k].ID)
		}
		faults = append(faults, fmt.Errorf("raft: founder %d has the address %s, but this actor "+
			"system has the address %s: %s", c.ID, m.Address, address, hint))
	}
	return errors.Join(faults...)
}

// updateGroupProblems reports missing founders whenever they change, and resolves a conflict that
// has ended.
func (r *raftActor) updateGroupProblems() {
	age := r.clock - r.identity.conflict
	if r.identity.conflict != 0 && age >= int64(r.cfg.ticks(faultInterval)) {
		r.identity.conflict = 0
		r.publishedStatus.resolve(Problem_GROUP_CONFLICT)
	}
	if r.clock < int64(2*r.cfg.ticks(r.cfg.ElectionTimeout)) {
		return // the other founders may just be starting
	}
	missing := r.node.AppendMissingFounders(nil)
	if slices.Equal(missing, r.identity.missing) {
		return
	}
	r.identity.missing = missing
	if len(missing) == 0 {
		r.publishedStatus.resolve(Problem_FOUNDING)
		return
	}
	names := r.cfg.memberNames(missing)
	r.logger.Warn("waiting for founders: a new group accepts commands when all of them are up",
		"missing", names)
	r.reportProblem(Problem_FOUNDING, uint64(missing[0]),
		"the group is not founded yet: it waits for the founders %s; all founders must be up "+
			"once. If one of them is gone for good, found the group again, with empty stores",
		names)
}

// reportAddress has the leader record the address of this member, if it has moved.
func (r *raftActor) reportAddress() {
	transport, hasAddress := r.cfg.Transport.(node.AddressedTransport)
	if !hasAddress || !r.isIn(r.node.Configuration()) || r.node.Leader() == node.None ||
		r.addressOf(r.cfg.ID) == transport.Address() {
		return
	}
	r.handleRequest(&request{kind: changeRequest, change: &node.AddMember{
		ID: r.cfg.ID, Address: transport.Address(), Incarnation: r.node.Status().Incarnation,
	}}, nil)
}

// memberNames lists founders with their addresses.
func (c Config) memberNames(ids []ID) string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		name := fmt.Sprint(id)
		if k := slices.IndexFunc(c.Members, func(m Member) bool { return m.ID == id }); k >= 0 &&
			c.Members[k].Address != "" {
			name += " (" + c.Members[k].Address + ")"
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// memberList returns the members for log records: "1 (db1:7001), 2 (db2:7001, learner)".
func memberList(c node.Configuration) string {
	var b strings.Builder
	for i, m := range c.Members {
		if i > 0 {
			b.WriteString(", ")
		}
		details := m.Address
		if m.Suffrage == node.Learner {
			details = strings.TrimPrefix(details+", learner", ", ")
		}
		fmt.Fprintf(&b, "%d", m.ID)
		if details != "" {
			fmt.Fprintf(&b, " (%s)", details)
		}
	}
	return b.String()
}

// configuration returns the newest configuration, with the addresses at which this member looks for
// the others. All members may have moved since the configuration was written.
func (r *raftActor) configuration() node.Configuration {
	c := r.node.Configuration()
	c.Members = slices.Clone(c.Members)
	for i, m := range c.Members {
		c.Members[i].Address = r.addressOf(m.ID)
	}
	return c
}

func (r *raftActor) addressOf(id ID) string {
	m, _ := r.node.Configuration().Member(id)
	return cmp.Or(r.moved[Member{id, m.Address}], m.Address)
}

// isIn reports whether a configuration has this incarnation of the member.
func (r *raftActor) isIn(c node.Configuration) bool {
	m, ok := c.Member(r.cfg.ID)
	return ok && (m.Incarnation == 0 || m.Incarnation == r.node.Status().Incarnation)
}

// faultInterval is the time between two reports of the same fault, and the time after which a
// problem is resolved.
const faultInterval = time.Minute

// faultsMax limits the size of identity.faults: a sender can name any member.
const faultsMax = 1024

// reportFault reports an invalid message from a peer. It also publishes an event if the peer
// belongs to another group, or contradicts committed entries.
func (r *raftActor) reportFault(a *node.ProtocolViolation) {
	i, key := &r.identity, peerFault{a.Peer, a.Kind}
	isConflict := a.Kind == node.OtherGroup || a.Kind == node.ConflictingEntry
	if isConflict {
		i.conflict = max(r.clock, 1)
	}
	if last, ok := i.faults[key]; ok && r.clock-last < int64(r.cfg.ticks(faultInterval)) {
		return
	}
	if i.faults == nil || len(i.faults) == faultsMax {
		i.faults = map[peerFault]int64{}
	}
	i.faults[key] = r.clock
	if !isConflict {
		r.logger.Warn("invalid message from a peer", "peer", uint64(a.Peer), "fault",
			a.Kind.String(), "detail", a.Detail)
		return
	}
	r.logger.Error("a peer contradicts this member's group; this member keeps its data", "peer",
		uint64(a.Peer), "detail", a.Detail)
	remedy := "to move a member to another group, start it with an empty directory, and have it " +
		"join"
	if a.Kind == node.ConflictingEntry {
		remedy = "committed entries were lost elsewhere, by members with emptied or old " +
			"directories: keep the directory of the member that has them"
	}
	r.reportProblem(Problem_GROUP_CONFLICT, uint64(a.Peer),
		"member %d contradicts this group: %s; %s", a.Peer, a.Detail, remedy)
	r.publish(&GroupConflict{Group: r.cfg.Group, Member: r.cfg.ID, Peer: a.Peer, Detail: a.Detail})
}

// storageOutdated reports that the group has newer information about this member than its storage.
func (r *raftActor) storageOutdated(a *node.StorageOutdated) {
	r.identity.outdated = true
	r.logger.Error("storage outdated: this member does not count until the leader has removed it "+
		"and added it again",
		"peer", uint64(a.Peer), "reason", a.Reason)
	r.reportProblem(Problem_STORAGE_OUTDATED, uint64(r.cfg.ID),
		"%s; have the leader remove member %d and add it again",
		a.Reason, r.cfg.ID)
	r.publish(&StorageOutdated{Group: r.cfg.Group, Member: r.cfg.ID, Reason: a.Reason})
}

// configProblems returns differences between a member's configuration and its group that may become
// faults.
func (c Config) configProblems(s *Status) (found []*Problem) {
	if len(c.Members) == 1 && len(s.Members) > 1 {
		found = append(found, newProblem(Problem_LONE_FOUNDER, s.Id,
			"member %d has founded the group alone, and the group now has %d members: if this "+
				"storage were lost, the member would found a second group; start it with "+
				"Options.ID and Options.Join, or without Config.Members", c.ID, len(s.Members)))
	}
	if m := memberIn(s, c.ID); m != nil && s.Address != "" && m.Address != s.Address {
		found = append(found, newProblem(Problem_ADDRESS_CHANGED, s.Id,
			"this member runs at %s, but the group knows it at %s until the leader has "+
				"recorded the new address", s.Address, m.Address))
	}
	return found
}

// A removalDetector detects that the group has removed this member. A running member finds that in
// the log. A member that was down does not, because the others no longer send to it. So a member
// without a leader asks the others for their status, and trusts that of the leader.
type removalDetector struct {
	// isMember: the newest configuration has this incarnation of the member, or had it until
	// reported.
	isMember bool
	// reported: Removed has been published.
	reported bool
	// leaderless counts the ticks without a leader since the last request for a status.
	leaderless int64
	// sender gets the replies, until cancel. Both are nil before the first request.
	sender *actor.PID
	cancel func()
	// term and lastIndex are those of a leader whose last configuration did not have this member,
	// and was not committed.
	term      Term
	lastIndex Index
}

// A memberStatus is the reply of another member.
type memberStatus struct{ *Status }

// updateMembership looks for this member in its newest configuration. committed reports that a
// configuration was committed.
func (r *raftActor) updateMembership(committed bool) {
	switch _, ok := r.node.Configuration().Member(r.cfg.ID); {
	case r.isIn(r.node.Configuration()):
		r.removalDetector.isMember, r.removalDetector.reported = true, false
		r.publishedStatus.resolve(Problem_REMOVED)
	case !ok && committed && r.removalDetector.isMember:
		r.removed(r.node.Leader())
	}
}

// removed reports once that the group has removed this member.
func (r *raftActor) removed(by ID) {
	r.removalDetector.isMember = false
	if r.removalDetector.reported {
		return
	}
	r.removalDetector.reported = true
	detail := "the group has removed this member: stop it, or add it again"
	if r.node.Status().LastIndex <= 1 { // it has only the founding entry
		detail = "the group exists without this member, and its founders cannot change: to add " +
			"the member, start it with Options.Join, or without Config.Members"
	}
	r.logger.Warn("removed: "+detail, "by", uint64(by))
	r.reportProblem(Problem_REMOVED, 0, "%s", detail)
	r.publish(&Removed{Group: r.cfg.Group, Member: r.cfg.ID})
}

// probeRemoval requests the status of another member, and of the contacts, after two election
// timeouts without a leader.
func (r *raftActor) probeRemoval(elapsed int64) {
	s := &r.removalDetector
	if s.leaderless += elapsed; r.node.Leader() != node.None || s.reported {
		s.leaderless = 0
	}
	if s.leaderless < int64(2*r.cfg.ticks(r.cfg.ElectionTimeout)) || r.isStopped() {
		return
	}
	s.leaderless = 0
	var others []*actor.PID
	for _, m := range r.node.Configuration().Members {
		if m.ID != r.cfg.ID && !slices.Contains(r.unreachable, m.ID) {
			if pid := r.pidAt(m.ID, r.addressOf(m.ID)); pid != nil {
				others = append(others, pid)
			}
		}
	}
	if len(others) > 0 {
		r.requestStatus(others[r.random.IntN(len(others))])
	}
	if _, hasAddresses := r.cfg.Transport.(node.AddressedTransport); !hasAddresses {
		return
	}
	contacts := slices.Clone(r.cfg.Contacts)
	for _, m := range r.cfg.Members {
		contacts = append(contacts, m.Address)
	}
	for _, address := range contacts {
		if address != r.self.Address {
			r.requestStatus(actor.NewPID(address, Name(r.cfg.Group, 0)))
		}
	}
}

func (r *raftActor) requestStatus(member *actor.PID) {
	d := &r.removalDetector
	if d.sender == nil {
		d.sender, d.cancel = newCallbackProcess(r.system, "status", func(reply any) {
			if s, ok := reply.(*Status); ok {
				r.mailbox.PostUserMessage(&memberStatus{s})
			}
		})
	}
	async.Send(r.system, member, &actor.MessageEnvelope{Message: &GetStatus{}, Sender: d.sender})
}

func (s *removalDetector) stop() {
	if s.cancel != nil {
		s.cancel()
	}
}

// onStatus records the address of a member that has moved, and evaluates the status of a leader.
// The status of another member names the leader, to which the next request goes.
func (r *raftActor) onStatus(s *Status) {
	m, isMember := r.node.Configuration().Member(ID(s.Id))
	isSameGroup := s.GroupId == r.publishedStatus.groupHash
	if isMember && m.ID != r.cfg.ID && isSameGroup && s.Address != "" {
		r.moved[Member{m.ID, m.Address}] = s.Address
		r.link.Configure(r.configuration())
	}
	switch {
	case r.node.Leader() != node.None || s.Leader == 0 || Term(s.Term) < r.node.Term():
	case !isSameGroup && r.publishedStatus.groupHash != 0:
	case s.Role != Status_LEADER:
		if pid := r.pidAt(ID(s.Leader), memberIn(s, ID(s.Leader)).GetAddress()); pid != nil {
			r.requestStatus(pid)
		}
	case r.removalDetector.isConfirmed(r.cfg.ID, s) && r.node.Status().LastIndex > 0:
		r.removed(ID(s.Id))
	case memberIn(s, r.cfg.ID).GetContact() == MemberInfo_UNREACHABLE && s.Address != "":
		r.reportProblem(Problem_TRANSPORT, s.Id, "the leader cannot reach this member at %s: "+
			"check its ID, address, port and certificate", memberIn(s, r.cfg.ID).Address)
	}
}

// memberIn returns a member of the configuration, or nil.
func memberIn(x *Status, id ID) *MemberInfo {
	for _, m := range x.Members {
		if ID(m.Id) == id {
			return m
		}
	}
	return nil
}

// isConfirmed reports whether a leader has committed a configuration without the member.
func (s *removalDetector) isConfirmed(id ID, leader *Status) bool {
	if memberIn(leader, id) != nil {
		s.term = 0
		return false
	}
	if leader.CommitIndex == leader.LastIndex ||
		s.term == Term(leader.Term) && Index(leader.CommitIndex) >= s.lastIndex {
		return true
	}
	s.term, s.lastIndex = Term(leader.Term), Index(leader.LastIndex)
	return false
}

// Machines must return the same results for the same commands. Members compare a checksum of the
// results in each block of the log. A difference in their states appears in the results sooner or
// later.

// A blockChecksum is the checksum of the results in the current block. Owned by the applier.
type blockChecksum struct {
	// entries is the length of a block. Constant. Block k ends at k * entries.
	entries Index
	// first is the first index in sum, next the one to add, and end the last one of the block.
	first, next, end Index
	sum              uint32
}

// add adds the result of an entry. It returns the checksum at the end of a block, unless the
// machine restored a snapshot within the block.
func (b *blockChecksum) add(index Index, result []byte) *node.ResultChecksum {
	if index != b.next || index > b.end {
		b.first, b.end, b.sum = index, (index+b.entries-1)/b.entries*b.entries, 0
	}
	if b.next = index + 1; len(result) > 0 {
		b.sum = crc32.Update(b.sum, castagnoli, result)
	}
	if b.next-b.first != b.entries {
		return nil
	}
	return &node.ResultChecksum{First: b.first, Last: index, Checksum: b.sum}
}

// results are the newest blocks that this member has applied. Owned by the raft actor.
type results struct {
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

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// program identifies the version of this program. The build ID is at the start of an executable
// file, and depends on the contents of the program.
var program = sync.OnceValue(func() uint32 {
	start := make([]byte, 32<<10)
	if path, err := os.Executable(); err == nil {
		if f, err := os.Open(path); err == nil {
			_, _ = io.ReadFull(f, start) // the build information remains if this fails
			_ = f.Close()
		}
	}
	info, _ := debug.ReadBuildInfo()
	return crc32.Checksum(fmt.Append(start, info), castagnoli)
})

// shareResults sends the checksum of a block to all other members. Those with another checksum for
// the block reply with theirs.
func (r *raftActor) shareResults(c *node.ResultChecksum) {
	members := r.node.Configuration()
	c.Group, c.Incarnation, c.Program = members.Group, r.node.Status().Incarnation, program()
	s := &r.results
	if s.blocks = append(s.blocks, block{mine: c}); len(s.blocks) > blocksMax {
		s.blocks = slices.Delete(s.blocks, 0, 1)
	}
	for _, m := range members.Members {
		if m.ID != r.cfg.ID {
			r.send(&node.PeerEnvelope{To: m.ID, Checksum: c})
		}
	}
	for _, id := range slices.Clone(s.differing) {
		if _, isMember := members.Member(id); !isMember {
			r.agree(id)
		}
	}
}

// compareResults compares the checksum of another member with this member's. If a majority of the
// voters has other results and the same program, this member fails. During an upgrade, results may
// differ.
func (r *raftActor) compareResults(from ID, c *node.ResultChecksum) {
	members := r.node.Configuration()
	m, isMember := members.Member(from)
	k := slices.IndexFunc(r.results.blocks, func(b block) bool {
		return b.mine.First == c.First && b.mine.Last == c.Last
	})
	if k < 0 || !isMember || c.Group != members.Group ||
		m.Incarnation != 0 && m.Incarnation != c.Incarnation {
		return
	}
	b := &r.results.blocks[k]
	if b.mine.Checksum == c.Checksum {
		r.agree(from)
		return
	}
	if slices.ContainsFunc(b.differing, func(m memberSum) bool { return m.id == from }) {
		return
	}
	b.differing = append(b.differing, memberSum{from, c.Checksum, c.Program == b.mine.Program})
	r.send(&node.PeerEnvelope{To: from, Checksum: b.mine})
	r.reportDivergence(from, b.mine)
	voters := 0
	for _, other := range b.differing {
		if other.sum == c.Checksum && other.isSameProgram && members.IsVoter(other.id) {
			voters++
		}
	}
	if voters > members.VoterCount()/2 {
		r.fail(fmt.Errorf("raft: the results of the commands %d to %d differ from those of %d of "+
			"%d voters: the machine is not deterministic",
			c.First, c.Last, voters, members.VoterCount()))
	}
}

// agree resolves the report about a member.
func (r *raftActor) agree(id ID) {
	s := &r.results
	if !slices.Contains(s.differing, id) {
		return
	}
	s.differing = slices.DeleteFunc(s.differing, func(other ID) bool { return other == id })
	if len(s.differing) == 0 {
		r.publishedStatus.resolve(Problem_DIVERGED)
	}
}

// reportDivergence reports that the results of a member differ.
func (r *raftActor) reportDivergence(peer ID, c *node.ResultChecksum) {
	if slices.Contains(r.results.differing, peer) {
		return
	}
	r.results.differing = append(r.results.differing, peer)
	r.logger.Error("machines have returned different results for the same commands",
		"peer", uint64(peer), "first-index", uint64(c.First), "last-index", uint64(c.Last))
	r.reportProblem(Problem_DIVERGED, uint64(peer),
		"member %d has other results for the commands %d to %d: a machine is not deterministic, "+
			"or the members run different versions of it", peer, c.First, c.Last)
	r.publish(&Diverged{
		Group: r.cfg.Group, Member: r.cfg.ID, Peer: peer, First: c.First,
		Last: c.Last,
	})
}
