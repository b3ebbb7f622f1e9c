package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/host"
)

// An imported group begins as a restored one does: one member has a snapshot, and the others join.
// A program keeps its import at every start, so a founder that has lost its disk must not import
// the old data beside the running group. The rule of an ordinary founding prevents that here, too:
// the first founder imports only after all founders have shown that they have no group.

const (
	// importTimeout limits the wait of the importing founder for the others.
	importTimeout = time.Minute
	// importIndexMax keeps all indices exact in JSON, whose readers use floating point.
	importIndexMax = 1 << 52
)

// importOnce imports the group's data if that is this member's job, and returns what the store then
// has. mayFound is false for a member that would not found an empty group either.
func (m *Member) importOnce(cfg Config, stored host.Stored, mayFound bool) (host.Stored, error) {
	if stored.HasData() && stored.SnapshotGroup == 0 { // an import would have left a snapshot
		return stored, errors.New("the group was founded without the Import, and lacks its data: " +
			"delete the group to import the data, or set no Import")
	}
	if stored.HasData() || !mayFound {
		return stored, nil
	}
	first := slices.MinFunc(cfg.Founders, func(a, b raft.Member) int {
		return cmp.Compare(a.ID, b.ID)
	})
	if m.importer = &first; first.ID != m.id {
		return stored, nil
	}
	exists, err := m.findsGroupAtFounders(cfg)
	if err == nil && !exists {
		stored, err = m.runImport(cfg)
	}
	if err != nil {
		return stored, fmt.Errorf("importing: %w", err)
	}
	return stored, nil
}

// findsGroupAtFounders waits until a founder has the group, or all have answered without it.
func (m *Member) findsGroupAtFounders(cfg Config) (bool, error) {
	others := slices.DeleteFunc(slices.Clone(cfg.Founders), func(f raft.Member) bool {
		return f.ID == m.id
	})
	ctx, cancel := context.WithTimeout(m.Running(), importTimeout)
	defer cancel()
	var missing []string
	for range async.Attempts(ctx, group.PauseMin, group.PauseMax) {
		isFirstAttempt := missing == nil
		missing = nil
		for k, status := range m.statusesOf(m.pidsOf(others)) {
			switch {
			case status == nil:
				missing = append(missing, fmt.Sprintf("%d=%s", others[k].ID, others[k].Address))
			case status.LastIndex > 1 || status.GroupId != 0:
				if !isDeleted(m.tombstones, status.GroupId, 0) {
					return true, nil
				}
				missing = append(missing, fmt.Sprintf("%d=%s", others[k].ID, others[k].Address))
			}
		}
		if missing == nil {
			return false, nil
		}
		if isFirstAttempt {
			m.Logger().Info("waiting for the other founders before the import", "missing", missing)
		}
	}
	return false, fmt.Errorf("the founders %v have not shown within %v that they lack the group: "+
		"start them, and check their addresses and certificates", missing, importTimeout)
}

// pidsOf returns the raft actors of founders. One without an address is in this actor system.
func (m *Member) pidsOf(founders []raft.Member) (pids []*actor.PID) {
	for _, f := range founders {
		address := cmp.Or(f.Address, async.Address(m.system))
		pids = append(pids, actor.NewPID(address, raft.Name(m.Name(), f.ID)))
	}
	return pids
}

func (m *Member) runImport(cfg Config) (host.Stored, error) {
	view, index, err := cfg.Import()
	if err != nil {
		return host.Stored{}, err
	}
	defer view.Release()
	if index > importIndexMax {
		return host.Stored{}, fmt.Errorf("the index is %d, want at most %d", index,
			uint64(importIndexMax))
	}
	// The indices up to 2 would look like those of a founding that has not ended.
	index = max(index, 2)
	stored, err := m.host.Import(m.Name(), m.id, host.FirstState{
		Index: index, Version: cfg.Version, Data: view,
	})
	if err == nil {
		m.Logger().Info("imported the data of the group", "index", uint64(index))
	}
	return stored, err
}

// importProblem returns the problem of a founder that waits for the import of another one, or nil.
func (m *Member) importProblem(own *raft.Status) *raft.Problem {
	if m.importer == nil || m.importer.ID == m.id || own.LastIndex > 1 || own.Leader != 0 {
		return nil
	}
	detail := fmt.Sprintf("this founder has no data, and waits for its group. If the group is new, "+
		"founder %d (%s) imports the data when all founders are up: start it, with Options.Import",
		m.importer.ID, m.importer.Address)
	return &raft.Problem{Kind: raft.Problem_FOUNDING, Detail: detail}
}
