package kubetest

import (
	"context"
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
)

// patience ends a step that never would. The timeouts on the page are for large states.
const patience = 3 * time.Minute

// client uses no proxy.
var client = &http.Client{Transport: new(http.Transport), Timeout: 30 * time.Second}

// An operator runs the scripts of the page in a cluster, and uses the store.
type operator struct {
	*cluster
	scripts map[string]string
	unused  map[string]bool // the names of the scripts that have not run
	calls   chan net.Conn   // of kubectl
	values  map[string]string
}

func newOperator(c *cluster) *operator {
	o := &operator{
		cluster: c, scripts: blocks(c.t, "kubernetes.md", "kubernetes"),
		unused: map[string]bool{}, calls: make(chan net.Conn), values: map[string]string{},
	}
	for name := range o.scripts {
		o.unused[name] = true
	}
	examples, err := filepath.Abs(example + "/..")
	must(o.t, err)
	must(o.t, os.Mkdir(o.workDir(), 0o700))
	must(o.t, os.Symlink(examples, o.workDir()+"/examples"))
	listener, err := net.Listen("tcp", apiAddress)
	must(o.t, err)
	o.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			o.calls <- conn
		}
	}()
	o.serveOffsite()
	return o
}

// serveOffsite starts the server behind rclone's remote "offsite". It ends with the sandbox.
func (o *operator) serveOffsite() {
	const address = gateway + ":8000"
	must(o.t, os.Mkdir(o.dir+"/offsite", 0o700))
	config := o.workDir() + "/rclone.conf"
	write(o.t, config, "[offsite]\ntype = webdav\nurl = http://"+address+"\n")
	must(o.t, exec.Command("rclone", "--config", config, "serve", "webdav", "--addr", address,
		o.dir+"/offsite").Start())
	eventually(o.t, "the remote listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// run runs a script of the page with some variables, and ends the test if it fails.
func (o *operator) run(name string, variables ...string) string {
	o.t.Helper()
	out, err := o.try(name, variables...)
	if err != nil {
		o.t.Fatalf("the script %q has failed: %v", name, err)
	}
	return out
}

func (o *operator) try(name string, variables ...string) (string, error) {
	o.t.Helper()
	if o.scripts[name] == "" {
		o.t.Fatalf("the page has no script %q", name)
	}
	delete(o.unused, name)
	ctx, cancel := context.WithTimeout(o.t.Context(), patience)
	defer cancel()
	var out strings.Builder
	cmd := exec.CommandContext(ctx, "bash", "-c", o.scripts[name])
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = o.workDir(), &out, &out, time.Second
	cmd.Env = append(variables, "PATH="+o.dir+"/bin:"+os.Getenv("PATH"), "HOME="+o.workDir())
	began, ended := time.Now(), make(chan error, 1)
	go func() { ended <- cmd.Run() }()
	for {
		select {
		case conn := <-o.calls:
			o.serve(ctx, conn)
		case err := <-ended:
			o.t.Logf("the script %q, in %.1f s:\n%s", name, time.Since(began).Seconds(), &out)
			return out.String(), err
		}
	}
}

// request sends a request to a pod once. The status is 0 if there is no response.
func (o *operator) request(p *pod, method, key, value string) (status int, body string) {
	r, err := http.NewRequest(method, p.url("http")+"/kv/"+key, strings.NewReader(value))
	must(o.t, err)
	response, err := client.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(o.t, err)
	return response.StatusCode, string(text)
}

// put writes a value, which has to succeed at once.
func (o *operator) put(p *pod, key, value string) {
	o.t.Helper()
	if status, body := o.request(p, "PUT", key, value); status/100 != 2 {
		o.t.Fatalf("writing %s at %s: got %d, %s", key, p.name, status, body)
	}
	o.values[key] = value
}

// expectValues checks that each pod has all values that the store has acknowledged.
func (o *operator) expectValues() {
	o.t.Helper()
	o.awaitReady(o.wanted())
	for _, p := range o.pods {
		for key, want := range o.values {
			if status, got := o.request(p, "GET", key, ""); got != want {
				o.t.Fatalf("%s at %s: got %d, %.80q, want %.80q", key, p.name, status, got, want)
			}
		}
	}
}

// raftctl runs raftctl in a pod, and returns its output.
func (o *operator) raftctl(p *pod, args string) string {
	o.t.Helper()
	out, err := o.kubectl(o.t.Context(), fmt.Sprint("exec ", p.name, " -- raftctl ", args), "")
	if err != nil {
		o.t.Fatalf("raftctl %s: %v\n%s", args, err, out)
	}
	return out
}

func eventually(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	for began := time.Now(); !isTrue(); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > patience {
			t.Fatalf("waited %v in vain until %s", patience, what)
		}
	}
}
