package raftctl

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/raftctl/cmdline"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/persist"
	"example.com/raftactor/remote/certs"
)

type addition struct {
	N       int
	Padding []byte
}

type sum = raftactor.Value[int, addition, int]

// certifiedFounders returns three founders at new addresses, with the certificates PREFIX1 to
// PREFIX3, and the directories 1 to 3.
func certifiedFounders(t *testing.T, prefix string) []raftactor.Options {
	all, founders := make([]raftactor.Options, 3), make([]string, 3)
	for i := range all {
		address := freeAddress(t)
		if simtest.Of(t) == nil { // the simulation has no names
			address = strings.Replace(address, "127.0.0.1", "localhost", 1)
		}
		name := fmt.Sprint(prefix, i+1)
		expectOutput(t, exitOK, "", "certs", ".", name)
		all[i] = raftactor.Options{
			ID: uint64(i + 1), Dir: fmt.Sprint(i + 1), TLS: name, Address: address,
		}
		founders[i] = fmt.Sprint(i+1, "=", all[i].Address)
	}
	for i := range all {
		all[i].Founders = strings.Join(founders, ",")
	}
	return all
}

// openSums opens members, and adds 1 through each. Member 3 fails at a negative number.
func openSums(t *testing.T, all ...raftactor.Options) (members []*sum, closeAll func()) {
	t.Helper()
	closeAll = func() {
		for _, m := range members {
			_ = m.Close(withDeadline(t))
		}
	}
	for _, o := range all {
		m, err := raftactor.Open(newSystem(), "sum", o, func(total *int, a addition) (int, error) {
			if a.N < 0 && o.ID == 3 {
				panic("out of widgets")
			}
			*total += a.N
			return *total, nil
		})
		must(t, err)
		members = append(members, m)
	}
	for _, m := range members {
		_, err := m.Propose(withDeadline(t), addition{N: 1})
		must(t, err)
	}
	return members, closeAll
}

func awaitReady(t *testing.T, address, flags string) {
	t.Helper()
	expectOutput(t, exitOK, "The group works", append(strings.Fields(
		"status --group sum --wait --timeout 1m "+flags), "--at", " "+address+", ")...)
}

func TestMembersMoveToHostsWithOtherCertificates(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		t.Chdir(t.TempDir())
		_, closeAll := openSums(t, certifiedFounders(t, "old")...)
		closeAll()

		moved := certifiedFounders(t, "new")
		members, closeAll := openSums(t, moved...)
		for _, m := range members {
			for ctx := withDeadline(t); m.Health(ctx) != nil; time.Sleep(10 * time.Millisecond) {
				must(t, ctx.Err())
			}
		}
		for range 16 { // a new member needs several messages for the old group's entries
			_, err := members[0].Propose(withDeadline(t), addition{Padding: make([]byte, 512<<10)})
			must(t, err)
		}
		closeAll()
		store, err := persist.Inspect("1")
		must(t, err)
		if got := store.Members[0].Configuration.Members[0].System; got != "new1" {
			t.Errorf("the group has the system %q, want new1", got)
		}

		expectOutput(t, exitOK, "", "recover", "1", "--group", "sum", "--yes")
		last := certifiedFounders(t, "last")
		last[1].ID, last[1].Dir, last[1].Founders, last[1].Join = 4, "4", "", last[0].Address
		members, closeAll = openSums(t, last[:2]...)
		defer closeAll()
		awaitReady(t, last[1].Address, "--tls client")
		if got, err := members[1].Propose(withDeadline(t), addition{}); got != 8 {
			t.Errorf("got %d, %v, want 8", got, err)
		}
	})
}

func TestMembersGetNewNamesOneAfterTheOther(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		t.Chdir(t.TempDir())
		all, renamed := certifiedFounders(t, "old"), certifiedFounders(t, "new")
		members, closeAll := openSums(t, all...)
		defer closeAll()
		for i := range all {
			must(t, members[i].Close(withDeadline(t)))
			all[i].TLS = renamed[i].TLS
			_, closeOne := openSums(t, all[i])
			defer closeOne()
			awaitReady(t, all[i].Address, "--tls client")
		}
	})
}

