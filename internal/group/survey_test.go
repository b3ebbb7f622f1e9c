package group

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
)

// A stage has the members 1, 2 and 3 of a group, at the addresses a, b and c. Member 2 leads in
// term 5. A request takes a millisecond, and times out after 5 s.
type stage struct {
	start time.Time
	// statuses and delays are by address. An address without a status refuses requests.
	statuses map[string]*raft.Status
	delays   map[string]time.Duration
	// later replaces statuses from the time electionEnd on.
	later map[string]*raft.Status

	mu    sync.Mutex
	asked []string // guarded by mu
}

const silent, electionEnd = time.Hour, 900 * time.Millisecond

// statusOf returns the status of a member that follows a leader, or none if that is zero.
func statusOf(id, leader, term uint64) *raft.Status {
	s := &raft.Status{Id: id, Address: addressOf(id), GroupId: 7, Leader: leader, Term: term}
	if id == leader {
		s.Role = raft.Status_LEADER
	}
	return listing(s, 1, 2, 3)
}

func addressOf(id uint64) string { return string(rune('a' + id - 1)) }

func listing(s *raft.Status, ids ...uint64) *raft.Status {
	s.Members = nil
	for _, id := range ids {
		s.Members = append(s.Members, &raft.MemberInfo{Id: id, Address: addressOf(id), Voter: true})
	}
	return s
}

func (s *stage) follow(leader, term uint64, ids ...uint64) {
	for _, id := range ids {
		s.statuses[addressOf(id)] = statusOf(id, leader, term)
	}
}

func (s *stage) ask(ctx context.Context, member *actor.PID) (*raft.Status, error) {
	s.mu.Lock()
	s.asked = append(s.asked, member.Address)
	s.mu.Unlock()
	select {
	case <-time.After(max(s.delays[member.Address], time.Millisecond)):
	case <-ctx.Done():
		return nil, fmt.Errorf("%s: %w", member.Address, ctx.Err())
	}
	status := s.statuses[member.Address]
	if later := s.later[member.Address]; later != nil && time.Since(s.start) >= electionEnd {
		status = later
	}
	if id := IDOf(member); status == nil || id != 0 && id != status.Id {
		return nil, fmt.Errorf("%s: refused", member.Address)
	}
	return proto.CloneOf(status), nil
}

// requests returns the addresses of all requests, in alphabetical order.
func (s *stage) requests() string { return strings.Join(slices.Sorted(slices.Values(s.asked)), "") }

type scene struct {
	change func(*stage)
	want   string
}

// play compares the result of each scene, followed by its duration. A request that a survey leaves
// open fails the bubble.
func play(t *testing.T, scenes map[string]scene, result func(*stage, Survey) string) {
	for name, scene := range scenes {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &stage{
					start: time.Now(), statuses: map[string]*raft.Status{},
					delays: map[string]time.Duration{},
				}
				s.follow(2, 5, 1, 2, 3)
				scene.change(s)
				got := result(s, Survey{
					Group: "g", Ask: Ask(s.ask).within(5 * time.Second),
					Patience: time.Second, HeadStart: 250 * time.Millisecond,
				})
				got = fmt.Sprint(strings.ReplaceAll(got, "\n", "; "), " in ", time.Since(s.start))
				if got != scene.want {
					t.Errorf("got %q, want %q", got, scene.want)
				}
			})
		})
	}
}

func TestEachReturnsTheRepliesInOrder(t *testing.T) {
	play(t, map[string]scene{
		"the first is slow": {
			func(s *stage) { s.delays["a"] = time.Second / 2 },
			"1 <nil>; 2 <nil>; 3 <nil> in 500ms",
		},
		"one is silent, and one is down": {
			func(s *stage) { s.delays["a"], s.statuses["c"] = silent, nil },
			"0 a: context canceled; 2 <nil>; 0 c: refused in 1.001s",
		},
	}, func(_ *stage, survey Survey) string {
		var lines []string
		for _, r := range survey.Each(context.Background(), MembersAt("g", "a", "b", "c")) {
			lines = append(lines, fmt.Sprint(r.Status.GetId(), r.Err))
		}
		return strings.Join(lines, "\n")
	})
}

