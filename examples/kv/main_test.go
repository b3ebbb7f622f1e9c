package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proxytest"
)

// runVariable makes the test binary run the program instead of the tests.
const runVariable = "KV_TEST_RUN"

func TestMain(m *testing.M) {
	if os.Getenv(runVariable) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// The flags alone start no store, so the usage has to lead to the variables.
func TestUsageNamesTheVariables(t *testing.T) {
	command := exec.Command(os.Args[0], "-h")
	command.Env = []string{runVariable + "=1"}
	got, err := command.CombinedOutput()
	if err != nil || !strings.Contains(string(got), "RAFTACTOR_DIR") {
		t.Errorf("got %v and %s, want RAFTACTOR_DIR", err, got)
	}
}

// Any member answers any request. The store survives the restart of a member, and watches continue.
func TestAPI(t *testing.T) {
	t.Parallel()
	certs, data, founders := certificates(t, "kv1", "kv2", "kv3"), t.TempDir(), ""
	for id := range 3 {
		founders += fmt.Sprintf("%d=%s,", id+1, localAddress(t))
	}
	var members []*process
	for _, id := range []string{"1", "2", "3"} {
		members = append(members, start(t, "RAFTACTOR_ID="+id, "RAFTACTOR_TLS="+certs+"/kv"+id,
			"RAFTACTOR_DIR="+filepath.Join(data, id),
			"RAFTACTOR_FOUNDERS="+strings.TrimSuffix(founders, ",")))
	}
	a, b, c := members[0], members[1], members[2]

	var cursor string
	next := a.watch("/watch/fruit/", &cursor)
	expect(t, next(), `event: state data: {}`)
	one := b.expect(201, "", "PUT", "/kv/fruit/apple", "red")
	expect(t, next(), `event: change data: {"fruit/apple":{"value":"cmVk","revision":1}}`)
	expect(t, c.expect(200, "red", "GET", "/kv/fruit/apple", ""), one)
	c.expect(304, "", "GET", "/kv/fruit/apple", "", "If-None-Match", one)
	conflict := "the key has another revision"
	c.expect(412, conflict, "PUT", "/kv/fruit/apple", "green", "If-None-Match", "*")
	two := c.expect(204, "", "PUT", "/kv/fruit/apple", "green", "If-Match", one)
	tag := a.expect(412, conflict, "DELETE", "/kv/fruit/apple", "", "If-Match", one)
	expect(t, tag, two)
	expect(t, next(), `event: change data: {"fruit/apple":{"value":"Z3JlZW4=","revision":2}}`)

	for path, want := range map[string]string{
		"/raft/": "<title>", "/raft/status": `"group":"kv"`, "/metrics": "raftactor_term",
	} {
		got, _ := io.ReadAll(a.send("GET", path, "").Body)
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: got %s, want %q", path, got, want)
		}
	}

	away := cursor
	c.stop()
	a.expect(201, "", "PUT", "/kv/other", "")
	a.expect(204, "", "DELETE", "/kv/fruit/apple", "")
	c.start()
	c.expect(404, "no such key", "GET", "/kv/fruit/apple", "")
	c.expect(404, "no such key", "DELETE", "/kv/fruit/apple", "")
	expect(t, next(), `event: change data: {"fruit/apple":{"value":null,"revision":0}}`)

	for _, m := range members {
		m.stop()
	}
	for _, m := range members {
		m.start()
	}
	resumed, lost := c.watch("/watch/", &away), b.watch("/watch/", new("3"))
	expect(t, resumed(), `event: change data: {"other":{"value":"","revision":3}}`)
	expect(t, resumed(), `event: change data: {"fruit/apple":{"value":null,"revision":0}}`)
	expect(t, lost(), `event: state data: {"other":{"value":"","revision":3}}`)
	b.expect(201, "", "PUT", "/kv/fruit/pear", "")
	expect(t, resumed(), `event: change data: {"fruit/pear":{"value":"","revision":5}}`)

	large := strings.Repeat("m", valueBytesMax+1)
	b.expect(413, "http: request body too large", "PUT", "/kv/fruit/melon", large)
	b.expect(400, "invalid condition", "PUT", "/kv/fruit", "", "If-Match", "*")

	b.stop()
	c.stop()
	a.expect(200, "", "GET", "/livez", "")
	// The write may have reached a member that has just stopped. Then its outcome is unknown.
	response, err := a.do("PUT", "/kv/other", "")
	if err != nil || response.StatusCode != 503 && response.StatusCode != 504 {
		t.Errorf("got %v, %v, want an error of the group", response, err)
	}
	if response, err := a.do("GET", "/readyz", ""); err != nil || response.StatusCode != 503 {
		t.Errorf("got %v, %v, want status 503", response, err)
	}
}

