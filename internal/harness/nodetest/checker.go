package nodetest

import (
	"errors"
	"fmt"

	"example.com/raftactor/node"
)

// A checker records the history of all members, and detects safety violations. It examines only
// what a step has changed, so that its cost does not grow with the logs.
type checker struct {
	// entries are all entries that any log has ever contained. Each records the term of its
	// predecessor, so by induction, logs that share an entry also share all earlier entries.
	entries map[position]content
	// leaders are the elected leaders, by term.
	leaders map[node.Term]memberIncarnation
	// ballots are the votes that have been sent.
	ballots map[ballot]memberIncarnation
	// committed are the entries that leaders have committed, from index 1 on.
	committed []commitment
	// configurations are the indices of the committed configurations.
	configurations []node.Index
	// dead are accepted entries that were lost.
	dead map[position]bool
	// storages contains the storage of every incarnation that has ever existed.
	storages map[memberIncarnation]*storage
	// followed is the step in which a member last accepted a heartbeat of a term's leader.
	followed map[followerTerm]int
	// requested is the step in which a leader first got a request for reads.
	requested map[request]int
	// step counts the steps of all members.
	step int
	// views contains a view of each member that is up.
	views map[node.ID]*view
}

// position names an entry.
type position struct {
	index node.Index
	term  node.Term
}

// content describes an entry: its data, and the term of the entry before it.
type content struct {
	before node.Term
	kind   node.EntryKind
	sum    uint64
}

// memberIncarnation is a member with one incarnation of its storage.
type memberIncarnation struct {
	id          node.ID
	incarnation node.Incarnation
}

// ballot names the one vote of a member in a term.
type ballot struct {
	voter memberIncarnation
	term  node.Term
}

// followerTerm names a member that follows the leader of a term.
type followerTerm struct {
	id   node.ID
	term node.Term
}

// request names a request of a follower for reads in a term.
type request struct {
	from  memberIncarnation
	term  node.Term
	batch uint64
}

// commitment is a committed entry, the term of the leader that committed it, and the hash over all
// entries up to it.
type commitment struct {
	entry node.Entry
	by    node.Term
	hash  uint64
}

// storage is the durable state of an incarnation, now and at the last check.
type storage struct {
	durable   *node.MemoryLog
	hardState node.HardState
}

// view is the state of a running node at the last check.
type view struct {
	member  memberIncarnation
	node    *node.Node
	log     *Log
	role    node.Role
	term    node.Term
	vote    node.ID
	commit  node.Index
	applied node.Index
	last    node.Index
	// unapplied are the entries that the state machine has received, but not reported as applied,
	// oldest first. unappliedBytes is their size. The node may exceed unappliedBytesMax by at most
	// one entry.
	unapplied                         []node.Entry
	unappliedBytes, unappliedBytesMax int
	// reconfigured reports that this step has written something that may change the configuration.
	reconfigured bool
	// configurationIndex is the index of the newest configuration in the log.
	configurationIndex node.Index
	// acceptedRuns are the entries that the member has accepted, and whose outcome it does not know
	// yet.
	acceptedRuns []position
	// reads are the reads that have not been answered.
	reads openReads
	// round is the round of the newest pre-vote, and votes are the members that have granted it.
	round uint64
	votes map[node.ID]bool
	// appliesUnsynced reports that the driver has sent ApplyUnsynced.
	appliesUnsynced bool
	// transferring reports that an accepted transfer has not ended.
	transferring bool
}

func newChecker() *checker {
	return &checker{
		entries: map[position]content{}, leaders: map[node.Term]memberIncarnation{},
		ballots: map[ballot]memberIncarnation{},
		dead:    map[position]bool{}, followed: map[followerTerm]int{},
		requested: map[request]int{}, storages: map[memberIncarnation]*storage{},
		views: map[node.ID]*view{},
	}
}

// founded records the first entry, which is committed from the start.
func (k *checker) founded(c node.Configuration) {
	k.commit(node.Entry{Index: 1, Term: 1, Kind: node.EntryConfiguration, Data: c.Encode()}, 0)
}

