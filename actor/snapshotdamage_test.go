package raft

import (
	"syscall"
	"testing"
)

func TestASnapshotThatCannotBeSentIsReplacedOnlyIfItIsDamaged(t *testing.T) {
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"damaged":             {syscall.EBADMSG, true},
		"too many open files": {syscall.EMFILE, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLag(t, 100)
			leader := l.fixture.leader()
			before := l.status(leader).SnapshotIndex
			l.store(leader).set(func(s *testStore) { s.openErr = c.err })
			l.network.heal()
			l.pass(30)
			l.store(leader).set(func(s *testStore) { s.openErr = nil })
			l.apply(leader, "more")
			l.pass(30)
			if got := l.status(leader).SnapshotIndex > before; got != c.want {
				t.Errorf("the snapshot was replaced: got %v, want %v", got, c.want)
			}
			l.expectNoProblem(Problem_SNAPSHOT_FAILED)
		})
	}
}
