package browsertest

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/remote/certs"
)

// tlsAddress is the variable with the address at which a member also serves its page with TLS.
// certsDir is the variable with the directory of writeCerts.
const tlsAddress, certsDir = "BROWSERTEST_TLS", "BROWSERTEST_CERTS"

const operator = "raft://prod/db1"

// isOperator authorizes as the comment of package admin shows.
func isOperator(r *http.Request, _ string, _ admin.Action) bool {
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return false
	}
	uris := r.TLS.VerifiedChains[0][0].URIs
	return len(uris) == 1 && uris[0].String() == operator
}

// serveTLS serves the page to clients with a certificate.
func serveTLS(address, dir string, g admin.Group) error {
	authority, err := os.ReadFile(filepath.Join(dir, "ca.crt"))
	if err != nil {
		return err
	}
	config := &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	config.ClientCAs.AppendCertsFromPEM(authority)
	handler := http.StripPrefix("/raft", admin.Handler(admin.Options{Authorize: isOperator}, g))
	server := &http.Server{Addr: address, Handler: handler, TLSConfig: config}
	return server.ListenAndServeTLS(filepath.Join(dir, "page.crt"), filepath.Join(dir, "page.key"))
}

// writeCerts returns a directory with the certificates ca, page and operator.
func writeCerts(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	authority, err := certs.NewAuthority()
	must(t, err)
	must(t, authority.WriteFiles(dir, "page", "raft://prod/page", pageHost))
	must(t, authority.WriteFiles(dir, "operator", operator, "db1"))
	return dir
}

// importCerts creates a browser's database with the CA and the operator's certificate.
func importCerts(t *testing.T, dir, database string) {
	t.Helper()
	must(t, os.MkdirAll(database, 0o700))
	for _, words := range [][]string{
		{"certutil", "-d", database, "-N", "--empty-password"},
		{"certutil", "-d", database, "-A", "-n", "ca", "-t", "C,,", "-i", "ca.crt"},
		{
			"openssl", "pkcs12", "-export", "-in", "operator.crt", "-inkey", "operator.key",
			"-name", "operator", "-passout", "pass:test", "-out", "operator.p12",
		},
		{"pk12util", "-d", database, "-i", "operator.p12", "-W", "test"},
	} {
		cmd := exec.Command(words[0], words[1:]...)
		cmd.Dir = dir
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", words, err, output)
		}
	}
}

// checkTransport checks the event stream, a download and a change.
func (b browser) checkTransport() {
	b.Helper()
	b.expectWhole()
	b.expect("#events", "leader changed")
	b.awaitUpdates("tr[data-id='1'] [data-name='Log position']")
	b.backUp("good")
	b.act("good", "was made the leader.", makeLeader, "#confirm")
}

func TestThePageWorksOverTLSWithAClientCertificate(t *testing.T) {
	t.Parallel()
	p, dir, address := startGroup(t)[0], writeCerts(t), proxytest.FreeAddress(t)
	p.Kill()
	p.env = append(p.env, tlsAddress+"="+address, certsDir+"="+dir)
	p.start(t)
	awaitPort(t, address)
	b := openURL(t, pageURL("https", address), dir)
	b.do("HTTP/2", "performance.getEntriesByType('navigation')[0].nextHopProtocol === 'h2'")
	b.checkTransport()
}
