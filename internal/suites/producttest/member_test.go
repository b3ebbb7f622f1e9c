package producttest

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/admin"
)

// echo is a machine that fails at an empty command.
type echo struct{ raft.Machine }

func (echo) Apply(c raft.Command) ([]byte, error) {
	if len(c.Data) == 0 {
		return nil, errors.New("out of widgets")
	}
	return bytes.Clone(c.Data), nil
}

func TestOwnMachinesJoinAndReportTheirFailure(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		var m *raftactor.Member
		for _, o := range f.options {
			var err error
			o.ID = 0 // by the address, or from the group
			m, err = raftactor.OpenMachine(newSystem(t), "sum", o, func() raft.Machine { return echo{} })
			f.must(err)
			defer m.Close(t.Context())
		}
		if r, err := m.Client().Propose(t.Context(), []byte("hi")); string(r.Data) != "hi" {
			t.Fatalf("got %q, %v, want hi", r.Data, err)
		}
		m, err := raftactor.OpenMachine(newSystem(t), "lone", raftactor.Options{},
			func() raft.Machine { return echo{} })
		f.must(err)
		m.Client().Propose(t.Context(), nil)
		<-m.Done()
		for _, path := range []string{"/livez", "/readyz"} {
			reply := httptest.NewRecorder()
			anyone := func(*http.Request, string, admin.Action) bool { return true }
			admin.Handler(admin.Options{Authorize: anyone}, m).
				ServeHTTP(reply, httptest.NewRequest("GET", path, nil))
			if !strings.Contains(reply.Body.String(), "out of widgets") {
				t.Errorf("%s has %q, want the reason", path, reply.Body)
			}
		}
	})
}