func TestFirstPrefersEarlierMembers(t *testing.T) {
	play(t, map[string]scene{
		"a later one is silent": {func(s *stage) { s.delays["b"] = silent }, "1 <nil> in 1ms"},
		"the first is slow": {
			func(s *stage) { s.delays["a"] = 200 * time.Millisecond }, "1 <nil> in 200ms",
		},
		"the first is silent": {
			func(s *stage) { s.delays["a"] = silent }, "2 <nil> in 251ms",
		},
		"the first is down":         {func(s *stage) { s.statuses["a"] = nil }, "2 <nil> in 2ms"},
		"the first fails the check": {func(s *stage) { s.follow(0, 5, 1) }, "2 <nil> in 2ms"},
		"only a slow one passes": {func(s *stage) {
			s.follow(0, 5, 1, 2)
			s.delays["c"] = 900 * time.Millisecond
		}, "3 <nil> in 901ms"},
		"all are slow": {func(s *stage) {
			s.delays = map[string]time.Duration{"a": silent, "b": silent, "c": 3 * time.Second}
		}, "3 <nil> in 3.5s"},
		"none passes": {func(s *stage) {
			s.follow(0, 5, 2)
			s.statuses["a"], s.delays["c"] = nil, silent
		}, "2 a: refused; no leader; c: context canceled in 1.002s"},
		"all fail the check": {
			func(s *stage) { s.follow(0, 5, 1, 2, 3) }, "1 no leader; no leader; no leader in 2ms",
		},
		"none replies": {
			func(s *stage) { clear(s.statuses) }, "0 a: refused; b: refused; c: refused in 2ms",
		},
	}, func(_ *stage, survey Survey) string {
		members := MembersAt("g", "a", "b", "c")
		r, err := survey.First(context.Background(), members, func(s *raft.Status) error {
			if s.Leader == 0 {
				return errors.New("no leader")
			}
			return nil
		})
		return fmt.Sprint(r.Status.GetId(), err)
	})
}

func TestFirstAsksNoMoreThanItNeeds(t *testing.T) {
	play(t, map[string]scene{
		"the first replies": {func(*stage) {}, "1 [a] in 1ms"},
		"the first is down": {func(s *stage) { s.statuses["a"] = nil }, "2 [abc] in 2ms"},
	}, func(s *stage, survey Survey) string {
		anyStatus := func(*raft.Status) error { return nil }
		r, _ := survey.First(context.Background(), MembersAt("g", "a", "b", "c"), anyStatus)
		return fmt.Sprintf("%d [%s]", r.Status.GetId(), s.requests())
	})
}

// leaderFromMember1 begins with the status of member 1, and has the contact d.
func leaderFromMember1(s *stage, survey Survey) string {
	leader, err := survey.Leader(context.Background(), s.statuses["a"], MembersAt("g", "d"))
	return fmt.Sprint(leader.GetId(), err)
}

func TestLeaderAsksNoMoreThanItNeeds(t *testing.T) {
	play(t, map[string]scene{
		"the first leads":     {func(s *stage) { s.follow(1, 5, 1) }, "1 <nil> [] in 0s"},
		"it knows the leader": {func(*stage) {}, "2 <nil> [b] in 1ms"},
		"it knows none":       {func(s *stage) { s.follow(0, 5, 1) }, "2 <nil> [bcd] in 1ms"},
		"the leader is slow": {
			func(s *stage) { s.delays["b"] = 4500 * time.Millisecond },
			"2 <nil> [aaaaabccccccd] in 4.5s",
		},
	}, func(s *stage, survey Survey) string {
		return fmt.Sprintf("%s [%s]", leaderFromMember1(s, survey), s.requests())
	})
}

func TestLeaderIsFound(t *testing.T) {
	elect3 := func(s *stage) {
		s.later = map[string]*raft.Status{"a": statusOf(1, 3, 6), "c": statusOf(3, 3, 6)}
	}
	play(t, map[string]scene{
		"beside a silent member": {func(s *stage) {
			s.follow(0, 5, 1)
			s.delays["c"] = silent
		}, "2 <nil> in 1ms"},
		"although it is slow": {
			func(s *stage) { s.delays["b"] = 4 * time.Second }, "2 <nil> in 4s",
		},
		"after a silent predecessor": {func(s *stage) {
			s.follow(3, 6, 3)
			s.delays["b"] = silent
		}, "3 <nil> in 251ms"},
		"after an election during the survey": {func(s *stage) {
			elect3(s)
			s.delays["b"] = silent
		}, "3 <nil> in 1.001s"},
		"after the late failure of its predecessor": {func(s *stage) {
			elect3(s)
			s.statuses["b"], s.delays["b"] = nil, electionEnd
		}, "3 <nil> in 901ms"},
		"in the list of another member": {func(s *stage) {
			s.follow(0, 5, 1)
			s.statuses["b"], s.statuses["e"] = nil, statusOf(5, 5, 6)
			s.statuses["c"] = listing(statusOf(3, 0, 6), 3, 5)
		}, "5 <nil> in 2ms"},
		"by a member without a group id": {
			func(s *stage) { s.statuses["a"].GroupId = 0 }, "2 <nil> in 1ms",
		},
		"without a wait for the former address of the first": {func(s *stage) {
			s.follow(0, 6, 1)
			s.statuses["a"].Members[0].Address, s.delays["z"] = "z", silent
		}, "2 <nil> in 1ms"},
		"at a contact": {func(s *stage) {
			s.statuses["b"], s.statuses["c"], s.statuses["d"] = nil, nil, statusOf(4, 4, 6)
		}, "4 <nil> in 2ms"},
		"instead of a deposed one that replies sooner": {func(s *stage) {
			s.follow(3, 6, 1, 3)
			s.delays["c"] = 2 * time.Second
		}, "3 <nil> in 2s"},
		"instead of a deposed one, if the first knows only the term": {func(s *stage) {
			s.follow(0, 6, 1)
			s.follow(3, 6, 3)
			s.delays["c"] = 2 * time.Millisecond
		}, "3 <nil> in 2ms"},
		"as a deposed one, if its successor is down": {func(s *stage) {
			s.follow(3, 6, 1)
			s.statuses["c"] = nil
		}, "2 <nil> in 2ms"},
	}, leaderFromMember1)
}

