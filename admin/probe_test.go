package admin_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// tenants opens the groups "good" and "bad" in three processes, and proposes a command to "bad".
// Before the member with the index k applies it, that calls ill.
func tenants(
	t *testing.T, w *simtest.World, ill func(k int),
) (p []*simtest.Process, bad []*counter) {
	p = w.Processes(3)
	for k, q := range p {
		open(t, q.System, "good", q.Options)
		bad = append(bad, openWith(t, q, "bad", func() {
			time.Sleep(time.Second) // all members learn of the commit
			ill(k)
		}))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	_, _ = bad[0].Propose(ctx, 1)
	time.Sleep(10 * time.Second)
	return p, bad
}

// ask returns the reply of a handler that is made only now.
func ask(p *simtest.Process, path string) *httptest.ResponseRecorder {
	reply := httptest.NewRecorder()
	admin.SystemHandler(admin.Options{Authorize: anyone}, p.System).
		ServeHTTP(reply, httptest.NewRequest("GET", path, nil))
	return reply
}

// failingProbes returns the probes that fail, with the numbers of their processes.
func failingProbes(p ...*simtest.Process) string {
	var probes []string
	for k, q := range p {
		for _, probe := range []string{"livez", "readyz"} {
			if ask(q, "/"+probe).Code != http.StatusOK {
				probes = append(probes, fmt.Sprint(probe, k+1))
			}
		}
	}
	return strings.Join(probes, " ")
}

func TestAProcessFailsItsProbesOnlyForWhatARestartOrAnotherProcessCures(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		panics, hangs []int
		want          string
	}{
		"a panic everywhere":       {panics: []int{0, 1, 2}},
		"a panic in one process":   {panics: []int{1}, want: "livez2 readyz2"},
		"a panic in two processes": {panics: []int{0, 1}},
		"a hang everywhere":        {hangs: []int{0, 1, 2}},
		"a hang in one process":    {hangs: []int{2}, want: "readyz3"},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p, _ := tenants(t, w, func(k int) {
					if slices.Contains(c.panics, k) {
						panic("poison")
					}
					if slices.Contains(c.hangs, k) {
						<-t.Context().Done()
					}
				})
				if got := failingProbes(p...); got != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
				ill := p[slices.Concat(c.panics, c.hangs)[0]]
				if ask(ill, "/readyz?group=bad").Code == http.StatusOK {
					t.Error("the group passes its own probe")
				}
			})
		})
	}
}

func TestAGroupWithoutAMajorityLeavesAProcessReadyUnlessThatIsCutOff(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, bad := tenants(t, w, func(int) {})
		open(t, p[0].System, "cache", raftactor.Options{}) // needs no other process
		_ = bad[1].Close(t.Context())
		p[2].Silence()
		time.Sleep(10 * time.Second)
		if got := failingProbes(p[0]); got != "" {
			t.Errorf("without a majority of one group: got %q, want no failure", got)
		}
		p[1].Silence()
		time.Sleep(10 * time.Second)
		if got := failingProbes(p[0]); got != "readyz1" {
			t.Errorf("cut off: got %q, want readyz1", got)
		}
	})
}

func TestANewHandlerShowsAFailureWithoutInvisibleCharacters(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, bad := tenants(t, w, func(int) { panic("no user \u202eevil") })
		for _, path := range []string{"/groups", "/status?group=bad", "/livez?group=bad"} {
			body := ask(p[0], path).Body.String()
			if !strings.Contains(body, `\u202eevil`) || strings.Contains(body, "\u202e") ||
				strings.Contains(body, "repair the network") {
				t.Errorf("%s: got %+q, want the reason with an escape", path, body)
			}
		}
		_ = bad[0].Close(t.Context())
		if body := ask(p[0], "/groups").Body.String(); strings.Contains(body, `"bad"`) {
			t.Errorf("got %s, want no closed group", body)
		}
	})
}

func TestTheOnlyGroupOfAProcessAsksForARestartUnlessOthersHaveFailedToo(t *testing.T) {
	for count, want := range map[int]string{1: "livez1 readyz1", 3: "readyz1"} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			p := w.Processes(count)
			var last *counter
			for _, q := range p {
				last = open(t, q.System, "bad", q.Options)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_, _ = last.Propose(ctx, -1)
			time.Sleep(10 * time.Second)
			for _, q := range p { // one member may not have learned of the commit
				if ask(q, "/livez?group=bad").Code != http.StatusOK && failingProbes(q) != want {
					t.Errorf("%d members: got %q, want %q", count, failingProbes(q), want)
				}
			}
		})
	}
}