// A group changes to one certificate of another issuer, and keeps its data. The test needs the
// name localhost, so it runs on the real network.
func TestOneCertificateForAllMembers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for pattern, names := range map[string][]string{
		"local*": {"", "localhost"}, "spiffe://x/db/*": {"spiffe://x/db/sum"},
	} {
		t.Chdir(t.TempDir())
		all := certifiedFounders(t, "old")
		_, closeAll := openSums(t, all...)
		closeAll()
		issuer, err := certs.NewAuthority()
		must(t, err)
		must(t, issuer.WriteFiles("x", "db", names[0], names[1:]...))
		must(t, issuer.WriteFiles("x", "app", "", "app"))
		must(t, issuer.WriteFiles("x", "web", "", "web"))
		for _, name := range []string{"db.crt", "db.key", "ca.crt"} {
			must(t, os.Rename("x/"+name, name+".pem"))
		}
		for i := range all {
			o := &all[i]
			o.TLS, o.TLSCert, o.TLSKey, o.TLSCA = "", "db.crt.pem", "db.key.pem", "ca.crt.pem"
			o.TLSMembers, o.TLSClients, o.TLSShared = pattern, "other, app,", true
		}
		_, closeAll = openSums(t, all...)
		flags := "--tls-ca ca.crt.pem --tls-clients app,web --tls-members " + pattern
		awaitReady(t, all[0].Address, flags+" --tls x/app")
		snapshot := "snapshot --group sum --at " + all[0].Address + " " + flags
		expect := func(code int, want, more string) {
			expectOutput(t, code, want, strings.Fields(snapshot+" "+more)...)
		}
		expect(exitOK, "has a snapshot", "--tls-cert db.crt.pem --tls-key db.key.pem")
		expect(exitFailed, "needs a member's certificate", "--tls x/app")
		expect(exitFailed, "does not accept this system's certificate", "--tls x/web")
		closeAll()
	}
}

func TestTheReasonOfAFailureIsShownEverywhere(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		t.Chdir(t.TempDir())
		all := certifiedFounders(t, "db")
		members, closeAll := openSums(t, all...)
		defer closeAll()
		_, err := members[0].Propose(withDeadline(t), addition{N: -1})
		must(t, err)
		<-members[2].Done()
		for _, i := range []int{0, 2} {
			awaitOutput(t, "out of widgets", "status", "--group", "sum", "--tls", "client", "--at",
				all[i].Address)
		}
		for _, page := range []struct {
			of   *sum
			path string
		}{{members[0], "/status"}, {members[2], "/status"}, {members[2], "/livez"}} {
			anyone := func(*http.Request, string, admin.Action) bool { return true }
			handler := admin.Handler(admin.Options{Authorize: anyone}, page.of)
			reply := httptest.NewRecorder()
			for ctx := withDeadline(t); !strings.Contains(reply.Body.String(), "out of widgets"); {
				if time.Sleep(10 * time.Millisecond); ctx.Err() != nil {
					t.Fatalf("%s: got %s, want the reason", page.path, reply.Body)
				}
				reply = httptest.NewRecorder()
				handler.ServeHTTP(reply, httptest.NewRequest("GET", page.path, nil))
			}
		}
	})
}

func TestMembersAndRaftctlReadTheSameVariables(t *testing.T) {
	for name := range strings.FieldsSeq("CERT KEY CA MEMBERS CLIENTS CLUSTER") {
		t.Setenv("RAFTACTOR_TLS_"+name, name)
	}
	t.Setenv("RAFTACTOR_TLS_SHARED", "true")
	o, err := raftactor.OptionsFromEnv()
	must(t, err)
	var all commands
	_, err = newParser(&all).Parse(strings.Fields("status --at db1:1 --group g"))
	must(t, err)
	c := all.Status.TLSSettings()
	for _, got := range [][]string{
		{o.TLSCert, o.TLSKey, o.TLSCA, o.TLSMembers, o.TLSClients, o.TLSCluster},
		{c.Cert, c.Key, c.CA, c.Members, c.Clients, c.Cluster},
	} {
		if strings.Join(got, " ") != "CERT KEY CA MEMBERS CLIENTS CLUSTER" || !o.TLSShared {
			t.Errorf("got %q and %v, want each variable's name and true", got, o.TLSShared)
		}
	}
}

