package admin_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/simtest"
)

type counter = raftactor.Value[int, int, int]

func add(sum *int, n int) (int, error) {
	*sum += n
	return *sum, nil
}

// openGroup starts three members in one process.
func openGroup(t *testing.T, name string) []*counter {
	t.Helper()
	members, err := raftactor.OpenLocal(simtest.Of(t).System(), name, 3, raftactor.Options{}, add)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		t.Cleanup(func() { _ = m.Close(context.Background()) })
	}
	if _, err := members[0].Propose(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	return members
}

func anyone(*http.Request, string, admin.Action) bool { return true }

// serve serves the handler below a path, as programs do.
func serve(t *testing.T, o admin.Options, group admin.Group, more ...admin.Group) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle("/raft/", http.StripPrefix("/raft", admin.Handler(o, group, more...)))
	_, url := startServer(t, mux)
	return url + "/raft/"
}

// httpClient reaches the servers of the running test. startServer sets it, so no test is parallel.
var httpClient *http.Client

// startServer starts a server on the simulated network.
func startServer(t *testing.T, h http.Handler) (server *http.Server, url string) {
	p, server := simtest.Of(t).Process(), &http.Server{Handler: h}
	go server.Serve(p.Listener(t, p.Address))
	t.Cleanup(func() { _ = server.Close() })
	httpClient = &http.Client{Transport: &http.Transport{
		DialContext:       p.Dial,
		DisableKeepAlives: true,
	}}
	return server, "http://" + p.Address
}

// expect checks the status code of a response, and a part of its body. It returns the body.
func expect(
	t *testing.T, method, url string, code int, text string, header ...string,
) string {
	t.Helper()
	got, body := send(t, method, url, header...)
	if got != code || !strings.Contains(body, text) {
		t.Errorf("%s %s %v: got %d, %.80q, want %d, %q", method, url, header, got, body, code, text)
	}
	return body
}

// send returns the status code and the body of a response.
func send(t *testing.T, method, url string, header ...string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	response, err := httpClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

type status struct {
	Group   string
	Verdict struct{ Level, Title, Reason string }
	Leader  uint64
	Self    uint64
	Members []struct {
		ID          uint64
		IsAnswering bool `json:"is_answering"`
		Status      struct{ Role string }
	}
	Allowed []string
}

// await requests the status until it is as wanted.
func await(t *testing.T, url string, isWanted func(status) bool) (s status) {
	t.Helper()
	for range 400 {
		time.Sleep(50 * time.Millisecond)
		code, body := send(t, "GET", url+"status")
		s = status{}
		if err := json.Unmarshal([]byte(body), &s); err != nil || code != http.StatusOK {
			t.Fatalf("got %d, %v: %s", code, err, body)
		}
		if isWanted(s) {
			return s
		}
	}
	t.Fatalf("the status stays %+v", s)
	return s
}

func TestStatusAndProbes(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		members := openGroup(t, "bank")
		url := serve(t, admin.Options{Authorize: anyone}, members[0])
		s := await(t, url, func(s status) bool { return s.Verdict.Level == "good" })
		if s.Group != "bank" || len(s.Members) != 3 ||
			s.Members[s.Leader-1].Status.Role != "LEADER" ||
			s.Verdict.Title != "The group works, and may lose 1 member." {
			t.Errorf("got %+v", s)
		}
		for path, want := range map[string]string{
			"": "<title>", "page.css": ":root", "page.js": "import", "livez": "ok", "readyz": "ok",
		} {
			expect(t, "GET", url+path, http.StatusOK, want)
		}

		_ = members[2].Close(t.Context())
		s = await(t, url, func(s status) bool { return s.Verdict.Level == "warning" })
		if s.Members[2].IsAnswering ||
			!strings.HasPrefix(s.Verdict.Reason, "Member 3 does not answer. Start it") {
			t.Errorf("got %+v", s)
		}
		_ = members[1].Close(t.Context())
		s = await(t, url, func(s status) bool { return s.Verdict.Level == "bad" })
		if s.Verdict.Title != "The group does not work." {
			t.Errorf("got %+v", s)
		}
		expect(t, "GET", url+"readyz", http.StatusServiceUnavailable, "no leader")
		expect(t, "GET", url+"livez", http.StatusOK, "ok")
		_ = members[0].Close(t.Context())
		const stopped = "The member in this process has stopped."
		await(t, url, func(s status) bool { return s.Verdict.Title == stopped })
		expect(t, "GET", url+"livez", http.StatusServiceUnavailable, "stopped")
	})
}

