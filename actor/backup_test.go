package raft_test

import (
	"os"
	"slices"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
)

// problem returns the problem of one kind in a member's status, or nil.
func (g *diskGroup) problem(id raft.ID, kind raft.Problem_Kind) *raft.Problem {
	g.Helper()
	problems := g.status(id).Problems
	if k := slices.IndexFunc(problems, func(p *raft.Problem) bool { return p.Kind == kind }); k >= 0 {
		return problems[k]
	}
	return nil
}

// TestAMemberOnAnOldBackupDoesNotCount: its directory is put back from an earlier time, so it has forgotten votes and
// acknowledged entries. It reports that, and comes back by being added again.
func TestAMemberOnAnOldBackupDoesNotCount(t *testing.T) {
	t.Parallel()
	g := newDiskGroup(t)
	g.spawnFounders()
	g.propose(5)
	g.stop(3)
	backup := t.TempDir()
	g.must(os.CopyFS(backup, os.DirFS(g.path(3))))
	g.spawn(3, founders()...)
	g.propose(5)
	g.expect(10)

	g.stop(3)
	g.must(os.RemoveAll(g.path(3)))
	g.must(os.CopyFS(g.path(3), os.DirFS(backup)))
	g.spawn(3, founders()...)
	g.await("member 3 reports its storage", func(event any) bool {
		e, ok := event.(*raft.StorageOutdated)
		return ok && e.Member == 3
	})
	if p := g.problem(3, raft.Problem_STORAGE_OUTDATED); p == nil || p.Member != 3 {
		t.Errorf("got %v, want the member's own storage as the cause", p)
	}
	g.propose(5)
	g.must(g.client.RemoveMember(g.ctx, 3))
	g.must(g.client.AddIncarnation(g.ctx, 3, "", g.status(3).Incarnation))
	g.promote(3)
	g.expect(15)
}

// TestTheLastCopySurvives: two of three members return with empty directories and their usual configuration. They found no
// second group, and the third one keeps and applies everything that was committed, also without a leader.
func TestTheLastCopySurvives(t *testing.T) {
	t.Parallel()
	g := newDiskGroup(t)
	g.spawnFounders()
	g.propose(20)
	g.expect(20)
	before := g.status(3).CommitIndex
	for id := range raft.ID(3) {
		g.stop(id + 1)
	}
	g.must(os.RemoveAll(g.path(1)))
	g.must(os.RemoveAll(g.path(2)))
	for id := range raft.ID(3) {
		g.spawn(id+1, founders()...)
	}
	for _, lost := range []raft.ID{1, 2} {
		g.await("the emptied member learns that the group exists", func(event any) bool {
			e, ok := event.(*raft.IncarnationRejected)
			return ok && e.Member == lost
		})
	}
	for g.status(3).AppliedIndex < before && g.ctx.Err() == nil {
		time.Sleep(time.Millisecond)
	}
	if s := g.status(3); s.CommitIndex < before || s.Leader != 0 { // there may be later entries
		t.Errorf("member 3 has committed %d and applied %d with leader %d, want at least %d without a leader", s.CommitIndex, s.AppliedIndex, s.Leader, before)
	}
}
