package looptest_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/raftpb"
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
			leader := l.Fixture.Leader()
			before := l.Status(leader).SnapshotIndex
			l.Store(leader).Set(func(s *actortest.Store) { s.OpenErr = c.err })
			l.Network.Heal()
			l.Pass(30)
			l.Store(leader).Set(func(s *actortest.Store) { s.OpenErr = nil })
			l.Apply(leader, "more")
			l.Pass(30)
			if got := l.Status(leader).SnapshotIndex > before; got != c.want {
				t.Errorf("the snapshot was replaced: got %v, want %v", got, c.want)
			}
			expectNoProblem(l.Fixture, raftpb.Problem_SNAPSHOT_FAILED)
		})
	}
}

func TestADamagedSnapshotIsReplacedAfterAFailedAttempt(t *testing.T) {
	l := newLag(t, 100)
	leader := l.Fixture.Leader()
	before := l.Status(leader).SnapshotIndex
	l.Store(leader).Set(func(s *actortest.Store) {
		s.OpenErr, s.WriteErr = syscall.EBADMSG, actortest.ErrTest
	})
	l.Network.Heal()
	l.Pass(30)
	l.Apply(leader, "first")
	l.Pass(30)
	if got := fmt.Sprint(l.Status(leader).Problems); !strings.Contains(got,
		actortest.ErrTest.Error()) {
		t.Errorf("got %s, want the cause of the failed attempt", got)
	}
	l.Store(leader).Set(func(s *actortest.Store) { s.OpenErr, s.WriteErr = nil, nil })
	for range l.Status(leader).AppliedIndex - before {
		l.Apply(leader, "more")
	}
	l.Pass(30)
	expectNoProblem(l.Fixture, raftpb.Problem_SNAPSHOT_FAILED)
}
