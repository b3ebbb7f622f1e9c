package client

import (
	"errors"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// A member was down when its turn came, and is back before the others have all been asked.
func TestAppliedAsksAnAbsentMemberAgainBeforeItReportsAGap(t *testing.T) {
	for name, order := range map[string][2]int{"before the gap": {0, 1}, "after the gap": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			system := actortest.QuietSystem()
			members := []*scripted{
				newScripted(system, func(attempt int, tell func(...any)) {
					if attempt == 1 {
						tell(request.EndOf(raftpb.SubscriptionEnded_STOPPED, 5))
					} else {
						tell(startedAt(5), appliedAt(5, 4, 1))
					}
				}),
				newScripted(system, func(_ int, tell func(...any)) {
					tell(request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, 50))
				}),
			}
			c := New(system, members[order[0]].pid, members[order[1]].pid)
			defer c.Close()
			if _, err := collect(actortest.Within(t, actortest.HangTimeout), c, 5, 1); err != nil {
				t.Errorf("got %v, want the command of the member that is back", err)
			}
		})
	}
}

// A member that stays down is asked twice. A silent one has had its time.
func TestAppliedReportsAGapAlthoughMembersStayAway(t *testing.T) {
	system := actortest.QuietSystem()
	silent := newScripted(system, func(int, func(...any)) {})
	down := newScripted(system, func(_ int, tell func(...any)) {
		tell(request.EndOf(raftpb.SubscriptionEnded_STOPPED, 5))
	})
	compacted := newScripted(system, func(_ int, tell func(...any)) {
		tell(request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, 50))
	})
	c := New(system, silent.pid, down.pid, compacted.pid)
	defer c.Close()
	s := &appliedStream{client: c, next: 5, timeout: time.Millisecond}
	if err := s.run(actortest.Within(t, actortest.HangTimeout)); !errors.Is(err,
		raftpb.ErrCompacted) {
		t.Errorf("got %v, want a gap", err)
	}
	if len(silent.asked) != 1 || len(down.asked) != 2 {
		t.Errorf("asked the silent member %d times and the stopped one %d times, want 1 and 2",
			len(silent.asked), len(down.asked))
	}
}
