package raftcluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftctl"
)

// An operator runs "raftctl grains" with a certificate.
type operator struct {
	*estate
	certificate string
}

func simulateOperator(t *testing.T, test func(operator)) {
	o := durableOptions
	o.Raft.TLS = "yes"
	simulateWith(t, 3, o, func(e *estate) {
		e.awaitHealth()
		time.Sleep(spreadTime)
		test(operator{e, e.machines[0].options.Raft.TLS})
	})
}

func (o operator) try(args ...string) (code int, stdout, stderr string) {
	var out, notes bytes.Buffer
	line := []string{"grains", args[0], "--at", o.machines[0].Address, "--tls", o.certificate}
	code = raftctl.Run(o.world.System, append(line, args[1:]...), &out, &notes)
	return code, out.String(), notes.String()
}

func (o operator) expect(wantCode int, want string, args ...string) (stdout string) {
	o.Helper()
	code, stdout, stderr := o.try(args...)
	if code != wantCode || !strings.Contains(stdout+stderr, want) {
		o.Fatalf("%.80q: got %d and %q, want %d and %q", args, code, stdout+stderr, wantCode, want)
	}
	return stdout
}

// failingID returns the ID of the only message that fails.
func (o operator) failingID(want string) string {
	o.Helper()
	out := o.expect(0, want, "messages", "--failing")
	if strings.Count(out, "\n") != 1 {
		o.Fatalf("got %q, want one message", out)
	}
	return strings.Fields(out)[0]
}

