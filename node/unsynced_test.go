package node

import (
	"strings"
	"testing"
)

// aheadOfItsDisk returns a leader whose followers have acknowledged a command that it has not
// synced, and its actions after the second acknowledgement.
func aheadOfItsDisk(t *testing.T, cfg Config, events ...Event) (*subject, []string) {
	s := start(t, given{cfg: cfg}).leads()
	for _, e := range events {
		s.does(e)
	}
	s.proposes(strings.Repeat("x", 100))
	s.gets(s.ack(2, s.last()))
	return s, s.gets(s.ack(3, s.last()))
}

func TestALeaderAppliesUnsyncedEntriesOnlyIfItsDriverAsks(t *testing.T) {
	s, actions := aheadOfItsDisk(t, Config{})
	wantNo(t, actions, "apply")
	wantSome(t, s.does(&ApplyUnsynced{}), "apply")
	wantNo(t, s.syncs(), "apply")

	s, actions = aheadOfItsDisk(t, Config{}, &ApplyUnsynced{})
	wantSome(t, actions, "apply")
	equal(t, "durable", s.Status().Durable, s.last()-1)
}

func TestAnEntryThatOneFollowerHasStoredWaitsForTheLeadersDisk(t *testing.T) {
	s := start(t, given{}).leads()
	s.does(&ApplyUnsynced{})
	s.proposes("a")
	wantNo(t, s.gets(s.ack(2, s.last())), "apply")
	wantSome(t, s.syncs(), "apply")
}

// The log keeps them in memory, although the machine has applied them.
func TestUnsyncedEntriesCountAgainstTheLimitOfALeader(t *testing.T) {
	s, _ := aheadOfItsDisk(t, Config{UncommittedBytesMax: 150}, &ApplyUnsynced{})
	s.does(&MachineApplied{Index: s.last()})
	last := s.last()
	s.proposes(strings.Repeat("y", 100))
	equal(t, "last index before the sync", s.last(), last)
	s.syncs()
	s.proposes(strings.Repeat("y", 100))
	equal(t, "last index after the sync", s.last(), last+1)
}

// The follower's log is 1@1 2@1 3@1, and the leader of term 2 may have another third entry.
func TestAReadIndexCommitsOnlyWhatAFollowerHasFromThatLeader(t *testing.T) {
	for name, c := range map[string]struct {
		entries []Entry
		want    Index
	}{
		"no entry is confirmed": {nil, 2},
		"a part is confirmed":   {[]Entry{command(3, 2, "a")}, 3},
		"more is confirmed":     {[]Entry{command(3, 2, "a"), command(4, 2, "b"), command(5, 2, "c")}, 4},
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, given{id: 2, terms: []Term{1, 1}}).follows(1, 2)
			s.does(&ApplyUnsynced{})
			s.gets(s.append(1, 2, Entry{Index: 2, Term: 1}, 0, c.entries...))
			s.does(&ReadIndex{ID: 1})
			s.gets(&ReadIndexReply{Header: s.re(1, 2), Batch: s.reads.request, Index: 4})
			equal(t, "applied", s.applied, c.want)
		})
	}
}

func TestTheEntriesOfAnEarlierLeaderAreNotConfirmedForTheNext(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.gets(s.append(1, 2, Entry{Index: 1, Term: 1}, 0, command(2, 2, "a")))
	s.follows(3, 3)
	s.does(&ReadIndex{ID: 1})
	s.gets(&ReadIndexReply{Header: s.re(3, 3), Batch: s.reads.request, Index: 2})
	equal(t, "commit", s.commit, 0)
}
