package producttest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

func openBanks(t *testing.T, processes []*simtest.Process) (members []*bankValue) {
	for _, p := range processes {
		v := open(t, p.System, p.Options)
		t.Cleanup(func() { _ = v.Close(context.Background()) })
		members = append(members, v)
	}
	awaitVoters(t, members...)
	return members
}

func TestDiscardIsLikeTheLossOfADirectory(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members := openBanks(t, p)
		before, err := members[0].Status(t.Context())
		must(t, err)

		must(t, members[0].Discard(t.Context()))
		<-members[0].Done()
		must(t, members[0].Err())
		members[0] = openBanks(t, p[:1])[0]
		replaced, err := members[0].Status(t.Context())
		if err != nil || replaced.GroupId != before.GroupId ||
			replaced.Incarnation == before.Incarnation {
			t.Errorf("got %v and %v, want new storage in the same group", replaced, err)
		}

		for _, v := range members { // the last one has no leader
			must(t, v.Discard(t.Context()))
		}
		founded, err := openBanks(t, p)[0].Status(t.Context())
		if err != nil || founded.GroupId == before.GroupId {
			t.Errorf("got %v and %v, want a new group", founded, err)
		}
	})
}

func TestDiscardLeavesOtherGroupsAlone(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		count := func(total *int, n int) (int, error) { *total += n; return *total, nil }
		for _, want := range []int{1, 2} {
			obsolete, err1 := raftactor.Open(p.System, "obsolete", p.Options, count)
			kept, err2 := raftactor.Open(p.System, "kept", p.Options, count)
			must(t, errors.Join(err1, err2))
			first, err1 := obsolete.Propose(t.Context(), 1)
			must(t, obsolete.Discard(t.Context()))
			second, err2 := kept.Propose(t.Context(), 1)
			must(t, errors.Join(err1, err2, kept.Close(t.Context())))
			if first != 1 || second != want {
				t.Errorf("got the totals %d and %d, want 1 and %d", first, second, want)
			}
		}
	})
}

func TestNoLeaderNamesTheAwaitedVoters(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(4)
		members := openBanks(t, p)
		must(t, members[3].Leave(t.Context()))
		must(t, errors.Join(members[1].Close(t.Context()), members[2].Close(t.Context())))
		awaitProblem(t, members[0], fmt.Sprintf("no leader: an election needs 2 of the voters "+
			"1 (%s), 2 (%s), 3 (%s)", p[0].Address, p[1].Address, p[2].Address))
	})
}
