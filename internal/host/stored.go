package host

import (
	"errors"
	"slices"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Stored is what a store has of a member before it starts.
type Stored struct {
	// Founders are empty if the member has joined its group.
	Founders    []node.Member
	LastIndex   node.Index
	Incarnation node.Incarnation
	// SnapshotGroup is the group of the snapshot, or zero.
	SnapshotGroup node.GroupID
	// IsJustRestored: the member has not run since a backup was restored.
	IsJustRestored bool
}

// HasData reports whether the log has more than the founding entry.
func (s Stored) HasData() bool { return s.LastIndex > 1 }

// Stored returns what the store has of a member. It returns nothing if the member cannot be opened,
// which its start then reports, and for a store that cannot list its members: to open one would
// create it.
func (h *Host) Stored(group string, id node.ID) Stored {
	store, isDurable := h.Store.(*persist.Store)
	if !isDurable || !slices.Contains(store.Members(), persist.MemberName{Group: group, ID: id}) {
		return Stored{}
	}
	storage, err := store.Open(group, id)
	for start := time.Now(); errors.Is(err, node.ErrInUse) && time.Since(start) < time.Second; {
		time.Sleep(time.Millisecond) // for the last writes of an earlier actor
		storage, err = store.Open(group, id)
	}
	if err != nil {
		return Stored{}
	}
	defer storage.Close()
	log := storage.Log()
	snapshot := log.Snapshot()
	members := snapshot.Configuration.Members
	return Stored{
		Founders: log.Founders().Members, LastIndex: log.LastIndex(),
		Incarnation: log.Incarnation(), SnapshotGroup: snapshot.Configuration.Group,
		IsJustRestored: log.LastIndex() == snapshot.Index && len(members) == 1 &&
			members[0].Address == "",
	}
}

// OtherMember returns another member of a group whose data is in the directory, or zero. A store of
// the program may serve several members.
func (h *Host) OtherMember(group string, id node.ID) node.ID {
	if h.own == nil {
		return node.None
	}
	for _, m := range h.own.Members() {
		if m.Group == group && m.ID != id && h.Stored(group, m.ID).HasData() {
			return m.ID
		}
	}
	return node.None
}
