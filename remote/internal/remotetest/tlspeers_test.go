package remotetest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/remote/certs"
)

// Member 1 gets the files of another authority, and lives on its old connections. The certificate
// of member 3 has expired by then, which neither causes nor hides the problem.
func TestPeersOfARemovedAuthorityAreReported(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		old, err := certs.NewAuthority()
		check(t, err)
		other, err := certs.NewAuthority()
		check(t, err)
		p := w.Processes(3)
		// A new leader would dial, and its refused handshake would be a problem, too.
		p[0].Options.Priority = 1
		issue := func(a *certs.Authority, i int) {
			dir, name := filepath.Split(p[i].Options.TLS)
			host, _, _ := strings.Cut(p[i].Address, ":")
			check(t, a.WriteFiles(dir, name, "raft://c/"+name, host))
		}
		var members []*raftactor.Value[int, int, int]
		for i, validity := range []time.Duration{time.Hour, time.Hour, 5 * time.Second} {
			o := &p[i].Options
			o.Insecure, o.TLS = false, filepath.Join(t.TempDir(), fmt.Sprint("db", i+1))
			old.Validity = validity
			issue(old, i)
			v, err := raftactor.Open(p[i].System, "g", *o, func(*int, int) (int, error) {
				return 0, nil
			})
			check(t, err)
			t.Cleanup(func() { _ = v.Close(context.Background()) })
			members = append(members, v)
		}
		trust := func(authorities ...[]byte) {
			name := filepath.Join(filepath.Dir(p[0].Options.TLS), "ca.crt")
			check(t, os.WriteFile(name, slices.Concat(authorities...), 0o600))
		}
		expect := func(peers ...string) {
			t.Helper()
			time.Sleep(3 * time.Second)
			s, err := members[0].Status(t.Context())
			check(t, err)
			problems := fmt.Sprint(s.Problems)
			var got []string
			for _, match := range reportedPeer.FindAllStringSubmatch(problems, -1) {
				got = append(got, match[1])
			}
			if !slices.Equal(got, peers) {
				t.Fatalf("got the problems %s, want one about %q", problems, peers)
			}
		}
		time.Sleep(5 * time.Second)
		expect()
		issue(other, 0)
		trust(other.PEM())
		expect("db2", "db3")
		trust(other.PEM(), old.PEM())
		expect()
		trust(other.PEM())
		p[1].Kill()
		expect("db3")
		p[2].Kill()
		expect()
	})
}

var reportedPeer = regexp.MustCompile(`system \\"(db\d)\\" at `)