func TestAGroupThatIsSlowEverywhereFailsNoProbeOfAProcess(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		takes, pause time.Duration
		count        int
	}{
		"almost a timeout":    {takes: 4800 * time.Millisecond, pause: 5 * time.Second, count: 3},
		"more than a timeout": {takes: 8 * time.Second, pause: 9 * time.Second, count: 2},
		"a growing backlog":   {takes: 500 * time.Millisecond, pause: time.Second / 4, count: 30},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				var slow *counter
				for k, q := range p {
					open(t, q.System, "good", q.Options)
					slow = openWith(t, q, "slow", func() { // no two hosts are exactly alike
						time.Sleep(c.takes + time.Duration(k)*c.takes/200)
					})
				}
				time.Sleep(5 * time.Second)
				wasUnready, isUnready := false, func(q *simtest.Process) bool {
					return ask(q, "/readyz?group=slow").Code != http.StatusOK
				}
				for k := range c.count + int(10*time.Second/c.pause) {
					if k < c.count {
						slow.Submit(t.Context(), 1)
					}
					for range c.pause / (125 * time.Millisecond) {
						time.Sleep(125 * time.Millisecond)
						wasUnready = wasUnready || slices.ContainsFunc(p, isUnready)
						if got := failingProbes(p...); got != "" {
							t.Fatalf("after command %d: got %q, want no failure", k, got)
						}
					}
				}
				if !wasUnready {
					t.Error("the slow group was always ready")
				}
			})
		})
	}
}

// openWith opens a group whose member calls before for each command.
func openWith(t *testing.T, p *simtest.Process, name string, before func()) *counter {
	t.Helper()
	v, err := raftactor.Open(p.System, name, p.Options, func(sum *int, n int) (int, error) {
		before()
		return add(sum, n)
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = v.Close(context.Background()) })
	return v
}

func expectPage(t *testing.T, p *simtest.Process, path string, wants ...string) {
	t.Helper()
	body := ask(p, path).Body.String()
	for _, want := range wants {
		if !strings.Contains(body, want) {
			t.Errorf("%s: got %.600s, want %q", path, body, want)
		}
	}
}

// withImport returns the options of a process with an import that waits for the end of a channel.
func withImport(p *simtest.Process, proceed <-chan struct{}) raftactor.Options {
	o := p.Options
	o.Import = raftactor.NewImport(func(*int) (raft.Index, error) {
		<-proceed
		return 0, nil
	})
	return o
}

func TestAnImportIsReportedAndHoldsUpNoRollout(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		for _, q := range p {
			open(t, q.System, "good", q.Options)
		}
		proceed, opened := make(chan struct{}), make(chan struct{})
		expectStage := func(title string) {
			t.Helper()
			time.Sleep(10 * time.Second)
			if got := failingProbes(p...); got != "" {
				t.Errorf("%s: got %q, want no failure", title, got)
			}
			expectPage(t, p[2], "/status?group=moved", title)
		}
		for _, q := range []*simtest.Process{p[2], p[1]} {
			open(t, q.System, "moved", withImport(q, proceed))
			expectStage("The new group waits for its import.")
		}
		go func() {
			defer close(opened)
			open(t, p[0].System, "moved", withImport(p[0], proceed))
		}()
		expectStage("The import of the new group is running.")
		expectPage(t, p[2], "/readyz?group=moved", "is importing the data")
		close(proceed)
		<-opened
		expectStage("The group works")
	})
}

// A founder with an empty directory looks like one of a new group, with an import and without.
func TestAnEmptiedFounderDoesNotMakeItsGroupNew(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		hasImport, othersFail bool
		want, wantProbes      string
	}{
		"failed":                 {othersFail: true, want: "Members 1 and 2 have failed"},
		"failed, with an import": {othersFail: true, hasImport: true, want: "1 and 2 have failed"},
		"down":                   {want: "Bring back member 2", wantProbes: "readyz1"},
		"down, with an import":   {hasImport: true, want: "no leader", wantProbes: "readyz1"},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				var old []*counter
				for _, q := range p {
					// A member that is closed loses its data.
					q.Options.Dir, q.Options.InMemory = "", true
					open(t, q.System, "good", q.Options)
					old = append(old, openWith(t, q, "old", func() {
						time.Sleep(time.Second) // all members learn of the commit
						panic("poison")
					}))
				}
				time.Sleep(5 * time.Second)
				_ = old[2].Close(t.Context())
				if c.othersFail {
					_, _ = old[0].Propose(t.Context(), 1)
				} else {
					_ = old[1].Close(t.Context())
				}
				time.Sleep(5 * time.Second)
				if c.hasImport {
					p[2].Options = withImport(p[2], nil)
				}
				open(t, p[2].System, "old", p[2].Options)
				time.Sleep(5 * time.Second)
				expectPage(t, p[2], "/groups", c.want)
				if got := failingProbes(p[2]); got != c.wantProbes {
					t.Errorf("got %q, want %q", got, c.wantProbes)
				}
			})
		})
	}
}

func TestThePagesOfAFailedMemberShowWhetherItsGroupWorks(t *testing.T) {
	for failed, wants := range map[int][]string{
		1: {"The group works, but may lose no more members.", "Member 1 has failed", "poison"},
		2: {"The group does not work.", "Members 1 and 2 have failed", "do not skip it"},
	} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			p, _ := tenants(t, w, func(k int) {
				if k < failed {
					panic("poison")
				}
			})
			expectPage(t, p[0], "/groups", wants...)
			expectPage(t, p[0], "/status?group=bad", append(wants, `"self":1`)...)
		})
	}
}
