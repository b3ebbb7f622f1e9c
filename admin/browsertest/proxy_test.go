package browsertest

import (
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// startProxy starts a reverse proxy for a process, and returns the URL of the page. The requests
// that match a pattern go to intercept instead.
func startProxy(t *testing.T, p *process, pattern string, intercept http.HandlerFunc) string {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: p.page})
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	mux := http.NewServeMux()
	mux.Handle("/", proxy)
	mux.Handle(pattern, intercept)
	server := httptest.NewServer(mux)
	t.Cleanup(func() { _ = server.Config.Close() }) // server.Close would wait for a frozen process
	return pageURL("http", server.Listener.Addr().String())
}

func awaitPort(t *testing.T, address string) {
	t.Helper()
	poller.Until(t, "a server at "+address, func() bool {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
}

// checkProxy checks the page behind a proxy, which also answers while the process is down.
func (b browser) checkProxy(p *process) {
	b.Helper()
	b.checkTransport()
	p.Kill()
	b.expectStale()
	p.start(b.T)
	b.expectWhole()
}

func TestThePageWorksBehindAReverseProxy(t *testing.T) {
	t.Parallel()
	p := startGroup(t)[0]
	p.await(t)
	forbid := func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "<html><body>The proxy's own page</body></html>")
	}
	b := openURL(t, startProxy(t, p, "POST /raft/snapshot", forbid), "")
	b.checkProxy(p)
	b.act("bad", "was not saved. The server has replied with the HTTP status 403.", "#snapshot")
}

func TestThePageWorksBehindTheHAProxyOfTheManual(t *testing.T) {
	skipUnlessLong(t)
	t.Parallel()
	p, dir, address := startGroup(t)[0], writeCerts(t), proxytest.FreeAddress(t)
	manual, err := os.ReadFile("../../docs/operating/proxies.md")
	must(t, err)
	_, section, _ := strings.Cut(string(manual), "## The status page")
	_, config, _ := strings.Cut(section, "```haproxy\n")
	config, _, _ = strings.Cut(config, "```")
	config = strings.NewReplacer(":8443", address, "127.0.0.1:8001", p.page).Replace(config)
	must(t, os.WriteFile(filepath.Join(dir, "haproxy.cfg"), []byte(config), 0o600))
	must(t, os.Rename(filepath.Join(dir, "page.key"), filepath.Join(dir, "page.crt.key")))
	cmd := exec.Command("haproxy", "-f", "haproxy.cfg")
	cmd.Dir = dir
	proctest.Start(t, "HAProxy", cmd)
	p.await(t)
	awaitPort(t, address)
	openURL(t, pageURL("https", address), dir).checkProxy(p)
}
