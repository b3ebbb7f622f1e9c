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
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/simtest"
)

// tenants opens the groups "good" and "bad" in three processes, and proposes a command to "bad".
// Before the member with the index k applies it, that calls ill.
func tenants(
	t *testing.T, w *simtest.World, ill func(k int),
) (p []*simtest.Process, bad []*counter) {
	p = w.Processes(3)
	for k, q := range p {
		open(t, q.System, "good", q.Options)
		v, err := raftactor.Open(q.System, "bad", q.Options, func(sum *int, n int) (int, error) {
			time.Sleep(time.Second) // all members learn of the commit
			ill(k)
			return add(sum, n)
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = v.Close(context.Background()) })
		bad = append(bad, v)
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
	admin.SystemHandler(admin.Options{}, p.System).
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
