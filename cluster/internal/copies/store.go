package copies

import (
	"slices"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/persist"
)

// listsGroups reports whether the store can list its groups. An in-memory store cannot.
func (p *Process) listsGroups() bool {
	_, isOnDisk := hooks.As[*persist.Store](p.Options.Store)
	return isOnDisk || p.Options.Store == nil
}

// storedGroups returns the groups in the store. If the store cannot list its groups, it returns
// only the partitions.
func (p *Process) storedGroups() (groups []string, err error) {
	if p.listsGroups() {
		return raftactor.StoredGroups(p.System, p.Options)
	}
	for k := range p.Site.Partitions {
		group := GroupName(p.Name, k, p.Site.Partitions)
		isStored, err := p.isStored(group)
		if err != nil {
			return nil, err
		}
		if isStored {
			groups = append(groups, group)
		}
	}
	return groups, nil
}

// isStored reports whether the store contains a partition, which must not be open. A copy that a
// repair has emptied does not count: like a new copy, it has to join the voters in the catalog.
func (p *Process) isStored(group string) (bool, error) {
	o := p.Options
	if p.listsGroups() {
		stored, err := raftactor.StoredGroups(p.System, o)
		return slices.Contains(stored, group) && p.repairOf(group) == nil, err
	}
	storage, err := o.Store.Open(group, raft.ID(o.ID)) // with Store, each process has an ID
	if err != nil {
		return false, err
	}
	hasEntries := storage.Log().LastIndex() > 0
	return hasEntries, storage.Close()
}

// repairOf returns the repair that has emptied the copy of a partition, or nil.
func (p *Process) repairOf(group string) *host.Repair {
	for _, r := range host.Repairs(p.System) {
		if _, isEmptied := r.Former(group); isEmptied {
			return r
		}
	}
	return nil
}