// started checks a node that has just been created.
func (k *checker) started(m *Member) error {
	l := memberIncarnation{m.id, m.log.Incarnation()}
	if k.storages[l] == nil {
		k.storages[l] = &storage{durable: m.log.durable}
	}
	n := m.node
	v := &view{
		member: l, node: n, log: m.log, role: n.Role(), term: n.Term(), vote: n.Status().Vote,
		commit: n.Status().Commit, last: m.log.LastIndex(),
		reads: openReads{}, votes: map[node.ID]bool{},
		unappliedBytesMax: m.config.UnappliedBytesMax,
	}
	if v.unappliedBytesMax == 0 {
		v.unappliedBytesMax = unappliedBytesMaxDefault
	}
	k.views[m.id] = v
	if hard := m.log.durable.HardState(); n.Term() < hard.Term {
		return fmt.Errorf("member %d starts in term %d, and its storage holds term %d", m.id,
			n.Term(), hard.Term)
	}
	if err := k.checkWrites(m); err != nil {
		return err
	}
	return k.followsLog(m)
}

// crashed forgets the node. Its storage stays known, even if it is wiped.
func (k *checker) crashed(m *Member) { delete(k.views, m.id) }

// before records what an event requests, before the node handles it.
func (k *checker) before(m *Member, event node.Event) {
	v := k.views[m.id]
	v.reconfigured = false
	k.step++
	switch e := event.(type) {
	case *node.MachineApplied:
		v.report(e.Index)
	case *node.Restored:
		v.report(e.Index)
	case *node.ApplyUnsynced:
		v.appliesUnsynced = true
	case *node.ReadIndex:
		v.reads[e.ID] = openRead{sees: k.end(), step: k.step}
	case *node.Receive:
		if reply, ok := e.Message.(*node.PreVoteReply); ok && reply.Granted &&
			reply.Round == v.round {
			v.votes[reply.From] = true
		}
	}
}

// after checks a member after a step whose actions have been carried out.
func (k *checker) after(m *Member, event node.Event, actions []node.Action) error {
	v, n := k.views[m.id], m.node
	was := *v
	v.role, v.term, v.commit, v.last = n.Role(), n.Term(), n.Status().Commit, m.log.LastIndex()
	v.vote = m.log.HardState().Vote
	k.follows(v, event)
	return errors.Join(
		v.checkTerm(&was),
		v.checkCandidate(m.node, &was, event),
		k.checkNewLeader(m, &was, v),
		k.checkCommitIndex(m, &was, v),
		k.checkActions(m, v, actions),
		k.checkOutcomes(v, &was, event, actions),
		k.checkMachineState(m, v),
		k.followsLogIfTouched(m, v),
	)
}

// follows records that a member has accepted a heartbeat, or has received a request for a read
// index.
func (k *checker) follows(v *view, event node.Event) {
	received, ok := event.(*node.Receive)
	if !ok {
		return
	}
	switch m := received.Message.(type) {
	case *node.Heartbeat:
		if v.term == m.Term && v.node.Leader() == m.From {
			k.followed[followerTerm{v.member.id, v.term}] = k.step
		}
	case *node.ReadIndexRequest:
		r := request{memberIncarnation{m.From, m.FromIncarnation}, v.term, m.Batch}
		if _, known := k.requested[r]; !known && v.role == node.Leader {
			k.requested[r] = k.step
		}
	}
}

// checkTerm detects a term, a vote or a commit index that has regressed.
func (v *view) checkTerm(was *view) error {
	switch {
	case v.term < was.term:
		return fmt.Errorf("member %d: term went back from %d to %d", v.member.id, was.term, v.term)
	case v.term == was.term && was.vote != node.None && v.vote != was.vote:
		return fmt.Errorf("member %d: vote of term %d changed from %d to %d", v.member.id, v.term,
			was.vote, v.vote)
	case v.commit < was.commit:
		return fmt.Errorf("member %d: commit went back from %d to %d", v.member.id, was.commit,
			v.commit)
	}
	return nil
}

// end is the highest index that has been committed anywhere.
func (k *checker) end() node.Index { return node.Index(len(k.committed)) }

// at returns the committed entry at an index, or nil.
func (k *checker) at(i node.Index) *commitment {
	if i == 0 || i > k.end() {
		return nil
	}
	return &k.committed[i-1]
}