func TestLeaderIsMissing(t *testing.T) {
	const noLeader = "0 raftactor: the group has no leader"
	play(t, map[string]scene{
		"during an election": {func(s *stage) { s.follow(0, 5, 1, 2, 3) }, noLeader + " in 1ms"},
		"beside a silent member": {func(s *stage) {
			s.follow(0, 5, 1, 2)
			s.delays["c"] = silent
		}, noLeader + " in 1s"},
		"if only another group has one": {func(s *stage) {
			s.follow(0, 5, 1, 2, 3)
			s.statuses["d"] = statusOf(4, 4, 9)
			s.statuses["d"].GroupId = 8
		}, noLeader + " in 1ms"},
		"if it is down": {func(s *stage) { s.statuses["b"] = nil }, "0 b: refused in 2ms"},
		"if it is silent": {
			func(s *stage) { s.delays["b"] = silent }, "0 b: context deadline exceeded in 5.001s",
		},
	}, leaderFromMember1)
}

func TestLeaderEndsWithItsContext(t *testing.T) {
	play(t, map[string]scene{"the leader is silent": {
		func(s *stage) { s.delays["b"] = silent },
		"b: context deadline exceeded; context deadline exceeded in 600ms",
	}}, func(s *stage, survey Survey) string {
		ctx, cancel := context.WithTimeout(context.Background(), 600*time.Millisecond)
		defer cancel()
		_, err := survey.Leader(ctx, s.statuses["a"], nil)
		return fmt.Sprint(err)
	})
}

func TestAllFollowsTheNewestList(t *testing.T) {
	play(t, map[string]scene{
		"all reply": {func(*stage) {}, "[1 2 3] [] 0 [abcd] in 2ms"},
		"one is silent": {
			func(s *stage) { s.delays["c"] = silent }, "[1 2] [3] 0 [abcd] in 1.001s",
		},
		"the first has missed a change": {func(s *stage) {
			listing(s.statuses["b"], 1, 2, 5)
			s.statuses["e"] = statusOf(5, 2, 5)
		}, "[1 2 3 5] [] 0 [abcde] in 3ms"},
		"a contact has an old list": {func(s *stage) {
			s.statuses["d"] = listing(statusOf(4, 0, 1), 4, 5)
		}, "[1 2 3 4] [] 0 [abcd] in 2ms"},
		"a member has moved to a contact": {func(s *stage) {
			s.statuses["d"], s.delays["c"] = s.statuses["c"], silent
		}, "[1 2 3] [] 0 [abd] in 2ms"},
		"a contact has another group": {func(s *stage) {
			s.statuses["d"] = listing(statusOf(3, 3, 9), 3, 5)
			s.statuses["d"].GroupId = 8
		}, "[1 2 3] [] 1 [abcd] in 2ms"},
		"no contact replies": {
			func(s *stage) { s.statuses["a"] = nil }, "a: refused; d: refused in 1ms",
		},
	}, func(s *stage, survey Survey) string {
		g, err := survey.All(context.Background(), nil, MembersAt("g", "a", "d"))
		if err != nil {
			return err.Error()
		}
		maps.DeleteFunc(g.Errors, func(_ uint64, err error) bool { return err == nil })
		// The answers, the errors, the number of problems, and the requests.
		return fmt.Sprintf("%v %v %d [%s]", slices.Sorted(maps.Keys(g.Answers)),
			slices.Sorted(maps.Keys(g.Errors)), len(g.Verdict().Problems), s.requests())
	})
}

func TestSurveysWaitOnceForASilentAddress(t *testing.T) {
	play(t, map[string]scene{
		"one is silent": {func(s *stage) { s.delays["c"] = silent }, "bbbc in 5.002s"},
		"one is down":   {func(s *stage) { s.statuses["c"] = nil }, "bbbccc in 3ms"},
	}, func(s *stage, survey Survey) string {
		survey.Ask, survey.Patience = new(Silence).Skip(survey.Ask), 0
		for range 3 {
			if _, err := survey.All(context.Background(), s.statuses["a"], nil); err != nil {
				return err.Error()
			}
		}
		return s.requests()
	})
}

func TestAHeadStartLeavesTimeForTheOthers(t *testing.T) {
	play(t, map[string]scene{
		"the first is silent": {func(s *stage) { s.delays["a"] = silent }, "2 <nil> in 101ms"},
	}, func(_ *stage, survey Survey) string {
		ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
		defer cancel()
		members := MembersAt("g", "a", "b")
		r, err := survey.First(ctx, members, func(*raft.Status) error { return nil })
		return fmt.Sprint(r.Status.GetId(), " ", err)
	})
}
