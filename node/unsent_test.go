package node

import "testing"

// unsent is the report about the entries to member 2 after an index.
func unsent(term Term, prev Index) *Unsent {
	return &Unsent{Message: &AppendEntries{To: 2, Term: term, PrevIndex: prev}}
}

func TestUnsentEntriesFollowWhenHalfOfTheOthersHaveArrived(t *testing.T) {
	s := replicatingLeader(t, Config{})
	for _, command := range []string{"a", "b", "c", "d", "e"} {
		s.proposes(command)
	}
	want(t, s.does(unsent(2, 6)))
	want(t, s.proposes("f"),
		"accepted 0+1 at 8@2", "->3 AppendEntries t2 prev 7@2 commit 2: 8@2=f", "sync 8")
	want(t, s.gets(s.ack(2, 3)))
	want(t, s.gets(s.pulse(2)), "->2 AppendEntries t2 prev 6@2 commit 2:")
	want(t, s.gets(s.ack(2, 4)), "->2 AppendEntries t2 prev 6@2 commit 2: 7@2=e 8@2=f")
}

func TestUnsentEntriesFollowAHeartbeatIfNoneAreInFlight(t *testing.T) {
	s := replicatingLeader(t, Config{})
	s.proposes("a")
	want(t, s.does(unsent(2, 2)))
	wantSome(t, s.gets(s.pulse(2)), "->2 AppendEntries t2 prev 2@2 commit 2: 3@2=a")
}

func TestUnsentEntriesOfAnEarlierTermChangeNothing(t *testing.T) {
	s := replicatingLeader(t, Config{})
	s.proposes("a")
	want(t, s.does(unsent(1, 2)))
	wantSome(t, s.proposes("b"), "->2 AppendEntries t2 prev 3@2 commit 2: 4@2=b")
}
