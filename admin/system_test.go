package admin_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/simtest"
)

func serveSystem(t *testing.T, system *actor.ActorSystem) string {
	_, url := startServer(t, admin.SystemHandler(admin.Options{Authorize: anyone}, system))
	return url + "/"
}

func open(t *testing.T, system *actor.ActorSystem, name string, o raftactor.Options) *counter {
	t.Helper()
	v, err := raftactor.Open(system, name, o, func(sum *int, n int) (int, error) {
		if n < 0 {
			panic("negative")
		}
		return add(sum, n)
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = v.Close(context.Background()) })
	return v
}

// awaitBody requests a URL until the body has a text.
func awaitBody(t *testing.T, url, text string) (body string) {
	t.Helper()
	for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(20 * time.Millisecond) {
		if _, body = send(t, "GET", url); strings.Contains(body, text) {
			return body
		}
	}
	t.Fatalf("%s: got %s, want %q", url, body, text)
	return ""
}

func TestSystemHandlerFollowsGroups(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		system := w.System()
		url := serveSystem(t, system)
		expect(t, "GET", url, http.StatusOK, "All groups")
		expect(t, "GET", url+"readyz", http.StatusOK, "ok")
		expect(t, "GET", url+"groups", http.StatusOK, `"groups":[]`)

		bank := open(t, system, "bank", raftactor.Options{})
		awaitBody(t, url+"status", `"group":"bank"`)
		orders := open(t, system, "orders", raftactor.Options{})
		awaitBody(t, url+"groups", "All 2 groups work")

		// A group that fails stays, and comes first, until it is opened again.
		_, _ = orders.Propose(t.Context(), -1)
		<-orders.Done()
		expect(t, "GET", url+"livez", http.StatusServiceUnavailable, "negative")
		var overview struct{ Groups []struct{ Name string } }
		body := awaitBody(t, url+"groups", "1 of 2 groups does not work.")
		if err := json.Unmarshal([]byte(body), &overview); err != nil ||
			fmt.Sprint(overview.Groups) != "[{orders} {bank}]" {
			t.Errorf("got %v, %v, want the failed group first", overview.Groups, err)
		}
		_ = orders.Close(t.Context())
		open(t, system, "orders", raftactor.Options{})
		expect(t, "GET", url+"livez", http.StatusOK, "ok")

		_ = bank.Close(t.Context())
		expect(t, "GET", url+"livez", http.StatusOK, "ok")
		expect(t, "GET", url+"status?group=bank", http.StatusNotFound, "no group")

		deleted := open(t, system, "tenant", raftactor.Options{})
		if err := deleted.Delete(t.Context()); err != nil {
			t.Fatal(err)
		}
		expect(t, "GET", url+"livez", http.StatusOK, "ok")
		expect(t, "GET", url+"status?group=tenant", http.StatusNotFound, "no group")
	})
}

// A counted group counts the requests for its status.
type counted struct {
	admin.Group
	requests atomic.Int32
}

func (c *counted) Name() string { return "bank" }

func (c *counted) Done() <-chan struct{} { return nil }

func (c *counted) PID() *actor.PID { return nil }

func (c *counted) Status(context.Context) (*raft.Status, error) {
	c.requests.Add(1)
	return nil, raft.ErrUnreachable
}

func TestOnlyRequestsVisitGroupsAndTheyShareAnOverview(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &counted{}
		h := admin.Handler(admin.Options{}, g)
		time.Sleep(time.Hour)
		idle := g.requests.Load()
		for range 10 {
			h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/groups", nil))
		}
		time.Sleep(time.Hour)
		if all := g.requests.Load(); idle != 0 || all != 1 {
			t.Errorf("got %d visits without a request and %d with ten, want 0 and 1", idle, all)
		}
	})
}

// A hanging group has a second member in a process that never answers.
type hanging struct {
	counted
	name string
}

func (h *hanging) Name() string { return h.name }

func (*hanging) Status(context.Context) (*raft.Status, error) {
	return &raft.Status{Id: 1, Members: []*raft.MemberInfo{{Id: 1}, {Id: 2, Address: "db2:1"}}}, nil
}

