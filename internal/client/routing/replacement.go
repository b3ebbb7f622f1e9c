package routing

import (
	"slices"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// A client outlives its group: it follows the group that a restore, a recovery or a new bootstrap
// puts at the given addresses. But founders that start without their volumes also bootstrap a
// group, and the client would then read an empty state after its commands were acknowledged. The
// client may be the only witness of that loss. So it does not follow such a group, which is called
// an empty replacement here.

// IsEmptyReplacement reports whether a status proves that an empty group has replaced the client's
// durable group. The replacement of a deleted group is intended, and so is a group in memory. A
// cluster of grains heals by a new bootstrap, so its clients follow any group.
func (t *Table) IsEmptyReplacement(s *raftpb.Status) bool {
	own := t.Group()
	return s.HasBegunEmpty && !s.InMemory && own != 0 && s.GroupId != own &&
		t.durable.Load() == own && !t.IsDeleted(own) &&
		!persystem.IsManaged(t.system, actorname.GroupOf(t.given[0]))
}

// adopt makes the group of a status the client's group.
func (t *Table) adopt(s *raftpb.Status) {
	t.group.Store(s.GroupId)
	if !s.InMemory {
		t.durable.Store(s.GroupId)
	}
}

// SetDeleted records that a process has reported the group with this ID as deleted. If an empty
// replacement has already answered at a given address, the client follows it at once, because its
// requests fail if they find no group after a deletion.
func (t *Table) SetDeleted(id uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.rows {
		if r.isReplacement && t.isGiven(r.member) {
			t.group.CompareAndSwap(id, r.identity.group)
		}
	}
	t.deleted.Store(id)
}

// IsDeleted reports whether the group with this ID is known to be deleted.
func (t *Table) IsDeleted(id uint64) bool { return id != 0 && t.deleted.Load() == id }

// IsReplaced reports whether an empty replacement answers, and no member of the client's group.
func (t *Table) IsReplaced() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	isOwn := func(r *row) bool { return r.identity.group == t.Group() && !r.isMissing() }
	isReplacement := func(r *row) bool { return r.isReplacement && r.identity.group != t.Group() }
	return slices.ContainsFunc(t.rows, isReplacement) && !slices.ContainsFunc(t.rows, isOwn)
}
