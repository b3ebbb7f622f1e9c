package remotetest

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// A rotation has two authorities, which all its processes trust at first.
type rotation struct{ old, next *certs.Authority }

func newRotation(t *testing.T) (r rotation) {
	var err error
	r.old, err = certs.NewAuthority()
	check(t, err)
	r.next, err = certs.NewAuthority()
	check(t, err)
	return r
}

// issue returns the Options.TLS of a process with a directory of its own.
func (r rotation) issue(t *testing.T, by *certs.Authority, uri, address string) string {
	host, _, _ := strings.Cut(address, ":")
	name := filepath.Join(t.TempDir(), "own")
	check(t, by.WriteFiles(filepath.Dir(name), "own", uri, host))
	trustOnly(t, name, r.old.PEM(), r.next.PEM())
	return name
}

func trustOnly(t *testing.T, name string, authorities ...[]byte) {
	file := filepath.Join(filepath.Dir(name), "ca.crt")
	check(t, os.WriteFile(file, slices.Concat(authorities...), 0o600))
}

func wantNoWrite(t *testing.T, v *sum) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	if _, err := v.Propose(ctx, 1); err == nil {
		t.Error("got a result over the connection of a removed authority")
	}
}

func TestTheClientsOfARemovedAuthorityAreDisconnected(t *testing.T) {
	for name, uri := range map[string]string{"client": "raft://c", "member's key": "raft://c/x"} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				r, address := newRotation(t), w.Address()
				own := r.issue(t, r.next, "raft://c/db", address)
				member := openSum(t, w.System(), "g", raftactor.Options{Address: address, TLS: own})
				connect := func(by *certs.Authority) *sum {
					o := raftactor.Options{TLS: r.issue(t, by, uri, address)}
					return connectSum(t, w.System(), address, o)
				}
				revoked, current := connect(r.old), connect(r.next)
				trustOnly(t, own, r.next.PEM())
				time.Sleep(2 * time.Second)
				wantNoWrite(t, revoked)
				increment(t, current)
				check(t, member.Health(t.Context()))
			})
		})
	}
}

func TestAClientLeavesTheMembersOfAnAuthorityThatItHasRemoved(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		r, address := newRotation(t), w.Address()
		o := raftactor.Options{Address: address, TLS: r.issue(t, r.old, "raft://c/db", address)}
		openSum(t, w.System(), "g", o)
		own := r.issue(t, r.next, "raft://c", address)
		client := connectSum(t, w.System(), address, raftactor.Options{TLS: own})
		trustOnly(t, own, r.next.PEM())
		time.Sleep(2 * time.Second)
		wantNoWrite(t, client)
	})
}

func TestAPlainSenderOfARemovedAuthorityIsDisconnected(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	r, address := newRotation(t), proxytest.FreeAddress(t)
	own := r.issue(t, r.next, "raft://c/db", address)
	_, err := startWithRemoting(newSystem(), raftremote.Config{Listen: address, TLS: loadTLS(own)})
	check(t, err)
	old := loadTLS(r.issue(t, r.old, "raft://c", address))
	conn, err := tls.Dial("tcp", address, &tls.Config{
		Certificates: []tls.Certificate{old.Certificate}, RootCAs: old.Authorities,
	})
	check(t, err)
	defer conn.Close()
	const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	const emptySettings = "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	_, err = io.WriteString(conn, preface+emptySettings)
	check(t, err)
	_, err = conn.Read(make([]byte, 1))
	check(t, err)
	trustOnly(t, own, r.next.PEM())
	check(t, conn.SetReadDeadline(time.Now().Add(8*time.Second)))
	if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("got an open connection, want its end")
	}
}
