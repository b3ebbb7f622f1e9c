package member

import (
	"cmp"
	"slices"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/persystem"
	"example.com/raftactor/node"
)

// A member that has failed is still present: its process lists it, answers for it, and can delete
// it. That ends when it is closed, deleted or opened again.

// An ending is what a member knows about its own end.
type ending struct {
	// halted is closed after last is set.
	halted chan struct{}
	last   keeper.Halted
	keeper keeper.Keeper
	// doubtsDeletion: the member has seen a tombstone that may be one of too few.
	doubtsDeletion atomic.Bool
	// leaving is the erasure of Leave, also after it has failed.
	leaving atomic.Pointer[erasure]

	// Guarded by the mutex of the process.

	// listed is nil unless the process lists the member as failed.
	listed *persystem.Failure
	// erasure is nil unless the deletion of the member's data has begun, and has not failed.
	erasure *erasure
}

// onHalted runs in the raft actor, so a failure is listed before any other report of it.
func (m *Member) onHalted(e keeper.Halted, k keeper.Keeper) {
	m.ending.last, m.ending.keeper = e, k
	close(m.ending.halted)
	if e.Failure != nil {
		m.recordFailure(e.Failure)
	}
}

// recordFailure lists a halted member as failed, unless it has been closed.
func (m *Member) recordFailure(cause error) {
	p := m.shared
	p.mu.Lock()
	defer p.mu.Unlock()
	if m.Present().Err() != nil || m.ending.listed != nil {
		return
	}
	_, isInMemory := m.host.Store.(*raft.MemoryStore)
	m.SetFailure(&group.Failure{
		FailedError: keeper.FailedError{Cause: cause}, Last: m.failedStatus(cause),
		IsDurable: !isInMemory,
	})
	m.ending.listed = &persystem.Failure{
		Group: m.Name(), Member: uint64(m.id), Keeper: m.ending.keeper,
	}
	p.failures.Add(m.ending.listed)
	if m.ending.last.Failure == nil { // the actor has stopped normally, and its metrics have ended
		m.ending.last.MeterFailure()
	}
}

// failedStatus returns [group.Failure].Last.
func (m *Member) failedStatus(cause error) *raft.Status {
	s := proto.CloneOf(m.ending.last.Status)
	reason := keeper.Text(keeper.Describe(cause))
	s.Role, s.Leader = raft.Status_FOLLOWER, 0
	s.Problems = []*raft.Problem{{Kind: raft.Problem_STOPPED, Detail: reason}}
	if id := m.ending.last.Group; id != 0 {
		s.GroupId = cmp.Or(s.GroupId, keeper.PublicGroupID(id))
	}
	if transport, ok := m.host.Transport.(node.AddressedTransport); ok {
		s.Address = transport.Address()
	}
	return s
}

// presentStatus returns the status of a member that runs or has failed, and otherwise nil.
func (m *Member) presentStatus() *raft.Status {
	if f := m.Failure(); f != nil {
		return f.Last
	}
	return m.ownStatus()
}

// forget ends the presence of a member.
func (p *process) forget(m *Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if m.ending.listed != nil {
		p.failures.Remove(m.ending.listed)
	}
	m.ending.listed = nil
	m.EndPresence()
}

// replaceFailed forgets the failed members whose place a new one takes. The members of OpenLocal,
// which have no contacts, start in the order of their IDs, and replace none of their own.
func (p *process) replaceFailed(m *Member) {
	for _, old := range failedOf(p.failures.Of(m.Name())) {
		if old != m && (old.id >= m.id || len(m.choice.options.contacts) > 0) {
			p.forget(old)
		}
	}
}

// presentOf returns the members of one group that run or have failed.
func (p *process) presentOf(name string) []*Member {
	return slices.Concat(p.membersOf(name), failedOf(p.failures.Of(name)))
}

func failedOf(failures []*persystem.Failure) (members []*Member) {
	for _, f := range failures {
		members = append(members, f.Keeper.(*life).member)
	}
	return members
}