func TestRaftctlListsAllGrainsInPagesAndAsText(t *testing.T) {
	simulateOperator(t, func(o operator) {
		const odd = "-a\n\x1b[2J\u202e"
		want, got := []string{odd}, []string(nil)
		o.call(odd, "note "+odd+"; after 1h r add 1")
		for k := range 10 {
			want = append(want, fmt.Sprint(k))
			o.call(fmt.Sprint(k), "add 1")
		}
		for after, hasMore := "", true; hasMore; hasMore = after != "" {
			out := o.expect(0, "", "list", "account", "--json", "--limit=3", "--after="+after)
			after = ""
			for line := range strings.Lines(out) {
				var row struct{ Identity, After string }
				if err := json.Unmarshal([]byte(line), &row); err != nil {
					o.Fatal(err)
				}
				if after = row.After; after == "" {
					got = append(got, row.Identity)
				}
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			o.Errorf("got %q, want %q", got, want)
		}
		out := o.expect(0, `reminder "r"`, "show", "--", "account", odd)
		if strings.Count(out, "\n") != 3 || strings.ContainsAny(out, "\x1b\u202e") {
			o.Errorf("got %q, want three lines of visible text", out)
		}
		o.expect(0, `"state":{"Balance":1}`, "show", "account", "3", "--json")
		o.expect(1, "has no state", "show", "account", "missing")
		o.expect(1, "the limit is 1024", "show", "account", strings.Repeat("x", 1025))
		o.expect(0, `nothing of the kind "Account"`, "list", "Account")
		o.expect(1, "--after", "list", "account", "--after=9-")
		o.expect(1, "identifies no message", "drop", "1-abc", "--yes")
	})
}

func TestRaftctlDeletesAGrainThatCannotStart(t *testing.T) {
	simulateOperator(t, func(o operator) {
		o.call("ann", "add 1; after 1m r add 1; stop")
		o.account.set(func(ctx actor.Context) bool {
			Keep(ctx, new(struct{ Balance string }))
			return false
		})
		if _, err := o.running()[0].call("ann", ""); !errors.Is(err, ErrDiscarded) {
			o.Fatalf("got %v, want ErrDiscarded", err)
		}
		client := operator{o.estate, o.authority.Client()}
		client.expect(1, "member's certificate", "delete", "account", "ann", "--yes")
		o.expect(0, "Nothing has been changed", "delete", "account", "ann")
		client.expect(0, "fails to start", "broken")
		o.expect(0, `{"Balance":1}`, "delete", "account", "ann", "--yes")
		o.account.first.Store(nil)
		o.awaitHealth()
		time.Sleep(time.Minute)
		o.expectAccount("ann", 0)
	})
}

func TestAClientsCertificateCannotProposeToTheGroupsOfTheCluster(t *testing.T) {
	simulateOperator(t, func(o operator) {
		client := o.client()
		for group, command := range map[string]string{
			"test":                `{"Op":"catalog"}`,
			"test.durable.0-of-4": "begin",
			"test.durable.1-of-4": "hold 1",
		} {
			for k, m := range o.machines { // followers would forward it with their own certificate
				member := actor.NewPID(m.Address, raft.Name(group, 0))
				raw := raft.NewClient(client.ActorSystem, member)
				_, err := raw.Propose(o.Context(), []byte(command))
				if !errors.Is(err, raft.ErrDenied) {
					o.Errorf("%s at machine %d: got %v, want ErrDenied", group, k, err)
				}
				raw.Close()
			}
		}
		if _, err := client.call("ann", "add 1"); err != nil {
			o.Error(err)
		}
		o.proposeToPartitions("hold 0")
	})
}

func TestRaftctlEndsTheEffectsOfATurnThatHangs(t *testing.T) {
	simulateOperator(t, func(o operator) {
		o.call("bob", "tell ann sleep 30s, add 100; tell ann add 1")
		time.Sleep(11 * time.Second)
		o.expect(0, "add 1\"", "messages", "account")
		o.expect(0, "is dropped", "drop", o.failingID("in its turn for"), "--yes")
		time.Sleep(time.Second)
		o.expectAccount("ann", 1)

		o.call("cy", "add 1")
		failed := make(chan error)
		go func() {
			_, err := o.running()[0].call("cy", "sleep 20s; add 100")
			failed <- err
		}()
		time.Sleep(time.Second)
		o.expect(0, "are deleted", "delete", "account", "cy", "--yes")
		if err := <-failed; !errors.Is(err, ErrDiscarded) {
			o.Errorf("got %v, want ErrDiscarded", err)
		}
		time.Sleep(20 * time.Second)
		o.expect(0, `{"Balance":1}`, "show", "account", "ann")
		o.expect(1, "has no state", "show", "account", "cy")
	})
}

func TestRaftctlRetriesSkipsAndDropsATick(t *testing.T) {
	simulateOperator(t, func(o operator) {
		o.account.set(func(ctx actor.Context) bool {
			if m, _ := ctx.Message().(*wrapperspb.StringValue); m.GetValue() == "add 1" {
				SetReminder(ctx, Reminder{
					Name: "bill", Period: 30 * time.Second, Message: wrapperspb.String("panic"),
				})
			}
			return true
		})
		o.call("ann", "add 1")
		time.Sleep(38 * time.Second)
		id := o.failingID("4 failures")
		o.expect(0, "runs again", "retry", id, "--yes")
		time.Sleep(time.Second)
		o.expect(0, "5 failures", "skip", id, "--yes")
		o.expect(1, "identifies no message", "skip", id, "--yes")
		time.Sleep(25 * time.Second)
		o.expect(0, "every 30s", "drop", o.failingID("bill"), "--yes")
		if out := o.expect(0, "", "show", "account", "ann"); strings.Contains(out, "bill") {
			o.Errorf("got %q, want no reminder", out)
		}
	})
}

func TestRaftctlRestartsAGrainThatHangsInACallOrInItsStart(t *testing.T) {
	simulateOperator(t, func(o operator) {
		o.call("ann", "add 1")
		var hasHung atomic.Bool
		o.onStartOf("cy", func(actor.Context) {
			if !hasHung.Swap(true) {
				time.Sleep(20 * time.Second)
			}
		})
		o.call("bob", "tell cy add 1")
		go func() { _, _ = o.running()[0].call("ann", "sleep 20s; add 100") }()
		time.Sleep(11 * time.Second)
		id := strings.Fields(o.expect(0, `"cy"`, "messages"))[0]
		o.expect(1, "grains restart", "retry", id, "--yes")
		for _, identity := range []string{"ann", "cy"} {
			o.expect(0, "Nothing has been changed", "restart", "account", identity)
			o.expect(0, "its turn has run", "restart", "account", identity, "--yes")
			time.Sleep(time.Second)
			o.expect(0, `{"Balance":1}`, "show", "account", identity)
		}
		o.expect(0, "found nothing", "broken")
		time.Sleep(10 * time.Second)
		o.expectAccount("ann", 1)
		o.expectAccount("cy", 1)
	})
}

func TestRaftctlWaitsOnlyOnceForPartitionsWithoutALeader(t *testing.T) {
	simulateOperator(t, func(o operator) {
		o.crash(o.machines[1:]...)
		time.Sleep(5 * time.Second)
		began := time.Now()
		o.expect(1, "no member leads", "broken")
		if took := time.Since(began); took >= 20*time.Second {
			o.Errorf("it took %v, want one timeout of 10s", took)
		}
	})
}
