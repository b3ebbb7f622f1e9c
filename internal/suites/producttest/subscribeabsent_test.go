package producttest

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// withTheOnlyHistoryDown runs a test at a member and at a client. The next command after the cursor
// has the total 1, and only the stopped process has it: the others have lost their histories.
func withTheOnlyHistoryDown(
	t *testing.T, test func(t *testing.T, v *sumValue, cursor string, stopped *simtest.Process),
) {
	for _, place := range []string{"member", "client"} {
		t.Run(place, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				members := openSum(t, p...)
				cursor := presentCursor(t, members[0])
				add(t, members[0], 1)
				loseHistory(t, p[2], members[2])
				v := loseHistory(t, p[1], members[1])
				must(t, v.Read(patient(t), func(*int) {}))
				must(t, members[0].Snapshot(patient(t)))
				stopAll(t, p[:1], members[:1])
				if place == "client" {
					v = connectSum(t, w, p...)
				}
				add(t, v, 1)
				test(t, v, cursor, p[0])
			})
		})
	}
}

func TestASubscriberWaitsForARestartingMemberThatAloneHasTheCommand(t *testing.T) {
	withTheOnlyHistoryDown(t, func(t *testing.T, v *sumValue, cursor string, p *simtest.Process) {
		subscriber := subscribeFrom(newSystem(t), v, cursor)
		time.Sleep(20 * time.Second)
		openSumIn(t, p, addUp)
		subscriber.expectTotals(t, 1, 2)
		subscriber.expectTotals(t, add(t, v, 1))
	})
}

func TestASubscriberReportsAGapIfTheMemberWithTheCommandStaysDown(t *testing.T) {
	withTheOnlyHistoryDown(t, func(t *testing.T, v *sumValue, cursor string, _ *simtest.Process) {
		start := time.Now()
		loopOver(t, v.Follow(patient(t), cursor)).expectEnd(raft.ErrCompacted)
		if took := time.Since(start); took < 30*time.Second || took > 35*time.Second {
			t.Errorf("got the gap after %v, want it after 30 s", took)
		}
	})
}

// A pausingCodec takes a second to decode while isSlow is set.
type pausingCodec struct {
	gobCodec
	isSlow *atomic.Bool
}

func (c pausingCodec) Unmarshal(data []byte, v any) error {
	if c.isSlow.Load() {
		time.Sleep(time.Second)
	}
	return c.gobCodec.Unmarshal(data, v)
}

func TestAPlainSubscriberOfARestoringMemberMissesNoResult(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, codec := w.Founder(), pausingCodec{isSlow: new(atomic.Bool)}
		p.Options.Codec, p.Options.Limits.RetainEntries = codec, -1
		v := openSumIn(t, p, addUp)
		addAll(t, v, 1, 1)
		must(t, v.Snapshot(patient(t)))
		add(t, v, 1)
		must(t, v.Close(context.Background()))
		p.Restart()
		codec.isSlow.Store(true)
		v = openSumIn(t, p, addUp)
		subscriber := subscribePlainly(p.System, v, &raft.Subscribe{
			FromIndex:   1,
			WithResults: true,
		})
		time.Sleep(100 * time.Millisecond)
		if s := statusOf(t, v); s.Subscribers != 1 || s.AppliedIndex != 0 {
			t.Fatalf("got %v, want a subscriber at a member that restores its snapshot", s)
		}
		codec.isSlow.Store(false)
		add(t, v, 1)
		nextOf[*raft.SubscriptionStarted](t, subscriber.got)
		messages := raftactor.Messages[int, int]{Codec: codec}
		for want := 1; want <= 4; want++ {
			if got, err := messages.AppliedResult(nextOf[*raft.Applied](t,
				subscriber.got)); got != want {
				t.Fatalf("got %d, %v, want %d", got, err, want)
			}
		}
	})
}