func TestListsAndKeysThatExpire(t *testing.T) {
	t.Parallel()
	p := start(t, "RAFTACTOR_DIR="+t.TempDir())
	for _, key := range []string{"a", "b/1", "b/2", "b/3", "c"} {
		p.expect(201, "", "PUT", "/kv/"+key, "")
	}
	p.expect(200, `{"revision":5,"entries":[{"key":"b/1","value":"","revision":2},`+
		`{"key":"b/2","value":"","revision":3}],"more":true}`, "GET", "/list/b/?limit=2", "")
	p.expect(200, `{"revision":5,"entries":[{"key":"b/3","value":"","revision":4}],"more":false}`,
		"GET", "/list/b/?limit=2&after=b/2", "")
	for path, method := range map[string]string{"/kv/b%FF": "PUT", "/list/b%FF": "GET"} {
		if got := p.send(method, path, ""); got.StatusCode != 400 {
			t.Errorf("%s %s: got %s, want status 400", method, path, got.Status)
		}
	}
	p.expect(400, "invalid limit: want 1 to 1000", "GET", "/list/?limit=1001", "")
	p.expect(400, "invalid ttl: want a PUT, and a time such as 30s, of at most ten years",
		"PUT", "/kv/a?ttl=30", "")

	p.expect(204, "", "PUT", "/kv/a?ttl=1h", "")
	p.expect(204, "", "PUT", "/kv/a", "stays")
	next := p.watch("/watch/c", new(""))
	expect(t, next(), `event: state data: {"c":{"value":"","revision":5}}`)
	p.expect(204, "", "PUT", "/kv/c?ttl=10ms", "")
	if got := next(); !strings.Contains(got, `"revision":8,"expires":"`) {
		t.Errorf("got %s, want the key with its time", got)
	}
	expect(t, next(), `event: change data: {"c":{"value":null,"revision":0}}`)
	p.expect(404, "no such key", "GET", "/kv/c", "")
	p.expect(200, "stays", "GET", "/kv/a", "")
}

// The program of 22dacac had a Go map, and no keys that expire.
func TestTheDataOfTheFirstReleaseOpens(t *testing.T) {
	t.Parallel()
	type oldEntry struct {
		Value    []byte `json:"value"`
		Revision uint64 `json:"revision"`
	}
	type oldStore struct {
		Revision uint64
		Entries  map[string]oldEntry
	}
	type oldWrite struct {
		Key      string
		Value    []byte
		Delete   bool
		Expected *uint64
	}
	dir, ctx := t.TempDir(), t.Context()
	old, err := raftactor.Open(actor.NewActorSystem(), "kv", raftactor.Options{Dir: dir},
		func(s *oldStore, w oldWrite) (outcome, error) {
			s.Revision++
			s.Entries = map[string]oldEntry{w.Key: {w.Value, s.Revision}}
			return outcome{After: s.Revision}, nil
		})
	if err != nil {
		t.Fatal(err)
	}
	_, first := old.Propose(ctx, oldWrite{Key: "snapshot", Value: []byte("1")})
	saved := old.Snapshot(ctx)
	_, second := old.Propose(ctx, oldWrite{Key: "log", Value: []byte("2"), Expected: new(uint64)})
	if err := errors.Join(first, saved, second, old.Close(ctx)); err != nil {
		t.Fatal(err)
	}
	p := start(t, "RAFTACTOR_DIR="+dir)
	expect(t, p.expect(200, "1", "GET", "/kv/snapshot", ""), `"1"`)
	expect(t, p.expect(200, "2", "GET", "/kv/log", ""), `"2"`)
}

