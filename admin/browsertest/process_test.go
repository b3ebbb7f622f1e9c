package browsertest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/waittest"
)

// pageAddress is the variable with the address of the page. With it, this program is a member.
const pageAddress = "BROWSERTEST_PAGE"

// programVersion is the variable with the Options.Version of a member.
const programVersion = "BROWSERTEST_VERSION"

// wrongMember is the variable with the ID of a member whose apply function differs from the others.
const wrongMember = "BROWSERTEST_WRONG"

// patience limits each step. On a busy machine, 1,000 groups start slowly.
const patience = 3 * time.Minute

var poller = waittest.Poller{Timeout: patience, Pause: 50 * time.Millisecond}

func TestMain(m *testing.M) {
	if address := os.Getenv(pageAddress); address != "" {
		if count := os.Getenv(shardCount); count != "" {
			panic(runShards(address, count))
		}
		panic(runMember(address))
	}
	os.Exit(m.Run())
}

type counter = raftactor.Value[int, int, int]

func add(sum *int, n int) (int, error) {
	*sum += n
	return *sum, nil
}

// runMember counts, and serves the page.
func runMember(address string) error {
	o, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	o.Limits.ElectionTimeout = 2 * time.Second // it also limits a transfer, on a busy machine

	_, _ = fmt.Sscan(os.Getenv(programVersion), &o.Version) // it stays 0 without the variable
	system := actor.NewActorSystem()
	apply := add
	if os.Getenv(wrongMember) == fmt.Sprint(o.ID) {
		apply = func(sum *int, n int) (int, error) { return add(sum, 2*n) }
	}
	sum, err := raftactor.Open(system, "counter", o, apply)
	if err != nil {
		return err
	}
	go func() {
		for ; ; time.Sleep(50 * time.Millisecond) {
			_, _ = sum.Propose(context.Background(), 1)
		}
	}()
	anyone := func(*http.Request, string, admin.Action) bool { return true }
	handler := admin.Handler(admin.Options{Authorize: anyone, Tables: leases}, sum)
	http.Handle("/raft/", http.StripPrefix("/raft", handler))
	http.HandleFunc("POST /drain", func(_ http.ResponseWriter, r *http.Request) {
		_ = raftactor.Drain(r.Context(), system) // the page shows the result
	})
	if address := os.Getenv(tlsAddress); address != "" {
		go func() { panic(serveTLS(address, os.Getenv(certsDir), sum)) }()
	}
	return http.ListenAndServe(address, nil)
}

// A process is a member that can be killed and started again.
type process struct {
	page string // address
	env  []string
	*proctest.Process
}

func (p *process) start(t *testing.T) {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), p.env...)
	p.Process = proctest.Start(t, p.page, cmd)
}

func startGroup(t *testing.T, env ...string) (processes [3]*process) {
	t.Helper()
	var founders []string
	for id := range 3 {
		founders = append(founders, fmt.Sprintf("%d=%s", id+1, proxytest.FreeAddress(t)))
	}
	for i := range processes {
		page := proxytest.FreeAddress(t)
		processes[i] = &process{page: page, env: []string{
			pageAddress + "=" + page, fmt.Sprint("RAFTACTOR_ID=", i+1), "RAFTACTOR_INSECURE=true",
			"RAFTACTOR_FOUNDERS=" + strings.Join(founders, ","), "RAFTACTOR_DIR=" + t.TempDir(),
		}}
		processes[i].env = append(processes[i].env, env...)
		processes[i].start(t)
	}
	return processes
}

// freeze pauses the process, and waits until all its threads have stopped.
func (p *process) freeze(t *testing.T) {
	p.Pause()
	_, err := syscall.Wait4(p.PID, nil, syscall.WUNTRACED, nil)
	if err != nil {
		t.Error(err)
	}
}

// url returns the address of the process's page for a browser.
func (p *process) url() string { return pageURL("http", p.page) }

// await waits until the process serves its page.
func (p *process) await(t *testing.T) {
	t.Helper()
	poller.Until(t, "the process serves", func() bool {
		response, err := http.Get("http://" + p.page + "/raft/readyz")
		if err == nil {
			response.Body.Close()
		}
		return err == nil
	})
}

// post repeats a request until it succeeds, as a script of another operator might.
func (p *process) post(t *testing.T, path string) {
	t.Helper()
	poller.Until(t, "POST "+path, func() bool {
		response, err := http.Post("http://"+p.page+path, "", nil)
		if err == nil {
			response.Body.Close()
		}
		return err == nil && response.StatusCode < http.StatusMultipleChoices
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
