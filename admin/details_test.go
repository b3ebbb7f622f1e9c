package admin_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/simtest"
)

const personal = "ann@example.com"

// readFor returns what a route sends within three seconds.
func readFor(t *testing.T, url string) string {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, "GET", url, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := httpClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body) // a stream ends with ctx
	return string(body)
}

// wantDetailsOnlyWithPermission checks each route that reads. showing are those whose details
// contain the personal data, and kind is the problem that they show in any case.
func wantDetailsOnlyWithPermission(t *testing.T, g admin.Group, kind string, showing ...string) {
	t.Helper()
	butDetails := func(_ *http.Request, _ string, a admin.Action) bool {
		return a != admin.ReadDetails
	}
	for _, o := range []admin.Options{{}, {Authorize: butDetails}} {
		url := serve(t, o, g)
		for path := range strings.FieldsSeq("status events groups groups/events livez readyz") {
			if body := readFor(t, url+path); strings.Contains(body, personal) {
				t.Errorf("got the data from /%s: %.500s", path, body)
			}
		}
		for _, path := range showing {
			if body := readFor(t, url+path); !strings.Contains(body, kind) ||
				!strings.Contains(body, "ReadDetails") {
				t.Errorf("got %.500s from /%s, want %s and the remedy", body, path, kind)
			}
		}
		for _, path := range []string{"snapshot", "backup"} {
			code, body := send(t, "POST", url+path)
			if code >= 400 && strings.Contains(body, personal) {
				t.Errorf("got the data from /%s: %.500s", path, body)
			}
		}
	}
	url := serve(t, admin.Options{Authorize: anyone}, g)
	for _, path := range showing {
		if body := readFor(t, url+path); !strings.Contains(body, personal) {
			t.Errorf("got no details from /%s: %.500s", path, body)
		}
	}
}

func TestTheKeyInAFailedSnapshotNeedsPermission(t *testing.T) {
	type ring struct{ Next *ring }
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		v, err := raftactor.Open(w.System(), "g", raftactor.Options{},
			func(s *map[string]*ring, user string) (int, error) {
				r := &ring{}
				r.Next, *s = r, map[string]*ring{user: r}
				return 0, nil
			})
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close(context.Background())
		_, err = v.Propose(t.Context(), personal)
		if err != nil || v.Snapshot(t.Context()) == nil {
			t.Fatalf("got %v, want a command that makes the snapshot fail", err)
		}
		wantDetailsOnlyWithPermission(t, v, "SNAPSHOT_FAILED", "status", "events", "groups")
	})
}

func TestTheValueOfAPanicNeedsPermission(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var members []admin.Group
		for i, p := range w.Processes(3) {
			apply := func(_ *int, user string) (int, error) {
				if i == 0 {
					panic(user)
				}
				return 0, nil
			}
			v, err := raftactor.Open(p.System, "g", p.Options, apply)
			if err != nil {
				t.Fatal(err)
			}
			defer v.Close(context.Background())
			members = append(members, v)
			if i == 2 {
				if _, err := v.Propose(t.Context(), personal); err != nil {
					t.Fatal(err)
				}
			}
		}
		time.Sleep(5 * time.Second)
		wantDetailsOnlyWithPermission(t, members[0], "STOPPED", "status", "livez", "readyz")
		wantDetailsOnlyWithPermission(t, members[1], "STOPPED", "status", "groups/events")
	})
}

func TestAPrivateTableNeedsPermissionForEachGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		o := admin.Options{Tables: func(context.Context) []admin.Table {
			rows := []admin.Row{{Cells: []string{personal}, IsProblem: true}}
			return []admin.Table{{Title: "Users", Rows: rows, IsPrivate: true}}
		}}
		o.Authorize = func(_ *http.Request, g string, _ admin.Action) bool { return g == "a" }
		a, b := openGroup(t, "a")[0], openGroup(t, "b")[0]
		expect(t, "GET", serve(t, o, a)+"tables", http.StatusOK, personal)
		url := serve(t, o, a, b)
		for _, path := range []string{"tables", "groups/events"} {
			if body := readFor(t, url+path); strings.Contains(body, personal) ||
				!strings.Contains(body, `"is_problem":true`) {
				t.Errorf("got %s from /%s, want a problem without its cells", body, path)
			}
		}
	})
}
