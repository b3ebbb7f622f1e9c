package status

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
)

func TestTheStatusNamesTheReleaseOfEachMember(t *testing.T) {
	members := []*raft.MemberInfo{{Id: 1}, {Id: 2}, {Id: 3}, {Id: 4}, {Id: 5}, {Id: 6}, {Id: 7}}
	answers := map[uint64]*raft.Status{
		1: {Id: 1, Leader: 1, Role: raft.Status_LEADER, Members: members, Release: "0.9"},
		3: {Id: 3, Release: "0.9"},
		7: {Id: 7, Release: "0.10"},
	}
	out := newPrinter()
	_ = new(Show).describe(out, verdict.NewGroup(answers[1], answers)) // any verdict
	const want = "releases of raftactor: 0.9 (1, 3), 0.10 (7)\n"
	if text := printed(out); !strings.Contains(text, want) {
		t.Errorf("got %q, want %q", text, want)
	}
}

func TestTheStatusRefusesAMemberBeforeTheLastReleaseAtOnce(t *testing.T) {
	for release, want := range map[string]string{
		"0.12":    "<nil>",
		"1.0":     "<nil>",
		"0.11":    "member 3 at db3 runs raftactor 0.11, which cannot run beside",
		"0.5-dev": "member 3 at db3 runs raftactor 0.5-dev, which cannot run beside",
		"":        "member 3 at db3 runs raftactor 0.4 or earlier, which cannot run beside",
	} {
		for _, command := range []Show{{}, {JSON: true}, {Wait: true}} {
			synctest.Test(t, func(t *testing.T) {
				client, statuses := fakeGroup("db1")
				statuses["db3"].Release = release
				if want != "<nil>" { // --wait would otherwise wait for this problem to end
					statuses["db1"].Problems = []*raft.Problem{{Kind: raft.Problem_CATCHING_UP}}
				}
				start := time.Now()
				err := command.print(newPrinter(), client)
				if !strings.HasPrefix(fmt.Sprint(err), want) || time.Since(start) > 0 {
					t.Errorf("%q: got %v after %v, want %q", release, err, time.Since(start), want)
				}
			})
		}
	}
}
