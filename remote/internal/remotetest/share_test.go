package remotetest

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

func wantWords(t *testing.T, err error, words ...string) {
	t.Helper()
	for _, word := range words {
		if err == nil || !strings.Contains(err.Error(), word) {
			t.Errorf("got %v, want an error with %q", err, word)
		}
	}
}

func TestAClientKeepsItsConnectionWhileMembersComeAndGo(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		far, s, first := ownPort(t), w.System(), ownPort(t)
		openSum(t, w.System(), "g", far)
		client, p := connectSum(t, s, far.Address, raftactor.Options{Insecure: true}), newProbe(s)
		p.watch(t, client.PID())
		for _, o := range []raftactor.Options{first, ownPort(t), first} {
			member := openSum(t, s, "h", o)
			if got := member.PID().Address; got != o.Address {
				t.Errorf("got a PID at %s, want %s", got, o.Address)
			}
			check(t, member.Close(patient(t)))
			increment(t, client)
			p.watch(t, client.PID()) // fails after a Terminated
		}
	})
}

func TestConnectReachesAMemberInItsOwnSystem(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		s, o := w.System(), ownPort(t)
		member := openSum(t, s, "g", o)
		client := connectSum(t, s, o.Address, raftactor.Options{})
		check(t, member.Close(patient(t)))
		openSum(t, s, "g", o)
		newProbe(s).watch(t, client.PID())
	})
}

func TestValuesUseTheRemoteOfTheApplication(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		s, o := w.System(), ownPort(t)
		r, err := raftremote.Start(s, raftremote.Config{Listen: o.Address, Insecure: true})
		check(t, err)
		defer r.Stop(patient(t))
		check(t, openSum(t, s, "g", o).Close(patient(t)))
		if r.Address() == "" {
			t.Error("Close has stopped the application's Remote")
		}
		_, err = raftactor.Open(w.System(), "g", alone(raftactor.Options{Remote: r}), addTo)
		wantWords(t, err, "belongs to actor system", s.ID)
		_, err = raftactor.Connect(w.System(), "g", o.Address, raftactor.Options{Remote: r}, addTo)
		wantWords(t, err, "belongs to actor system", s.ID)
	})
}

func TestAPIDSurvivesItsRemote(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		o, p := ownPort(t), newProbe(w.System())
		openSum(t, w.System(), "g", o)
		kept := actor.NewPID(o.Address, "raft/g/1")
		for range 2 {
			r := startLink(t, p.system)
			p.request(kept, &raft.GetStatus{})
			expect[*raft.Status](t, p)
			check(t, r.Stop(patient(t)))
			p.request(kept, &raft.GetStatus{})
			expect[*actor.DeadLetterResponse](t, p)
		}
	})
}

func TestFurtherOptionsThatGuardNothingAreOnlyLogged(t *testing.T) {
	t.Parallel()
	type options = raftactor.Options
	one, two := twoCertificates(t)
	insecure, large := options{Insecure: true}, raft.Limits{CommandBytesMax: 5 << 20}
	for name, c := range map[string]struct {
		first, second   options
		opens, connects bool
		words           []string
	}{
		"Insecure":    {options{TLS: one}, insecure, true, true, []string{"Insecure", one}},
		"certificate": {options{TLS: one}, options{TLS: two}, true, true, []string{one, two}},
		"size":        {insecure, options{Limits: large}, false, true, nil},
		"omitted patterns": {
			options{TLS: one, TLSClients: "app"}, options{TLS: one}, true, true, []string{"app"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, address := newSystem(), proxytest.FreeAddress(t)
			c.first.Address = address
			first := openSum(t, s, "g", c.first)
			logging := func(use func(options)) {
				var log proctest.Log
				o := c.second
				o.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Warn})
				use(o)
				poller.Until(t, "the options are logged", func() bool {
					return !slices.ContainsFunc(c.words, func(word string) bool {
						return !strings.Contains(log.String(), word)
					})
				})
			}
			if c.connects {
				for range 2 { // the second one finds the connections of the first
					logging(func(o options) { increment(t, connectSum(t, s, address, o)) })
				}
			}
			if c.opens {
				c.second.Address = address
				logging(func(o options) { check(t, openSum(t, s, "h", o).Close(patient(t))) })
			}
			if c.opens && c.connects { // only the clients are left
				check(t, first.Close(patient(t)))
				logging(func(o options) { openSum(t, s, "h", o) })
			}
		})
	}
}

