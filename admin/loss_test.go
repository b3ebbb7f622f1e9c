package admin_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/simtest"
)

// openProcesses starts three members, each in a process of its own. Member 1 leads.
func openProcesses(t *testing.T, w *simtest.World) ([]*simtest.Process, []*counter) {
	t.Helper()
	processes := w.Processes(3)
	var members []*counter
	for _, p := range processes {
		v, err := raftactor.Open(p.System, "bank", p.Options, add)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = v.Close(context.Background()) })
		members = append(members, v)
	}
	if _, err := members[0].Propose(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	if err := members[0].TransferLeadership(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	time.Sleep(5 * time.Second)
	return processes, members
}

// The leader notices a loss only after an election timeout.
func TestAVerdictCountsOnlyTheVotersThatAnswer(t *testing.T) {
	for lost, want := range map[int]string{
		1: `"title":"The group works, but may lose no more members."`,
		2: `"works":false`,
	} {
		for _, path := range []string{"/status", "/groups"} {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes, members := openProcesses(t, w)
				for _, p := range processes[3-lost:] {
					p.Silence()
					defer p.Heal()
				}
				got := call(t, members[0], "GET", path).Body.String()
				if !strings.Contains(got, want) {
					t.Errorf("%s without %d: got %.300s, want %s", path, lost, got, want)
				}
			})
		}
	}
}

func TestTheStatusCountsTheVotersAfterEachRemoval(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes, members := openProcesses(t, w)
		processes[2].Silence()
		defer processes[2].Heal()
		type tally struct{ Voters, Working, Spare int }
		var got struct {
			Members [3]struct {
				AfterRemoval tally `json:"after_removal"`
			}
		}
		body := call(t, members[0], "GET", "/status").Body.Bytes()
		if err := json.Unmarshal(body, &got); err != nil {
			t.Fatal(err)
		}
		for i, want := range []tally{{2, 1, -1}, {2, 1, -1}, {2, 2, 0}} {
			if got := got.Members[i].AfterRemoval; got != want {
				t.Errorf("without member %d: got %+v, want %+v", i+1, got, want)
			}
		}
	})
}

// In a refusing group, member 3 rejects the requests for its status.
type refusing struct{ admin.Group }

func (g refusing) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	if id == 3 {
		return nil, &raft.RejectedError{Detail: personal}
	}
	return g.Group.MemberStatus(ctx, id)
}

func TestTheCauseOfASilenceNeedsPermission(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		first := openGroup(t, "bank")[0]
		if err := first.TransferLeadership(t.Context(), 1); err != nil { // a silent leader is worse
			t.Fatal(err)
		}
		g := refusing{first}
		expect(t, "GET", serve(t, admin.Options{Authorize: anyone}, g)+"status", http.StatusOK,
			`"cause_of_silence":"`+personal)
		body := expect(t, "GET", serve(t, admin.Options{}, g)+"status", http.StatusOK,
			"Member 3 does not answer. Start it")
		if strings.Contains(body, personal) {
			t.Errorf("got the cause without ReadDetails: %.500s", body)
		}
	})
}

func TestABackupFailsIfTheQuorumIsLostBeforeItBegins(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes, members := openProcesses(t, w)
		for _, p := range processes[1:] {
			p.Silence()
			defer p.Heal()
		}
		start := time.Now()
		reply := call(t, members[0], "POST", "/backup")
		if took := time.Since(start); reply.Code != http.StatusServiceUnavailable ||
			!strings.Contains(reply.Body.String(), "has no leader") || took > 20*time.Second {
			t.Errorf("got %d, %q after %v, want the lack of a leader", reply.Code, reply.Body, took)
		}
	})
}

// A slow group needs a minute before the first byte of a backup, and another one after it.
type slow struct{ admin.Group }

func (slow) Backup(ctx context.Context, w io.Writer) error {
	for range 2 {
		time.Sleep(time.Minute)
		_, _ = io.WriteString(w, "x")
	}
	return ctx.Err()
}

func TestASlowBackupOutlastsItsDeadlineAndALaterLossOfTheQuorum(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes, members := openProcesses(t, w)
		for _, p := range processes[1:] {
			time.AfterFunc(70*time.Second, p.Silence)
			defer p.Heal()
		}
		reply := call(t, slow{members[0]}, "POST", "/backup?"+deadlineIn(time.Second))
		if reply.Code != http.StatusOK || reply.Body.String() != "xx" {
			t.Errorf("got %d, %q, want the whole backup", reply.Code, reply.Body)
		}
	})
}
