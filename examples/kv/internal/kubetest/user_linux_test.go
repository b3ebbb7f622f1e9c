package kubetest

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/waittest"
)

// patience ends a step that never would. The timeouts in the scripts are for large states.
const patience = 5 * time.Minute

var poller = waittest.Poller{Timeout: patience, Pause: 100 * time.Millisecond}

const (
	offsiteAddress = gateway + ":8000"
	rcloneConfig   = "[offsite]\ntype = webdav\nurl = http://" + offsiteAddress + "\n"
)

// client uses no proxy.
var client = &http.Client{Transport: new(http.Transport), Timeout: 30 * time.Second}

// A user writes to the store on a node, and checks that it keeps the values.
type user struct {
	t *testing.T
	*node
	// name is the name of the StatefulSet.
	name string
	// values has what the store has acknowledged.
	values map[string]string
}

func newUser(t *testing.T, s sandbox) *user {
	u := &user{t, newNode(t, s), "kv", map[string]string{}}
	u.serveOffsite()
	return u
}

// serveOffsite starts the server behind rclone's remote "offsite". It ends with the sandbox.
func (u *user) serveOffsite() {
	must(u.t, os.Mkdir(u.dir+"/offsite", 0o700))
	must(u.t, exec.Command("rclone", "--config", os.DevNull, "serve", "webdav", "--addr",
		offsiteAddress, u.dir+"/offsite").Start())
	poller.Until(u.t, "the remote listens", func() bool {
		conn, err := net.Dial("tcp", offsiteAddress)
		return err == nil && conn.Close() == nil
	})
}

// members returns the first pods of the StatefulSet when they serve.
func (u *user) members(count int) (pods []*pod) {
	u.t.Helper()
	for id := 1; id <= count; id++ {
		name := fmt.Sprint(u.name, "-", id)
		poller.Until(u.t, name+" is ready", func() bool { return u.pod(name).serves() })
		pods = append(pods, u.pod(name))
	}
	return pods
}

// request sends a request to a pod once. The status is 0 if there is no response.
func (u *user) request(p *pod, method, key, value string) (status int, body string) {
	r, err := http.NewRequest(method, p.url("http")+"/kv/"+key, strings.NewReader(value))
	must(u.t, err)
	response, err := client.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(u.t, err)
	return response.StatusCode, string(text)
}

// put writes a value, which has to succeed at once.
func (u *user) put(p *pod, key, value string) {
	u.t.Helper()
	if status, body := u.request(p, "PUT", key, value); status/100 != 2 {
		u.t.Fatalf("writing %s at %s: got %d, %s", key, p.Name, status, body)
	}
	u.values[key] = value
}

// awaitWrite repeats a write until a pod acknowledges it.
func (u *user) awaitWrite(p *pod, key string) {
	u.t.Helper()
	poller.Until(u.t, p.Name+" accepts a write", func() bool {
		status, _ := u.request(p, "PUT", key, "done")
		return status/100 == 2
	})
	u.values[key] = "done"
}

// expectVoters checks that the group has only so many voters, that they have all values, and that
// no container has failed.
func (u *user) expectVoters(want int) {
	u.t.Helper()
	pods := u.members(want)
	got := u.raftctl(pods[0], "members list --json")
	if strings.Count(got, `"voter":true`) != want || strings.Count(got, "\n") != want {
		u.t.Errorf("got the members\n%swant %d voters", got, want)
	}
	for _, p := range pods {
		for key, want := range u.values {
			if status, got := u.request(p, "GET", key, ""); got != want {
				u.t.Fatalf("%s at %s: got %d, %.80q, want %.80q", key, p.Name, status, got, want)
			}
		}
	}
	must(u.t, u.takeFailures())
}

func (u *user) expectNoKey(key string) {
	u.t.Helper()
	if status, _ := u.request(u.pod(u.name+"-2"), "GET", key, ""); status != http.StatusNotFound {
		u.t.Errorf("the key %s: got the status %d, want 404", key, status)
	}
}

// raftctl runs raftctl in a pod, and returns its output.
func (u *user) raftctl(p *pod, args string) string {
	u.t.Helper()
	cmd, err := p.command(u.t.Context(), strings.Fields("raftctl "+args)...)
	must(u.t, err)
	out, err := cmd.CombinedOutput()
	if err != nil {
		u.t.Fatalf("raftctl %s: %v\n%s", args, err, out)
	}
	return string(out)
}

// loseQuorum loses the leader together with the name server, which the group outlasts, and then a
// second pod. It returns the survivor, which has all writes.
func (u *user) loseQuorum() (survivor *pod) {
	var rest []*pod
	members := u.raftctl(u.pod("kv-1"), "members list --json")
	for _, p := range u.members(3) {
		if strings.Contains(members, p.host()+`:7001","voter":true,"leader":true`) {
			u.setSilent(true)
			must(u.t, p.lose())
		} else {
			rest = append(rest, p)
		}
	}
	if len(rest) != 2 {
		u.t.Fatalf("got the members\n%swant one leader", members)
	}
	for _, p := range rest {
		u.awaitWrite(p, "failover")
	}
	u.setSilent(false)
	must(u.t, rest[0].lose())
	survivor = rest[1]
	probes := survivor.Spec.Containers[0]
	poller.Until(u.t, "the survivor is not ready", func() bool {
		return !survivor.passes(u.t.Context(), probes.ReadinessProbe)
	})
	if !survivor.passes(u.t.Context(), probes.LivenessProbe) {
		u.t.Error("the survivor is not live, so Kubernetes would restart it again and again")
	}
	return survivor
}

func (u *user) glob(pattern string) []string {
	files, err := filepath.Glob(pattern)
	must(u.t, err)
	return files
}
