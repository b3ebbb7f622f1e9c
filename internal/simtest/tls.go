package simtest

import (
	"path/filepath"

	"example.com/raftactor/remote/certs"
)

// Secure gives processes certificates of one new authority, in place of Insecure. Each gets that of
// a member.
func (w *World) Secure(processes ...*Process) {
	authority, err := certs.NewAuthority()
	if err != nil {
		w.t.Fatal(err)
	}
	dir := w.t.TempDir()
	for _, p := range processes {
		if err := authority.WriteFiles(dir, p.host, "raft://sim/"+p.host, p.host); err != nil {
			w.t.Fatal(err)
		}
		p.Options.TLS, p.Options.Insecure = filepath.Join(dir, p.host), false
	}
}
