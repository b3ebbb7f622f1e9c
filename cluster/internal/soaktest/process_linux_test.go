package soaktest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/waittest"
)

// patience limits each wait. It allows for a busy machine.
const patience = 2 * time.Minute

var poller = waittest.Poller{Timeout: patience, Pause: 100 * time.Millisecond}

// A process is one run of the service. Any goroutine may call fetch.
type process struct {
	*proctest.Process
	name string
	// address is that of the HTTP server.
	address string
}

var httpClient = &http.Client{Timeout: patience}

// fetch returns the body of a successful reply.
func (p *process) fetch(method, path string) ([]byte, error) {
	request, err := http.NewRequest(method, "http://"+p.address+path, nil)
	if err != nil {
		return nil, err
	}
	reply, err := httpClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if err == nil && reply.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s at %s: %s: %s", method, path, p.name, reply.Status, body)
	}
	return body, err
}

// call returns the result of a request that must succeed.
func call[T any](t *testing.T, p *process, method, path string) (result T) {
	t.Helper()
	body, err := p.fetch(method, path)
	check(t, err)
	check(t, json.Unmarshal(body, &result))
	return result
}

func (p *process) awaitReady(t *testing.T) {
	t.Helper()
	poller.Retry(t, func() error {
		if p.HasEnded() {
			t.Fatalf("%s has ended during its start", p.name)
		}
		_, err := p.fetch("GET", "/raft/readyz")
		return err
	})
}

// saveProfiles writes the profiles of the heap and of the goroutines to the test's artifacts.
func (p *process) saveProfiles(t *testing.T, round int) {
	for _, kind := range []string{"heap", "goroutine"} {
		profile, err := p.fetch("GET", "/debug/pprof/"+kind)
		check(t, err)
		name := fmt.Sprintf("%s-%d.%s", p.name, round, kind)
		check(t, os.WriteFile(filepath.Join(t.ArtifactDir(), name), profile, 0o600))
	}
}

// An ending is a way to end a process.
type ending string

const (
	graceful ending = "SIGTERM"
	killed   ending = "SIGKILL"
)

func (p *process) end(how ending) {
	if how == killed {
		p.Kill()
	} else {
		p.Shutdown(patience)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