// A process without a member can serve the page, too.
func TestWithoutMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		address := w.Address()
		member, err := raftactor.Open(w.System(), "bank",
			raftactor.Options{Founders: "1=" + address, Insecure: true, InMemory: true}, add)
		if err != nil {
			t.Fatal(err)
		}
		client, err := raftactor.Connect(w.System(), "bank", address,
			raftactor.Options{Insecure: true}, add)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close(context.Background())
		url := serve(t, admin.Options{}, client)
		s := await(t, url, func(s status) bool { return s.Verdict.Level == "good" })
		if s.Leader != 1 || s.Self != 0 {
			t.Errorf("got %+v, want leader 1 and no member in this process", s)
		}
		_ = member.Close(t.Context())
		const silent = "No member answers this process."
		await(t, url, func(s status) bool { return s.Verdict.Title == silent })
	})
}

func TestChanges(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		url := serve(t, admin.Options{Authorize: anyone}, openGroup(t, "bank")[0])
		s := await(t, url, func(s status) bool { return s.Leader != 0 })
		target := s.Leader%3 + 1
		for _, test := range []struct {
			method, path string
			code         int
			text         string
			want         func(status) bool
		}{
			{
				"POST", fmt.Sprint("transfer?id=", target), 204, "",
				func(s status) bool { return s.Leader == target },
			},
			{"POST", "snapshot", 204, "", nil},
			{"POST", "snapshot", 204, "", nil}, // the member has one already
			{"POST", "members?id=4", 204, "", func(s status) bool { return len(s.Members) == 4 }},
			{"DELETE", "members?id=4", 204, "", func(s status) bool { return len(s.Members) == 3 }},
			{"POST", "members?id=0", 400, "want the number", nil},
			{"POST", "members?id=4&voter=yes", 400, "want true or false", nil},
			{"DELETE", "members?id=x", 400, "want the number", nil},
			{"POST", "transfer", 400, "want the number", nil},
			{"POST", "transfer?id=9", 409, "9", nil},
			{"POST", "snapshot?group=other", 404, "no group", nil},
		} {
			body := expect(t, test.method, url+test.path, test.code, test.text)
			if strings.Contains(body, "NOT_APPLIED") {
				t.Errorf("%s: %q is not for people", test.path, body)
			}
			if test.want != nil {
				await(t, url, test.want)
			}
		}
	})
}

// A failing group fails after some bytes of a backup.
type failing struct {
	admin.Group
	data string
}

func (f failing) Backup(_ context.Context, w io.Writer) error {
	if f.data != "" {
		_, _ = io.WriteString(w, f.data)
	}
	return raft.ErrNotApplied
}

// A client does not take a part of a backup for the whole.
func TestBackup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		member := openGroup(t, "bank")[0]
		url := serve(t, admin.Options{Authorize: anyone}, member)
		if data := expect(t, "POST", url+"backup", http.StatusOK, ""); data == "" {
			t.Error("the backup is empty")
		}
		url = serve(t, admin.Options{Authorize: anyone}, failing{Group: member})
		expect(t, "POST", url+"backup", http.StatusServiceUnavailable, "not applied")
		h := admin.Handler(admin.Options{Authorize: anyone},
			failing{member, strings.Repeat("x", 1<<20)})
		recovering := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer func() { _ = recover() }() // as the middleware of many programs does
			h.ServeHTTP(w, r)
		})
		old, reply := httptest.NewRequest("POST", "/backup", nil), httptest.NewRecorder()
		old.ProtoMinor = 0
		if recovering(reply, old); reply.Code != http.StatusHTTPVersionNotSupported {
			t.Errorf("got %d for HTTP/1.0, which cannot mark the end of a backup", reply.Code)
		}
		_, url = startServer(t, recovering)
		response, err := httpClient.Post(url+"/backup", "", nil)
		if err == nil {
			defer response.Body.Close()
			_, err = io.Copy(io.Discard, response.Body)
		}
		if err == nil {
			t.Error("the client cannot see that the backup is incomplete")
		}
	})
}

// Requests change nothing without permission, or from other origins.
func TestRefusals(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		member := openGroup(t, "bank")[0]
		closed := serve(t, admin.Options{}, member)
		open := serve(t, admin.Options{Authorize: anyone}, member)
		some := serve(t,
			admin.Options{Authorize: func(r *http.Request, _ string, a admin.Action) bool {
				return a == admin.TakeSnapshot
			}}, member)
		for _, test := range []struct {
			method, url, want string
			header            []string
		}{
			{"POST", closed + "snapshot", "needs Options.Authorize", nil},
			{"POST", closed + "backup", "needs Options.Authorize", nil},
			{"DELETE", closed + "members?id=1", "needs Options.Authorize", nil},
			{"POST", some + "transfer?id=2", `does not allow "transfer"`, nil},
			{"POST", open + "snapshot", "cross-origin", []string{"Sec-Fetch-Site", "cross-site"}},
			{"POST", open + "snapshot", "cross-origin", []string{"Origin", "https://evil.example"}},
		} {
			expect(t, test.method, test.url, http.StatusForbidden, test.want, test.header...)
		}
		expect(t, "POST", some+"snapshot", http.StatusNoContent, "", "Sec-Fetch-Site",
			"same-origin")
		response, err := httpClient.Get(open)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		policy := response.Header.Get("Content-Security-Policy")
		if !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") ||
			!strings.Contains(policy, "frame-ancestors 'none'") {
			t.Errorf("got the policy %q", policy)
		}
	})
}

