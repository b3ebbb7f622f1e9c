package status

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// fakeGroup returns a client, and the statuses by address. Member 2 leads. Members without a status
// are frozen.
func fakeGroup(at ...string) (*dial.GroupClient, map[string]*raft.Status) {
	statuses, members := map[string]*raft.Status{}, make([]*raft.MemberInfo, 3)
	for id := uint64(1); id <= 3; id++ {
		address := fmt.Sprint("db", id)
		members[id-1] = &raft.MemberInfo{
			Id: id, Address: address, Voter: true, Contact: raft.MemberInfo_REACHABLE,
		}
		statuses[address] = &raft.Status{
			Id: id, Leader: 2, Members: members, Address: address, Release: raftstatus.Release,
		}
	}
	statuses["db2"].Role = raft.Status_LEADER
	return &dial.GroupClient{
		At: at, Timeout: 10 * time.Second,
		AskStatus: func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
			if statuses[member.Address] == nil {
				<-ctx.Done()
			}
			return statuses[member.Address], ctx.Err()
		},
	}, statuses
}

func TestStatusWithAFrozenLeaderAndAMovedMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, s := fakeGroup("db2", "moved")
		s["moved"], s["db1"], s["db2"] = s["db1"], nil, nil
		s["db3"].Version = 7
		s["db3"].Problems = []*raft.Problem{{Kind: raft.Problem_UPGRADING, Detail: "details"}}
		out := newPrinter()
		err := (&Show{}).print(out, client)
		want := `The leader does not answer this process. Member 2 leads. Others may reach it.
ID ADDRESS ROLE     VERSION TERM LAST APPLIED SYNC P99 PROBLEMS
1  db1     follower 0       0    0    0       0s
2  db2     no reply -       -    -    -       -
3  db3     follower 7       0    0    0       0s       UPGRADING
releases of raftactor: ` + raftstatus.Release + ` (1, 3)
oldest version that can still start: 0
member 3: UPGRADING: details
`
		got := ""
		for line := range strings.Lines(printed(out)) {
			got += strings.TrimSpace(line) + "\n"
		}
		if got != want || err == nil {
			t.Errorf("got %v and\n%s", err, got)
		}
	})
}

func TestEventsOutlastTimeoutsAndRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, s := fakeGroup("db1")
		third, out, step := s["db3"], newPrinter(), 0
		third.Events = []*raft.Event{{Number: 5, TimeUnixMs: 1, Text: "before"}}
		must(t, (&Events{}).print(out, client, func() bool {
			time.Sleep(time.Minute)
			clear(s)
			if step++; step > 2 { // only member 3 starts again
				third.Events = []*raft.Event{{Number: 1, TimeUnixMs: 2, Text: "after"}}
				s["db3"] = third
			}
			return step < 5
		}))
		for _, want := range []string{"before", "no member replies", "after"} {
			if strings.Count(printed(out), want) != 1 {
				t.Errorf("want %q once in\n%s", want, printed(out))
			}
		}
	})
}

func TestStatusWaitsUntilAllAreReady(t *testing.T) {
	for readyAfter, want := range map[time.Duration]string{
		5 * time.Second: "5s <nil>",
		time.Minute:     "10s not ready after --timeout 10s: member 3 reports CATCHING_UP",
	} {
		synctest.Test(t, func(t *testing.T) {
			client, s := fakeGroup("db1")
			s["db3"].Problems = []*raft.Problem{{Kind: raft.Problem_CATCHING_UP}}
			start, status := time.Now(), client.AskStatus
			client.AskStatus = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
				if member.Address == "db3" && time.Since(start) >= readyAfter {
					s["db3"].Problems = nil
				}
				return status(ctx, member)
			}
			err := (&Show{Wait: true}).print(newPrinter(), client)
			if got := fmt.Sprint(time.Since(start), err); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestEveryAddressCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, s := fakeGroup("frozen", "empty", "db1")
		client.Ctx, s["empty"] = t.Context(), &raft.Status{Id: 4, Release: raftstatus.Release}
		if member, _, err := client.First(verdict.CheckBackup); member.GetAddress() != "db1" {
			t.Errorf("got %v, %v for a backup, want db1", member, err)
		}
		out := newPrinter()
		must(t, (&Show{JSON: true}).print(out, client))
		if got := printed(out); strings.Count(got, `"verdict":{"works":true`) != 4 {
			t.Errorf("got %s, want the verdict in four lines", got)
		}
		s["db1"].GroupId, s["twin"] = 7, &raft.Status{Id: 1, GroupId: 8}
		client.At = []string{"db1", "twin"}
		err := (&Show{}).print(out, client)
		if err == nil || !strings.Contains(printed(out), "GROUP_CONFLICT") {
			t.Errorf("got %v and %s, want a conflict", err, printed(out))
		}
	})
}

func TestStatusSaysWhyAMemberDoesNotAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, statuses := fakeGroup("db1", "db2")
		statuses["db3"] = nil // a timeout adds nothing to the table
		status := client.AskStatus
		client.AskStatus = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
			if member.Address == "db2" {
				return nil, &raft.RejectedError{Detail: "the certificate has expired"}
			}
			return status(ctx, member)
		}
		var notes strings.Builder
		err := (&Show{}).print(&print.Printer{Notes: &notes}, client)
		want := "raftctl: member 2 does not answer: the certificate has expired\n"
		if notes.String() != want || err == nil {
			t.Errorf("got %q and %v, want %q and an error", notes.String(), err, want)
		}
	})
}

func newPrinter() *print.Printer { return &print.Printer{Out: new(strings.Builder)} }

// printed returns all output of a printer from newPrinter.
func printed(out *print.Printer) string {
	_ = out.Flush() // writing to a builder cannot fail
	return out.Out.(*strings.Builder).String()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