func TestAMemberGetsNoConnectionsThatAdmitMoreThanItsTLS(t *testing.T) {
	t.Parallel()
	one, _ := twoCertificates(t)
	foreign, _ := twoCertificates(t)
	authority, err := certs.OpenAuthority(filepath.Dir(one))
	check(t, err)
	check(t, authority.WriteFiles(filepath.Dir(one), "far", "raft://other/far", "127.0.0.1"))
	type options = raftactor.Options
	insecure, secure := options{Insecure: true}, options{TLS: one}
	for name, c := range map[string]struct{ first, second options }{
		"Insecure":          {insecure, secure},
		"single files":      {insecure, options{TLSCert: one + ".crt", TLSKey: one + ".key"}},
		"another authority": {secure, options{TLS: foreign}},
		"another cluster":   {secure, options{TLS: filepath.Join(filepath.Dir(one), "far")}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, address := newSystem(), proxytest.FreeAddress(t)
			c.first.Address, c.second.Address = address, address
			first := openSum(t, s, "g", c.first)
			_, err := raftactor.Open(s, "h", alone(c.second), addTo)
			wantWords(t, err, "another actor system", cmp.Or(c.second.TLS, c.second.TLSCert))
			_, err = raftactor.OpenMachine(s, "h", alone(c.second),
				func() raft.Machine { return nil })
			wantWords(t, err, "another actor system")

			connectSum(t, s, address, options{}) // it keeps the settings of the first member
			check(t, first.Close(patient(t)))
			_, err = raftactor.Open(s, "h", alone(c.second), addTo)
			wantWords(t, err, "another actor system")
		})
	}
}

func TestConflictingOptionsNameBothValues(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	type options = raftactor.Options
	one, _ := twoCertificates(t)
	address, other := proxytest.FreeAddress(t), proxytest.FreeAddress(t)
	insecure, large := options{Insecure: true}, raft.Limits{CommandBytesMax: 5 << 20}
	for name, c := range map[string]struct {
		first, second options
		words         []string
	}{
		"patterns": {
			options{TLS: one}, options{TLS: one, TLSClients: "app"}, []string{"[]", "app"},
		},
		"Listen": {insecure, options{Insecure: true, Listen: other}, []string{address, other}},
		"Address": {
			insecure, options{Insecure: true, Address: other}, []string{address, other},
		},
		"size": {
			insecure, options{Insecure: true, Limits: large}, []string{"5242880", "3145728"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSystem()
			c.first.Address = address
			first := openSum(t, s, "g", c.first)
			c.second.Address = cmp.Or(c.second.Address, address)
			_, err := raftactor.Open(s, "h", alone(c.second), addTo)
			wantWords(t, err, c.words...)
			increment(t, first)
			check(t, first.Close(patient(t)))
			openSum(t, s, "h", c.second)
		})
	}
}

func TestAMemberNeverGetsTheSettingsOfAClient(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		one, _ := twoCertificates(t)
		s, far := w.System(), ownPort(t)
		openSum(t, w.System(), "g", far)
		missing := raftactor.Options{TLS: one + "x", Insecure: true}
		_, err := raftactor.Connect(s, "g", far.Address, missing, addTo)
		wantWords(t, err, one+"x")
		connectSum(t, s, far.Address, raftactor.Options{Insecure: true})
		secure := raftactor.Options{Address: w.Address(), TLS: one}
		_, err = raftactor.Open(s, "h", alone(secure), addTo)
		wantWords(t, err, "Insecure", one)
	})
}

func TestCompatibleOptionsShareTheConnections(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		one, _ := twoCertificates(t)
		s, address := w.System(), w.Address()
		openSum(t, s, "g", raftactor.Options{
			Address: address, Listen: address, TLS: one, Limits: raft.Limits{CommandBytesMax: 1000},
		})
		openSum(t, s, "h", raftactor.Options{
			Address: address, TLS: filepath.Dir(one) + "/./one.crt", Logger: hclog.NewNullLogger(),
		})
	})
}