// The manifest's pods found a group, whichever is first, and a further one joins.
func TestKubernetes(t *testing.T) {
	t.Parallel()
	set := readManifest(t)
	var hosts []string // the names of the pods in DNS
	for i := range int(*set.Spec.Replicas) + 1 {
		hosts = append(hosts, podName(set, i)+"."+set.Spec.ServiceName)
	}
	certs := certificates(t, hosts...)
	for _, order := range [][]int{{0, 1, 2}, {2, 0, 1, 3}, {3, 1, 2, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			var here []string // replaces names by addresses of this machine
			for _, host := range hosts {
				here = append(here, host+":7001", localAddress(t))
			}
			var members []*process
			for _, i := range order {
				_, port, _ := strings.Cut(here[2*i+1], ":")
				replacer := strings.NewReplacer(slices.Concat(here,
					[]string{":7001", ":" + port, "/certs", certs, "/data", t.TempDir()})...)
				var env []string
				for _, variable := range environment(t, set, i) {
					env = append(env, replacer.Replace(variable))
				}
				members = append(members, start(t, env...))
				members[0].expect(200, "", "GET", "/livez", "") // otherwise Kubernetes kills it
			}
			for _, m := range members {
				m.expect(200, "", "GET", "/readyz", "")
			}
			members[0].expect(201, "", "PUT", "/kv/apple", "red")
			members[2].expect(200, "red", "GET", "/kv/apple", "")
		})
	}
}

func TestTheProcessEndsWhenItsMemberFails(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	p := start(t, "RAFTACTOR_DIR="+dir)
	p.expect(201, "", "PUT", "/kv/apple", "red")
	if err := os.Rename(dir, dir+"-gone"); err != nil {
		t.Fatal(err)
	}
	defer time.AfterFunc(time.Minute, func() { _ = p.command.Process.Kill() }).Stop()
	for { // the next segment cannot be created
		r, err := p.do("PUT", "/kv/apple", strings.Repeat("m", valueBytesMax))
		if err != nil || r.StatusCode != http.StatusNoContent {
			break
		}
	}
	if err := p.command.Wait(); p.command.ProcessState.ExitCode() != 1 {
		t.Errorf("got %v, want exit code 1", err)
	}
}

// readManifest decodes all objects, and returns the stateful set.
func readManifest(t *testing.T) (set *appsv1.StatefulSet) {
	t.Helper()
	manifest, err := os.ReadFile("kubernetes.yaml")
	if err != nil {
		t.Fatal(err)
	}
	set = new(appsv1.StatefulSet)
	for text := range strings.SplitSeq(string(manifest), "\n---\n") {
		var kind metav1.TypeMeta
		if err := yaml.Unmarshal([]byte(text), &kind); err != nil {
			t.Fatal(err)
		}
		object := map[string]any{
			"Service":             new(corev1.Service),
			"PodDisruptionBudget": new(policyv1.PodDisruptionBudget),
			"StatefulSet":         set,
		}[kind.Kind]
		if err := yaml.UnmarshalStrict([]byte(text), object); err != nil {
			t.Fatalf("%v: %v", kind, err)
		}
	}
	return set
}

// podName returns the name of the pod with an index from 0.
func podName(set *appsv1.StatefulSet, index int) string {
	return fmt.Sprintf("%s-%d", set.Name, int(set.Spec.Ordinals.Start)+index)
}