// The events have the status, and all log records at first. They end when the server shuts down.
func TestEvents(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		bank, orders := openGroup(t, "bank")[0], openGroup(t, "orders")[0]
		server, url := startServer(t, admin.Handler(admin.Options{Authorize: anyone}, bank, orders))
		response, err := httpClient.Get(url + "/events?group=orders")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		lines, texts := bufio.NewScanner(response.Body), ""
		lines.Buffer(nil, 1<<20)
		for lines.Scan() && !strings.Contains(texts, "leader changed") {
			texts += lines.Text() + "\n"
		}
		for _, want := range []string{
			"event: status\n", `"group":"orders"`,
			`"allowed":["members","transfer","snapshot","backup"]`, `"groups":[{"name":"bank",`,
			"event: log\n", "member started",
		} {
			if !strings.Contains(texts, want) {
				t.Errorf("%q is missing in\n%s", want, texts)
			}
		}
		start := time.Now()
		if err := server.Shutdown(t.Context()); err != nil || time.Since(start) > 3*time.Second {
			t.Errorf("shutting down: %v after %v", err, time.Since(start))
		}
	})
}

// A removed group has a member that was removed, but still knows a leader.
type removed struct{ admin.Group }

func (removed) Status(context.Context) (*raft.Status, error) {
	problems := []*raft.Problem{{Kind: raft.Problem_REMOVED}}
	return &raft.Status{Id: 1, Leader: 2, Problems: problems}, nil
}

func TestRemovedMemberRejectsABackup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		url := serve(t, admin.Options{Authorize: anyone}, removed{openGroup(t, "bank")[0]})
		expect(t, "POST", url+"backup", http.StatusServiceUnavailable, "not in the group")
	})
}

func TestRequestsNameOneGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		h := admin.Handler(admin.Options{
			Authorize: func(_ *http.Request, group string, _ admin.Action) bool {
				return group == "orders"
			},
		}, openGroup(t, "bank")[0], openGroup(t, "orders")[0])
		for _, test := range []struct {
			method, path, form string
			code               int
		}{
			{"DELETE", "/members?id=3", "group=orders", 400},
			{"DELETE", "/members?id=3", "", 400},
			{"POST", "/backup?group=orders", "group=bank", 400},
			{"POST", "/backup?group=bank", "", 403},
			{"POST", "/snapshot?group=orders", "", 204},
			{"GET", "/readyz?group=no", "", 404},
			{"GET", "/status", "", 400},
			{"GET", "/", "", 200},
			{"GET", "/?group=bank", "", 200},
		} {
			r := httptest.NewRequest(test.method, test.path, strings.NewReader(test.form))
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			reply := httptest.NewRecorder()
			if h.ServeHTTP(reply, r); reply.Code != test.code {
				t.Errorf("%v: got %d, %.80q", test, reply.Code, reply.Body)
			}
		}
	})
}

// On plain HTTP, a browser sends no Sec-Fetch-Site. The button's request then has only its origin,
// and only if the page's policy for referrers allows that.
func TestTheBackupButtonWorksOnPlainHTTP(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		h := admin.Handler(admin.Options{Authorize: anyone}, openGroup(t, "bank")[0])
		page := httptest.NewRecorder()
		h.ServeHTTP(page, httptest.NewRequest("GET", "/", nil))
		if got := page.Header().Get("Referrer-Policy"); got != "same-origin" {
			t.Errorf("got the policy %q, want same-origin", got)
		}
		form, reply := httptest.NewRequest("POST", "/backup", nil), httptest.NewRecorder()
		form.Header.Set("Origin", "http://"+form.Host)
		if h.ServeHTTP(reply, form); reply.Code != http.StatusOK {
			t.Errorf("got %d, %s, want a backup", reply.Code, reply.Body)
		}
	})
}

// In a diverged group, only the other members know of the difference.
type diverged struct{ admin.Group }

func (g diverged) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	status, err := g.Group.MemberStatus(ctx, id)
	if err == nil && id != 1 {
		status.Problems = append(status.Problems, &raft.Problem{Kind: raft.Problem_DIVERGED})
	}
	return status, err
}

func TestABackupOfOneOfSeveralStatesSaysSo(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		member := openGroup(t, "bank")[0]
		for want, g := range map[string]admin.Group{"": member, "DIVERGED": diverged{member}} {
			reply := httptest.NewRecorder()
			admin.Handler(admin.Options{Authorize: anyone}, g).
				ServeHTTP(reply, httptest.NewRequest("POST", "/backup", nil))
			if got := reply.Header().Get("Raftactor-Problem"); reply.Code != 200 || got != want {
				t.Errorf("got %d with the problem %q, want 200 with %q", reply.Code, got, want)
			}
		}
	})
}
