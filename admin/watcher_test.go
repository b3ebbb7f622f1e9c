package admin

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
)

// answersOf returns the status of a leader and of its followers, with the contact to each.
func answersOf(contacts ...raft.MemberInfo_Contact) map[uint64]*raft.Status {
	answers, infos := map[uint64]*raft.Status{}, []*raft.MemberInfo{}
	for i, contact := range contacts {
		id := uint64(i + 1)
		infos = append(infos, &raft.MemberInfo{Id: id, Voter: true, Contact: contact})
		if contact == raft.MemberInfo_REACHABLE {
			answers[id] = &raft.Status{Id: id, Leader: 1, Term: 3, Role: raft.Status_FOLLOWER}
		}
	}
	for _, s := range answers {
		s.Members = infos
	}
	answers[1].Role = raft.Status_LEADER
	return answers
}

// statusesOf returns the answers as the process of member 1 has them.
func statusesOf(answers map[uint64]*raft.Status) statuses {
	return statuses{Group: verdict.NewGroup(answers[1], answers)}
}

func TestVerdict(t *testing.T) {
	const up, down = raft.MemberInfo_REACHABLE, raft.MemberInfo_UNREACHABLE
	type answers = map[uint64]*raft.Status
	reports := func(id uint64, kind raft.Problem_Kind) answers {
		a := answersOf(up, up, up)
		a[id].Problems = []*raft.Problem{{Kind: kind}}
		return a
	}
	withoutLeader := func(known uint64) answers {
		a := answersOf(up, up, up)
		for _, s := range a {
			s.Role, s.Leader = raft.Status_FOLLOWER, known
		}
		return a
	}
	with := func(change func(answers)) answers {
		a := answersOf(up, up, up)
		change(a)
		return a
	}
	got := ""
	for _, a := range []answers{
		nil,
		{1: &raft.Status{Id: 1}},
		answersOf(up),
		answersOf(up, up),
		answersOf(up, up, up, up, up),
		answersOf(up, up, up, up, down),
		answersOf(up, up, up, down, down),
		answersOf(up, down, down),
		withoutLeader(0),
		withoutLeader(2),
		reports(3, raft.Problem_TRANSPORT),
		reports(3, raft.Problem_CATCHING_UP),
		reports(3, raft.Problem_AWAITING_VOTE),
		reports(1, raft.Problem_OVERLOADED),
		reports(2, raft.Problem_FOUNDING),
		reports(2, raft.Problem_STORAGE_STALLED),
		reports(3, raft.Problem_INCARNATION_REJECTED),
		with(func(a answers) { a[1].Members[1].Incarnation, a[2].Incarnation = 5, 6 }),
		with(func(a answers) { // member 1 is removed
			a[1].Role, a[2].Role, a[2].Members = a[2].Role, a[1].Role, a[2].Members[1:]
		}),
		with(func(a answers) { a[2].Role = raft.Status_LEADER }),
		reports(2, raft.Problem_GROUP_CONFLICT),
		with(func(a answers) { a[1].GroupId, a[2].GroupId, a[2].Role = 7, 8, raft.Status_LEADER }),
	} {
		v := (&watcher{group: named{}}).update(time.Now(), statusesOf(a)).full
		got += fmt.Sprintf("%s: %s %s\n", v.Verdict.Level, v.Verdict.Title, v.Verdict.Reason)
		text, err := json.Marshal(v)
		rest := strings.ReplaceAll(string(text), `"status":null`, "") // of a silent member
		if _, after, isNull := strings.Cut(rest, "null"); isNull || err != nil {
			t.Errorf("%v: the page needs empty lists, not null before %.50s", err, after)
		}
	}
	want := `bad: No member answers this process. Start one, or repair the network.
bad: This member has no data and no leader. It waits for its group. Ask another member.
good: The group works, but may lose no members. It has only one.
good: The group works, but may lose no members. Member 1 leads, and all 2 answer.
good: The group works, and may lose 2 members. Member 1 leads, and all 5 answer.
warning: The group works, and may lose 1 more member. Member 5 does not answer. Start it, ` +
		`or repair the network. Replace it only if it is lost for good.
warning: The group works, but may lose no more members. Members 4 and 5 do not answer. ` +
		`Start those that are down, or repair the network. Replace only a member that is lost ` +
		`for good.
bad: The group does not work. It needs 2 of its 3 voters, and has 1. Bring back member 2 or 3, ` +
		`or repair the network.
bad: The group does not work. It has no leader. An election is in progress, or the voters do not reach each other.
warning: The leader does not answer this process. Member 2 leads. Others may reach it.
warning: The group works, and may lose 1 member. Member 3 reports a problem.
warning: The group works, and may lose 1 member. Member 3 is not ready: stop no other one.
warning: The group works, and may lose 1 member. Member 3 is not ready: stop no other one.
bad: The group does not work. Member 1 leads, but serves no requests.
bad: The new group does not work yet. All its founders must be up at the same time once.
warning: The group works, but may lose no more members. Member 2 cannot vote now.
warning: The group works, but may lose no more members. Member 3 cannot vote now.
warning: The group works, but may lose no more members. Member 2 cannot vote now.
warning: The group works, but may lose no members. Member 1, which was asked, is not in the group.
bad: The group has more than one leader. Members 1 and 2 report that they lead.
` + strings.Repeat("bad: Members of different groups have met. Clients may reach either group. "+
		"An empty member may also be waiting for its own group. Read the members' problems before "+
		"you remove or stop one, and keep all directories. This report ends within a minute "+
		"after the conflict.\n", 2)
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// named is a group with a name only.
type named struct{ Group }

func (named) Name() string { return "bank" }

func (named) PID() *actor.PID { return nil }

func (named) Done() <-chan struct{} { return nil }

// A member that has started again numbers its records from 1. A record is added once.
func TestRecordsOfARestartedMember(t *testing.T) {
	w, seen, got := &watcher{group: named{}}, cursor{}, ""
	for _, events := range [][]*raft.Event{
		{{Number: 1, TimeUnixMs: 10, Text: "a"}, {Number: 2, TimeUnixMs: 10, Text: "b"}},
		{{Number: 2, TimeUnixMs: 10, Text: "b"}, {Number: 3, TimeUnixMs: 10, Text: "c"}},
		{{Number: 1, TimeUnixMs: 11, Text: "d"}},
		{{Number: 1, TimeUnixMs: 11, Text: "d"}, {Number: 2, TimeUnixMs: 12, Text: "e"}},
	} {
		answers := answersOf(raft.MemberInfo_REACHABLE)
		answers[1].Events = events
		w.update(time.Now(), statusesOf(answers))
		_, records := w.since(&seen)
		for _, r := range records {
			got += r.Text
		}
	}
	if got != "abcde" {
		t.Errorf("got %q, want each record once", got)
	}
}

// The history has the leaders, and the commits in each second. It forgets old points.
func TestHistory(t *testing.T) {
	w, start := &watcher{group: named{}}, time.UnixMilli(1_000_000)
	update := func(after time.Duration, commit, leader uint64) *view {
		answers := answersOf(raft.MemberInfo_REACHABLE, raft.MemberInfo_REACHABLE)
		for id, s := range answers {
			s.Role, s.CommitIndex = raft.Status_FOLLOWER, commit
			if id == leader {
				s.Role, s.Term = raft.Status_LEADER, leader
				s.LeaderSinceUnixMs = start.Add(after).UnixMilli() - 5
			}
		}
		return w.update(start.Add(after), statusesOf(answers)).full
	}
	update(0, 100, 1)
	update(2*time.Second, 300, 1)
	v := update(3*time.Second, 300, 2)
	want := leadership{Leader: 2, Term: 2, SinceUnixMs: 1_002_995}
	if len(v.Leaders) != 2 || v.Leaders[1] != want {
		t.Errorf("got %+v, want %+v last", v.Leaders, want)
	}
	rates := []float64{}
	samples, _ := w.since(&cursor{})
	for _, s := range samples {
		rates = append(rates, s.CommitsPerSecond)
	}
	if !slices.Equal(rates, []float64{100, 0}) {
		t.Errorf("got %v commits per second, want 100 and 0", rates)
	}
	v = update(historyMax+time.Hour, 300, 2)
	if samples, _ := w.since(&cursor{}); len(samples) != 1 || len(v.Leaders) != 1 {
		t.Errorf("got %+v and %+v, want only the latest", samples, v.Leaders)
	}
}
