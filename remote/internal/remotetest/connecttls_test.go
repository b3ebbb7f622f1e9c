package remotetest

import (
	"path/filepath"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

func TestConnectRefusesTLSSettingsThatItWouldIgnore(t *testing.T) {
	type options = raftactor.Options
	one, _ := twoCertificates(t)
	foreign, _ := twoCertificates(t)
	dir := filepath.Dir(one)
	authority, err := certs.OpenAuthority(dir)
	check(t, err)
	for name, cluster := range map[string]string{"ann": "c", "bob": "c", "far": "other"} {
		check(t, authority.WriteFiles(dir, name, "raft://"+cluster))
	}
	tls := func(name string) options { return options{TLS: filepath.Join(dir, name)} }
	insecure, ann := options{Insecure: true}, tls("ann")
	for name, c := range map[string]struct {
		first, second options
		word          string
	}{
		"Insecure":          {insecure, ann, "another actor system"},
		"another authority": {ann, options{TLS: foreign}, "another actor system"},
		"another cluster":   {ann, tls("far"), "another actor system"},
		"another client":    {ann, tls("bob"), "another actor system"},
		"other patterns":    {ann, options{TLS: ann.TLS, TLSMembers: "db*"}, "same settings"},
		"no files":          {ann, tls("missing"), "missing"},
		"both":              {ann, options{TLS: ann.TLS, Insecure: true}, "choose one"},
	} {
		t.Run(name, func(t *testing.T) {
			s, address := newSystem(), proxytest.FreeAddress(t)
			for _, o := range []options{c.first, c.first, {}} {
				v, err := raftactor.Connect(s, "g", address, o, addTo)
				check(t, err)
				defer v.Close(patient(t))
			}
			_, err := raftactor.Connect(s, "h", address, c.second, addTo)
			wantWords(t, err, c.word)
		})
	}
}

func TestConnectRefusesTLSBesideInsecureMembers(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		one, _ := twoCertificates(t)
		s, o := w.System(), ownPort(t)
		openSum(t, s, "g", o)
		_, err := raftactor.Connect(s, "g", o.Address, raftactor.Options{TLS: one}, addTo)
		wantWords(t, err, "Insecure", one)

		s = w.System()
		r, err := raftremote.Start(s, raftremote.Config{Listen: w.Address(), Insecure: true})
		check(t, err)
		defer r.Stop(patient(t))
		_, err = raftactor.Connect(s, "g", o.Address, raftactor.Options{TLS: one}, addTo)
		wantWords(t, err, "Insecure", one)
	})
}
