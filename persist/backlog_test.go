package persist

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/simfs"
)

// backloggedStore returns a store whose writer waits at a gate, with a batch for each member of
// bulk in its queue. Each member sends its ID to durable when a sync has ended.
func backloggedStore(t *testing.T, bulk ...node.ID) (
	s *Store, sync func(node.ID, int), durable chan node.ID, letWrite func(),
) {
	const batchBytes = 2 * smallSubmissionBytes
	disk := simfs.New()
	options := withWriter(disk, 1)
	options.SegmentBytes, options.BatchBytesMax = 4<<20, batchBytes
	s = mustOpen(t, useDir, options)
	s.background.work.Wait()
	members := map[node.ID]node.Storage{}
	for id := node.ID(1); id <= 5; id++ {
		members[id] = mustMember(t, s, "g", id)
	}
	durable = make(chan node.ID, 16)
	sync = func(id node.ID, bytes int) {
		appendSome(t, members[id], 1, 1, bytes, node.EntryCommand)
		members[id].Sync(1, func(uint64, error) { durable <- id })
	}
	g := newGate(disk, simfs.Sync)
	sync(1, 10)
	<-g.arrived
	for _, id := range bulk {
		sync(id, batchBytes)
	}
	return s, sync, durable, func() { g.open(disk) }
}

// The members of a new process all catch up at once. Those that have finished must serve meanwhile.
func TestASmallWritePassesTheBacklogOfOtherMembers(t *testing.T) {
	s, sync, durable, letWrite := backloggedStore(t, 2, 3, 4)
	sync(3, 10) // it joins the member's own batch, and shares its notification
	sync(5, 10)
	letWrite()
	var got []node.ID
	for range 5 {
		got = append(got, <-durable)
	}
	if want := []node.ID{1, 2, 5, 3, 4}; !slices.Equal(got, want) {
		t.Errorf("got the syncs of the members %v, want %v", got, want)
	}
	must(t, s.Close())
}

func TestOnlyARecentBacklogExplainsAWait(t *testing.T) {
	for name, tt := range map[string]struct {
		bulk           []node.ID
		since          time.Duration
		wantBacklogged bool
	}{
		"a backlog":            {[]node.ID{2, 3}, 900 * time.Millisecond, true},
		"an earlier backlog":   {[]node.ID{2, 3}, 3 * time.Second, false},
		"no more than a batch": {[]node.ID{2}, 900 * time.Millisecond, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, _, _, letWrite := backloggedStore(t, tt.bulk...)
			letWrite()
			time.Sleep(tt.since)
			if got := s.sortedMembers()[0].HasBacklog(time.Second); got != tt.wantBacklogged {
				t.Errorf("%s: got %t", name, got)
			}
			must(t, s.Close())
		})
	}
}