func TestAnEmptyVariableCountsAsUnset(t *testing.T) {
	for name := range strings.FieldsSeq("INSECURE TLS TLS_CERT TLS_KEY TLS_CA TLS_MEMBERS " +
		"TLS_CLIENTS TLS_CLUSTER") {
		t.Setenv("RAFTACTOR_"+name, "")
	}
	// The timeout is checked after the flags, and ends the command before it connects.
	args := strings.Fields("status --at db1:1 --group g --timeout 0s")
	timed(t, exitUsage, "use either --tls", args...)
	timed(t, exitFailed, "--timeout is 0s", append(args, "--insecure")...)
	timed(t, exitFailed, "--timeout is 0s", append(args, "--tls", "certs/client")...)
	t.Setenv("RAFTACTOR_INSECURE", "1")
	timed(t, exitFailed, "--timeout is 0s", args...)
	t.Setenv("RAFTACTOR_INSECURE", "maybe")
	timed(t, exitUsage, "RAFTACTOR_INSECURE", args...)
}

func TestRaftctlIgnoresWhatMembersIgnoreInAVariable(t *testing.T) {
	for _, form := range []string{`"%s"`, "'%s'", " %s ", "%s\r", "\"%s\"\r\n", "\ufeff%s"} {
		t.Run(form, func(t *testing.T) {
			set := func(name, value string) { t.Setenv(name, fmt.Sprintf(form, value)) }
			set("RAFTCTL_AT", "db1:1,db2:1")
			set("RAFTACTOR_INSECURE", "")
			for name := range strings.FieldsSeq("TLS TLS_CERT TLS_KEY TLS_CA TLS_CLUSTER") {
				set("RAFTACTOR_"+name, name)
			}
			set("RAFTACTOR_TLS_MEMBERS", "db* # and no others")
			set("RAFTACTOR_TLS_CLIENTS", "web* # and no others")
			o, err := raftactor.OptionsFromEnv()
			must(t, err)
			var all commands
			parser := newParser(&all)
			cmdline.ReadVariablesAsMembersDo(parser)
			_, err = parser.Parse([]string{"status", "--group", "g"})
			must(t, err)
			want := dial.Credentials{
				TLS: o.TLS, TLSCert: o.TLSCert, TLSKey: o.TLSKey, TLSCA: o.TLSCA,
				TLSMembers: o.TLSMembers, TLSClients: o.TLSClients, TLSCluster: o.TLSCluster,
			}
			if got := all.Status.Credentials; got != want {
				t.Errorf("got %#v, want %#v", got, want)
			}
			if got := strings.Join(all.Status.At, " "); got != "db1:1 db2:1" {
				t.Errorf("got the addresses %q, want db1:1 and db2:1", got)
			}
			_, err = parser.Parse([]string{"status", "--group", "g", "--tls-ca='ca' "})
			if got := all.Status.TLSCA; err != nil || got != "'ca' " {
				t.Errorf("got %q and %v, want the flag's exact value", got, err)
			}
		})
	}
}

func TestRaftctlAcceptsTheBooleansOfMembers(t *testing.T) {
	args := strings.Fields("status --at db1:1 --group g --timeout 0s")
	t.Setenv("RAFTACTOR_TLS", "\r")
	for _, value := range []string{`"true"`, "true\r", " 1 ", "t", "T", "TRUE", "yes"} {
		t.Setenv("RAFTACTOR_INSECURE", value)
		timed(t, exitFailed, "--timeout is 0s", args...)
	}
	for _, value := range []string{`"false"`, "f", "no", `""`, "\r"} {
		t.Setenv("RAFTACTOR_INSECURE", value)
		timed(t, exitUsage, "use either --tls", args...)
		timed(t, exitFailed, "--timeout is 0s", append(args, "--insecure")...)
	}
}
