package admin

import (
	"context"
	"testing"
	"testing/synctest"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
)

// A movedGroup has moved member 3 from the silent address "old" to "new". Member 1, in this
// process, knows it at the address known.
type movedGroup struct {
	named
	known string
}

func (g movedGroup) Status(ctx context.Context) (*raft.Status, error) {
	return g.MemberStatus(ctx, 1)
}

func (g movedGroup) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	if id == 3 && g.known == "old" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	members := []*raft.MemberInfo{
		{Id: 1, Address: "a"}, {Id: 2, Address: "b"}, {Id: 3, Address: "new"},
	}
	if id == 1 {
		members[2].Address = g.known
	}
	return &raft.Status{Id: id, CommitIndex: id, Members: members}, nil
}

func TestAMemberThatHasMissedAMoveDoesNotSilenceTheNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var silent group.Silence
		for _, known := range []string{"old", "old", "new"} {
			ctx, cancel := context.WithTimeout(t.Context(), surveyTimeout)
			all := requestStatuses(ctx, movedGroup{known: known}, &silent)
			cancel()
			if got, want := all.Answers[3] != nil, known == "new"; got != want {
				t.Errorf("member 3 at %q answers: %v, want %v", known, got, want)
			}
		}
	})
}