func (*hanging) MemberStatus(ctx context.Context, _ uint64) (*raft.Status, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestAnOverviewWaitsOnceForASilentProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var groups []admin.Group
		for i := range 1000 {
			groups = append(groups, &hanging{name: fmt.Sprint(i)})
		}
		start, reply := time.Now(), httptest.NewRecorder()
		admin.Handler(admin.Options{}, groups[0], groups[1:]...).
			ServeHTTP(reply, httptest.NewRequest("GET", "/groups", nil))
		silent := strings.Count(reply.Body.String(), `"members":2,"answering":1`)
		if time.Since(start) > 5*time.Second || silent != 1000 { // by the bubble's clock
			t.Errorf("got %d groups with a silent member after %v", silent, time.Since(start))
		}
	})
}

func TestThePageHasTheLeadersFromBeforeItWasOpened(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		member := openGroup(t, "bank")[0]
		url := serve(t, admin.Options{}, member)
		for _, id := range []uint64{2, 3, 1} {
			for member.TransferLeadership(t.Context(), id) != nil {
				time.Sleep(10 * time.Millisecond)
			}
		}
		for isLogged := false; !isLogged; { // log records are written in the background
			time.Sleep(time.Millisecond)
			s, err := member.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			isLogged = strings.Contains(fmt.Sprint(s.Events), fmt.Sprint("leader=1 term=", s.Term))
		}
		body := awaitBody(t, url+"status", `{"leader":1,"term":`)
		_, after, _ := strings.Cut(body, `{"leader":2,"term":`)
		if !strings.Contains(after, `{"leader":3,`) {
			t.Errorf("got %s, want the leaders 2 and 3", body)
		}
	})
}

// threeProcesses returns three actor systems with the group "bank", and their options.
func threeProcesses(t *testing.T) (
	systems [3]*actor.ActorSystem, options [3]raftactor.Options, banks [3]*counter,
) {
	for k, p := range simtest.Of(t).Processes(3) {
		p.Options.Dir, p.Options.InMemory = "", true // a member that is closed loses its data
		systems[k], options[k] = p.System, p.Options
		banks[k] = open(t, systems[k], "bank", options[k])
	}
	if _, err := banks[0].Propose(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	return systems, options, banks
}

func TestANewGroupThatWaitsLeavesTheProcessReady(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		systems, options, _ := threeProcesses(t)
		url := serveSystem(t, systems[0])
		orders := open(t, systems[0], "orders", options[0])
		open(t, systems[1], "orders", options[1])
		awaitBody(t, url+"readyz?group=orders", "waits for the founders 3")
		awaitBody(t, url+"readyz", "ok\n")
		expect(t, "GET", url+"readyz?group=orders", http.StatusServiceUnavailable, "founders")
		if err := orders.Health(t.Context()); !errors.Is(err, raft.ErrNotReady) {
			t.Errorf("got %v, want ErrNotReady", err)
		}
	})
}

// A rolling restart must not go on after a founder has lost its data.
func TestAnEmptiedFounderKeepsTheProcessUnready(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		systems, options, banks := threeProcesses(t)
		var orders [3]*counter
		for k := range orders {
			orders[k] = open(t, systems[k], "orders", options[k])
		}
		if err := orders[1].Read(t.Context(), func(*int) {}); err != nil {
			t.Fatal(err)
		}
		url := serveSystem(t, systems[0])
		open(t, systems[0], "cache", raftactor.Options{}) // ready without any other process

		// Another founder knows the group, and "bank" is ready.
		_, _ = orders[2].Close(t.Context()), orders[0].Close(t.Context())
		emptied := open(t, systems[0], "orders", options[0])
		for range 40 {
			expect(t, "GET", url+"readyz", http.StatusServiceUnavailable, "orders")
			time.Sleep(50 * time.Millisecond)
		}

		// No other founder answers.
		for _, v := range []*counter{orders[1], emptied, banks[0]} {
			_ = v.Close(t.Context())
		}
		open(t, systems[0], "orders", options[0])
		awaitBody(t, url+"readyz?group=orders", "waits for the founders")
		expect(t, "GET", url+"readyz", http.StatusServiceUnavailable, "orders")
	})
}