// environment returns the environment of a pod, as Kubernetes resolves it.
func environment(t *testing.T, set *appsv1.StatefulSet, pod int) (env []string) {
	t.Helper()
	name := podName(set, pod)
	fields := map[string]string{
		"metadata.name": name,
		"metadata.labels['" + appsv1.PodIndexLabel + "']": strings.TrimPrefix(name, set.Name+"-"),
	}
	for _, v := range set.Spec.Template.Spec.Containers[0].Env {
		value := v.Value
		if v.ValueFrom != nil {
			value = fields[v.ValueFrom.FieldRef.FieldPath]
		}
		for _, earlier := range env {
			reference, known, _ := strings.Cut(earlier, "=")
			value = strings.ReplaceAll(value, "$("+reference+")", known)
		}
		env = append(env, v.Name+"="+value)
	}
	return env
}

// certificates makes a directory with certificates, as the documentation says.
func certificates(t *testing.T, hosts ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	args := append([]string{"run", "example.com/raftactor/cmd/raftctl", "certs", dir}, hosts...)
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

// localAddress returns a free address for which all certificates are valid.
func localAddress(t *testing.T) string {
	_, port, _ := strings.Cut(proxytest.FreeAddress(t), ":")
	return "localhost:" + port
}

// A process runs the program.
type process struct {
	t       *testing.T
	address string // of the HTTP API
	env     []string
	command *exec.Cmd
}

func start(t *testing.T, env ...string) *process {
	t.Helper()
	p := &process{t: t, address: proxytest.FreeAddress(t), env: env}
	p.start()
	t.Cleanup(p.stop)
	return p
}

func (p *process) start() {
	p.t.Helper()
	p.command = exec.Command(os.Args[0], "-http", p.address)
	p.command.Env = append(p.env, runVariable+"=1")
	p.command.Stderr = p.t.Output()
	if err := p.command.Start(); err != nil {
		p.t.Fatal(err)
	}
}

// stop ends the process as Kubernetes does.
func (p *process) stop() {
	p.t.Helper()
	if p.command.ProcessState != nil {
		return
	}
	if err := p.command.Process.Signal(syscall.SIGTERM); err != nil {
		p.t.Error(err)
	}
	if err := p.command.Wait(); err != nil {
		p.t.Errorf("the process ended with %v", err)
	}
}

// do sends a request once.
func (p *process) do(method, path, body string, header ...string) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	p.t.Cleanup(cancel)
	url := "http://" + p.address + path
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(header) > 0 {
		r.Header.Set(header[0], header[1])
	}
	response, err := http.DefaultClient.Do(r)
	if err == nil {
		p.t.Cleanup(func() { _ = response.Body.Close() })
	}
	return response, err
}

// send sends a request until the process and the group are ready for it.
func (p *process) send(method, path, body string, header ...string) *http.Response {
	p.t.Helper()
	for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		response, err := p.do(method, path, body, header...)
		if err == nil && response.StatusCode != http.StatusServiceUnavailable {
			return response
		}
		if time.Since(start) > time.Minute {
			p.t.Fatalf("%s %s: %v, %v", method, path, response, err)
		}
	}
}

// expect sends a request, and returns the ETag of the response.
func (p *process) expect(status int, want, method, path, body string, header ...string) string {
	p.t.Helper()
	response := p.send(method, path, body, header...)
	content, err := io.ReadAll(response.Body)
	got := strings.TrimSpace(string(content))
	if err != nil || response.StatusCode != status || got != want {
		p.t.Fatalf("%s %s: got %s, %q, %v, want %d, %q", method, path, response.Status, got, err,
			status, want)
	}
	return response.Header.Get("ETag")
}

// watch returns a function that waits for the next event, and stores its ID in lastID.
func (p *process) watch(path string, lastID *string) (next func() string) {
	p.t.Helper()
	lines := bufio.NewScanner(p.send("GET", path, "", "Last-Event-ID", *lastID).Body)
	return func() string {
		var event []string
		for lines.Scan() && lines.Text() != "" {
			if id, isID := strings.CutPrefix(lines.Text(), "id: "); isID {
				*lastID = id
			} else {
				event = append(event, lines.Text())
			}
		}
		return strings.Join(event, " ")
	}
}

func expect(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Fatalf("got  %s\nwant %s", got, want)
	}
}
