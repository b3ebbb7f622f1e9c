package raftctl

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

func smallBackup(t *testing.T) []byte {
	var b bytes.Buffer
	must(t, persist.WriteBackup(&b, "a", node.SnapshotMeta{
		Index: 3, Term: 1, Configuration: node.Voters(1), ConfigurationIndex: 1,
	}, strings.NewReader("state")))
	return b.Bytes()
}

func TestBackupsInPipesAndGzip(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Chdir(t.TempDir())
	defer func(before *os.File) { os.Stdin = before }(os.Stdin)
	plain, packed := smallBackup(t), &bytes.Buffer{}
	packer := gzip.NewWriter(packed)
	_, _ = packer.Write(plain)
	must(t, packer.Close())
	for name, test := range map[string]struct {
		content []byte
		code    int
		want    string
	}{
		"plain":    {plain, exitOK, "index 3"},
		"gzip":     {packed.Bytes(), exitOK, "index 3"},
		"cut":      {plain[:len(plain)-1], exitFailed, "damaged"},
		"cut gzip": {packed.Bytes()[:packed.Len()-1], exitFailed, "unexpected EOF"},
		"empty":    {nil, exitFailed, "damaged"},
		"zstd":     {[]byte("\x28\xb5\x2f\xfd..."), exitFailed, "packed with zstd"},
	} {
		t.Run(name, func(t *testing.T) {
			must(t, os.WriteFile(name, test.content, 0o600))
			expectOutput(t, test.code, test.want, "verify", name)
			r, w, err := os.Pipe()
			must(t, err)
			defer r.Close()
			_, _ = w.Write(test.content)
			must(t, w.Close())
			os.Stdin = r
			dir := t.TempDir()
			expectOutput(t, test.code, test.want, "restore", "-", dir)
			if left, _ := os.ReadDir(dir); test.code != exitOK && len(left) > 0 {
				t.Errorf("got %v, want no files", left)
			}
		})
	}
}

func TestAnUnusableBackupNamesItsRemedy(t *testing.T) {
	t.Chdir(t.TempDir())
	plain, packed := smallBackup(t), &bytes.Buffer{}
	packer := gzip.NewWriter(packed)
	_, _ = packer.Write(plain)
	must(t, packer.Close())
	for name, content := range map[string][]byte{
		"empty": nil, "cut": plain[:len(plain)/2], "cut.gz": packed.Bytes()[:packed.Len()/2],
	} {
		must(t, os.WriteFile(name, content, 0o600))
		const remedy = "use another copy, or an earlier backup"
		expectOutput(t, exitFailed, remedy, "verify", name)
		expectOutput(t, exitFailed, remedy, "restore", name, "new")
	}
}

func TestRestoringADirectoryNeedsAll(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.Mkdir("monday", 0o700))
	must(t, os.WriteFile("monday/a.backup", smallBackup(t), 0o600))
	expectOutput(t, exitFailed, "monday is a directory: add --all", "restore", "monday", "new")
}

func TestSalvageIntoANewVolume(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("backup", smallBackup(t), 0o600))
	must(t, os.MkdirAll("volume/lost+found", 0o700))
	expectOutput(t, exitOK, "", "restore", "backup", "old")
	salvage := strings.Fields("recover old --group a --into volume --yes")
	expectOutput(t, exitOK, "the only member", salvage...)
	expectOutput(t, exitFailed, "is not empty", salvage...)
}

func TestSalvageSeveralGroupsIntoOneDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	add := func(total *int, n int) (int, error) { *total += n; return *total, nil }
	expectTotals := func(dir string, want int) {
		for _, group := range []string{"a", "b"} {
			o := raftactor.Options{Dir: dir, Logger: hclog.NewNullLogger()}
			v, err := raftactor.Open(newSystem(), group, o, add)
			must(t, err)
			if got, err := v.Propose(t.Context(), 1); got != want {
				t.Errorf("%s in %s: got %d, %v, want %d", group, dir, got, err, want)
			}
			must(t, v.Close(t.Context()))
		}
	}
	expectTotals("old", 1)
	for _, group := range []string{"a", "b"} {
		expectOutput(t, exitOK, "the only member", "recover", "old", "--group", group, "--into", "new", "--yes")
	}
	expectTotals("new", 2)
}

// The bundle is two joined files. The second has a byte order mark, and the authority with RSA.
func TestCertificatesOfAnExistingAuthority(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Chdir(t.TempDir())
	other, err := certs.NewAuthority()
	must(t, err)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	c := &x509.Certificate{
		IsCA: true, BasicConstraintsValid: true, NotAfter: time.Now().Add(time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	must(t, err)
	marked := func(kind string, der []byte) []byte {
		return append([]byte("\ufeff"), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})...)
	}
	bundle := append(bytes.TrimSpace(other.PEM()), marked("CERTIFICATE", der)...)
	must(t, os.WriteFile("ca.crt", bundle, 0o600))
	must(t, os.Mkdir("authority", 0o700))
	must(t, os.WriteFile("authority/ca.key",
		marked("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)), 0o600))
	expectOutput(t, exitOK, "", "certs", ".", "db1, db2,")
	expectOutput(t, exitFailed, "without a port", "certs", ".", "db3:7001")
	expectOutput(t, exitFailed, "would replace ca.crt", "certs", ".", "ca")
	if after, _ := os.ReadFile("ca.crt"); !bytes.Equal(after, bundle) {
		t.Errorf("got %s, want both authorities", after)
	}
	loaded, err := raftremote.LoadTLS("db2.crt", "db2.key", "ca.crt")
	must(t, err)
	must(t, raftremote.Config{Listen: "db2:7001", TLS: loaded}.Validate())
	must(t, os.WriteFile("ca.crt", []byte("\xff\xfe-\x00B\x00E\x00G\x00I\x00N\x00"), 0o600))
	expectOutput(t, exitFailed, "UTF-16", "certs", ".", "db1")
	must(t, os.Remove("ca.crt"))
	expectOutput(t, exitFailed, "ca.crt is missing", "certs", ".", "db1")
}

func TestVersionFlag(t *testing.T) { expectOutput(t, exitOK, " go1.", "--version") }
