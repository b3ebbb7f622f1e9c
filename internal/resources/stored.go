package resources

import (
	"errors"
	"slices"
	"time"

	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/node"
)

// Stored describes what a store contains for a member before the member starts.
type Stored struct {
	// Founders is empty if the member joined its group instead of founding it.
	Founders    []node.Member
	LastIndex   node.Index
	Incarnation node.Incarnation
	// SnapshotGroup is the group id in the snapshot, or zero.
	SnapshotGroup node.GroupID
	// Groups lists the group ids in the snapshot and the log, oldest first. Each recovery adds one.
	Groups []node.GroupID
	// IsJustRestored is true if the member has accepted no command since it was restored from a
	// backup.
	IsJustRestored bool
	// IsJustRecovered is true if the member has been alone in its group since a recovery.
	IsJustRecovered bool
	// Predecessor is the last configuration of the group that the member was recovered or
	// restored from. It is zero once the member has accepted a command. After several recoveries
	// without a command between them, it describes the group before the first.
	Predecessor node.Configuration
}

// HasData reports whether the log has more than the founding entry.
func (s Stored) HasData() bool { return s.LastIndex > 1 }

// IsNewSuccessor reports whether the member was just restored or recovered.
func (s Stored) IsNewSuccessor() bool { return s.IsJustRestored || s.IsJustRecovered }

// Group returns the id of the newest group, or zero.
func (s Stored) Group() node.GroupID {
	if len(s.Groups) == 0 {
		return 0
	}
	return s.Groups[len(s.Groups)-1]
}

// Stored returns what the store contains for a member. It returns the zero value if the member
// cannot be opened; the member's start then reports the error. It also does so if the store cannot
// list its members, because opening a member would create it.
func (res *Set) Stored(group string, id node.ID) Stored {
	if res.disk() == nil || !slices.Contains(res.disk().MembersOf(group), id) {
		return Stored{}
	}
	stored, _ := res.read(group, id, time.Second)
	return stored
}

// read opens a member briefly to describe it. It waits up to patience for an earlier actor to
// finish its writes and close the member.
func (res *Set) read(group string, id node.ID, patience time.Duration) (s Stored, err error) {
	err = whileInUse(patience, func() error {
		storage, err := res.Store.Open(group, id)
		if err != nil {
			return err
		}
		s = describe(storage.Log())
		return storage.Close()
	})
	return s, err
}

func whileInUse(patience time.Duration, try func() error) error {
	err := try()
	for start := time.Now(); errors.Is(err, node.ErrInUse) && time.Since(start) < patience; {
		time.Sleep(time.Millisecond)
		err = try()
	}
	return err
}

func describe(log node.Log) Stored {
	snapshot, lastJump := log.Snapshot(), jump.Read(log)
	s := Stored{
		Founders: log.Founders().Members, LastIndex: log.LastIndex(),
		Incarnation: log.Incarnation(), SnapshotGroup: snapshot.Configuration.Group,
	}
	lineage := jump.LineageOf(log, lastJump)
	isAlone := false // whether the newest group has had only one member so far
	for _, c := range lineage {
		if c.Group != 0 && !slices.Contains(s.Groups, c.Group) {
			s.Groups, isAlone = append(s.Groups, c.Group), true
		}
		isAlone = isAlone && len(c.Members) == 1
	}
	s.IsJustRecovered = isAlone && len(s.Groups) > 1
	if s.IsJustRecovered {
		s.Predecessor = lineage.Predecessor(log)
	}
	if isAlone && len(s.Groups) == 1 && s.SnapshotGroup != 0 {
		// Each start of the member adds one term with one empty entry. Any entries beyond these and the
		// configurations are commands.
		starts := uint64(log.HardState().Term - snapshot.Term)
		s.IsJustRestored = snapshot.Configuration.Members[0].Address == "" &&
			uint64(s.LastIndex-snapshot.Index) <= starts+uint64(len(lineage)-1)
	}
	if s.IsJustRestored && lastJump.IsRestore {
		s.Predecessor = lastJump.Predecessor
	}
	return s
}

// NewSuccessor returns the ID of the group's member in the directory, if it is the only one and was
// just restored or recovered. Otherwise it returns zero.
func (res *Set) NewSuccessor(group string) node.ID {
	if res.own == nil {
		return node.None
	}
	ids := res.own.MembersOf(group)
	if len(ids) == 1 && res.Stored(group, ids[0]).IsNewSuccessor() {
		return ids[0]
	}
	return node.None
}

// JoinedMember returns the ID of the member in the directory that has joined the group, or zero
// unless there is exactly one. A member that has joined stores no founders, unlike a member that
// has bootstrapped its group, or was restored or imported.
func (res *Set) JoinedMember(group string) node.ID {
	if res.own == nil {
		return node.None
	}
	var joined []node.ID
	for _, id := range res.own.MembersOf(group) {
		if s := res.Stored(group, id); s.LastIndex > 0 && len(s.Founders) == 0 {
			joined = append(joined, id)
		}
	}
	if len(joined) != 1 {
		return node.None
	}
	return joined[0]
}

// OtherMember returns a member of the group, other than id, whose data is in the directory, or
// zero. It ignores a store that the program has supplied, because that store may serve several
// members.
func (res *Set) OtherMember(group string, id node.ID) node.ID {
	if res.own == nil {
		return node.None
	}
	for _, other := range res.own.MembersOf(group) {
		if other != id && res.Stored(group, other).HasData() {
			return other
		}
	}
	return node.None
}
