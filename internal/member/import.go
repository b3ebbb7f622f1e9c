package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/persist"
)

// An imported group begins as a restored one does: one member has a snapshot, and the others join.
// A program keeps its import at every start, so a founder that has lost its disk must not import
// the old data beside the running group. The rule of an ordinary founding prevents that here, too:
// the first founder imports only with the consent of all others. They run as empty members, and
// give their consent in their status, in the cases in which they would vote for a founding.

const (
	// importTimeout limits the wait of the importing founder for the others.
	importTimeout = time.Minute
	// importIndexMax keeps all indices exact in JSON, whose readers use floating point.
	importIndexMax = 1 << 52
	// listeningTimeouts is the number of election timeouts in which a running group contacts an
	// empty founder.
	listeningTimeouts = 4
	// importConsent begins the problem by which a founder consents. Other processes compare it.
	importConsent = "this founder has no data, and is ready for the import"
)

// An awaitedImport is what an empty founder with Config.Import knows from its start.
type awaitedImport struct {
	// importer is the founder with the lowest ID.
	importer raft.Member
	// mayFound is false if the member would not found an empty group either.
	mayFound, isRepaired bool
	listensUntil         time.Time
}

// importOnce imports the group's data if that is this member's job, and returns what the store then
// has.
func (m *Member) importOnce(cfg Config, stored host.Stored, mayFound bool) (host.Stored, error) {
	if stored.HasData() && stored.SnapshotGroup == 0 { // an import would have left a snapshot
		return stored, errors.New("the group was founded without the Import, and lacks its data: " +
			"delete the group to import the data, or set no Import")
	}
	if stored.HasData() {
		m.Logger().Info("the Import is not used, because this member has the data of a group")
	}
	if stored.HasData() || !cfg.isFounder() {
		return stored, nil
	}
	m.awaited = newAwaitedImport(cfg, mayFound)
	if m.awaited.importer.ID != m.id || !mayFound {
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

func newAwaitedImport(cfg Config, mayFound bool) *awaitedImport {
	byID := func(a, b raft.Member) int { return cmp.Compare(a.ID, b.ID) }
	a := &awaitedImport{
		importer: slices.MinFunc(cfg.Founders, byID),
		mayFound: mayFound, isRepaired: host.IsRepaired(cfg.Dir),
	}
	if cfg.Join != "" { // the group may have members that are no founders
		timeout := cmp.Or(cfg.Limits.ElectionTimeout, electionTimeout)
		a.listensUntil = time.Now().Add(listeningTimeouts * timeout)
	}
	return a
}

// findsGroupAtFounders waits until a founder has the group, or all consent to the import.
func (m *Member) findsGroupAtFounders(cfg Config) (bool, error) {
	others := slices.DeleteFunc(slices.Clone(cfg.Founders), func(f raft.Member) bool {
		return f.ID == m.id
	})
	ctx, cancel := context.WithTimeout(m.Running(), importTimeout)
	defer cancel()
	var missing []string
	for range async.Attempts(ctx, group.PauseMin, group.PauseMax) {
		statuses, isFirstAttempt := m.statusesOf(m.pidsOf(others)), missing == nil
		if len(m.foundedGroups(statuses)) > 0 {
			return true, nil
		}
		missing = nil
		for k, status := range statuses {
			if !consentsToImport(status) {
				missing = append(missing, describeDissent(others[k], status))
			}
		}
		if missing == nil {
			return false, nil
		}
		if isFirstAttempt {
			m.Logger().Info("waiting for the other founders before the import", "missing", missing)
		}
	}
	return false, fmt.Errorf("all founders must run without data, and with Options.Import; after "+
		"%v, %s", importTimeout, strings.Join(missing, "; "))
}

// consentsToImport reports whether a founder, whose status may be nil, waits for the import.
func consentsToImport(s *raft.Status) bool {
	return slices.ContainsFunc(s.GetProblems(), func(p *raft.Problem) bool {
		return p.Kind == raft.Problem_FOUNDING && strings.HasPrefix(p.Detail, importConsent)
	})
}

func describeDissent(founder raft.Member, s *raft.Status) string {
	cause := "does not answer: start it, and check its address and certificate"
	if s != nil {
		cause = "runs, but is not ready for an import: check its options, and see its status"
	}
	return fmt.Sprintf("founder %d=%s %s", founder.ID, founder.Address, cause)
}

// foundersAwaitingImport returns the founders that have never had the group's data.
func (m *Member) foundersAwaitingImport(founders []raft.Member) (waiting []raft.Member) {
	for k, status := range m.statusesOf(m.pidsOf(founders)) {
		if consentsToImport(status) {
			waiting = append(waiting, founders[k])
		}
	}
	return waiting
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

// importProblem returns the problem of a member whose import has not ended, or nil.
func (m *Member) importProblem(own *raft.Status) *raft.Problem {
	if needed := m.votersNeeded.Load(); needed > 0 {
		return &raft.Problem{Kind: raft.Problem_AWAITING_VOTE, Detail: fmt.Sprintf("the data is "+
			"imported, and the group takes commands when %d founders have it, and vote: start "+
			"the other founders", needed)}
	}
	a := m.awaited
	if a == nil || own.LastIndex > 1 || own.Leader != 0 {
		return nil
	}
	if a.isRepaired {
		return &raft.Problem{Kind: raft.Problem_FOUNDING, Detail: fmt.Sprintf("this founder has "+
			"no data since a repair, so it waits for its group, and prevents an import: see "+
			"raftctl recover --into; to import all the same, delete the file %q in Dir, and "+
			"restart this member", persist.RepairedFile)}
	}
	if !a.mayFound || a.importer.ID == m.id || time.Now().Before(a.listensUntil) ||
		m.choice.mayHaveGroup() {
		return nil
	}
	return &raft.Problem{Kind: raft.Problem_FOUNDING, Detail: fmt.Sprintf("%s: founder %d (%s) "+
		"imports the data when all founders run with Options.Import", importConsent,
		a.importer.ID, a.importer.Address)}
}

// observeVoters ends the import when a majority of the founders votes.
func (m *Member) observeVoters(own *raft.Status) {
	missing := m.votersNeeded.Load()
	if missing == 0 {
		return
	}
	for _, peer := range own.Members {
		if peer.Voter {
			missing--
		}
	}
	if missing <= 0 {
		m.votersNeeded.Store(0)
	}
}
