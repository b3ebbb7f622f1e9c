package raft

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

func TestASnapshotThatCannotBeSentIsReplacedOnlyIfItIsDamaged(t *testing.T) {
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"damaged":             {syscall.EBADMSG, true},
		"a bad sector":        {syscall.EIO, true},
		"deleted":             {syscall.ENOENT, true},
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

func TestADamagedSnapshotIsReplacedAfterAFailedAttempt(t *testing.T) {
	l := newLag(t, 100)
	leader := l.fixture.leader()
	before := l.status(leader).SnapshotIndex
	l.store(leader).set(func(s *testStore) { s.openErr, s.writeErr = syscall.EBADMSG, errTest })
	l.network.heal()
	l.pass(30)
	l.apply(leader, "first")
	l.pass(30)
	if got := fmt.Sprint(l.status(leader).Problems); !strings.Contains(got, errTest.Error()) {
		t.Errorf("got %s, want the cause of the failed attempt", got)
	}
	l.store(leader).set(func(s *testStore) { s.openErr, s.writeErr = nil, nil })
	for range l.status(leader).AppliedIndex - before {
		l.apply(leader, "more")
	}
	l.pass(30)
	l.expectNoProblem(Problem_SNAPSHOT_FAILED)
}
