package raftctl

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/remote/certs"
)

func withOtherPort(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return net.JoinHostPort(host, "7999")
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestFoundersWithDifferentListsNameBothAddresses(t *testing.T) {
	simulate(t, func(t *testing.T) {
		warnings := countRecords(t, "the founders disagree")
		p := simtest.Of(t).Processes(2)
		right, o := p[1].Options, &p[1].Options
		o.Address = withOtherPort(p[1].Address)
		o.Founders = strings.Replace(o.Founders, p[1].Address, o.Address, 1)
		first, second := openListIn(t, p[0]), openListIn(t, p[1])
		time.Sleep(time.Minute)
		timed(t, exitFailed, fmt.Sprintf("runs at %q, but this member's Founders has %q",
			o.Address, p[1].Address), at(p[:1], "status")...)
		if got := warnings.Load(); got != 1 {
			t.Errorf("got %d warnings, want 1", got)
		}

		must(t, second.Close(t.Context()))
		p[1].Options = right
		propose(t, reopenList(t, p[1]), "a")
		if s, err := first.Status(t.Context()); err != nil || len(s.Notes) > 0 {
			t.Errorf("got the notes %q, %v, want none after the correction", s.GetNotes(), err)
		}
	})
}

func TestAMemberThatNoPeerReachesNamesThePortInListen(t *testing.T) {
	const cause = "its Listen has the port 7999"
	simulateAs(t, "a founder", func(t *testing.T) {
		records := countRecords(t, cause)
		p := simtest.Of(t).Processes(2)
		p[1].Options.Listen = withOtherPort(p[1].Address)
		openListIn(t, p[0])
		v := openListIn(t, p[1])
		time.Sleep(10 * time.Second)
		expectError(t, v.Health(t.Context()), cause)
		if records.Load() == 0 {
			t.Error("no log record names the port")
		}
	})
	simulateAs(t, "a member that joins", func(t *testing.T) {
		first, p := simtest.Of(t).Processes(1)[0], simtest.Of(t).Process()
		propose(t, openListIn(t, first), "a")
		p.Options.Join, p.Options.Listen = first.Address, withOtherPort(p.Address)
		v := openListIn(t, p)
		time.Sleep(10 * time.Second)
		expectError(t, v.Health(t.Context()), cause)
	})
}

func TestAnAddressThatIsNotInFoundersIsNamed(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(2)
		o := p[0].Options
		o.ID, o.Address, o.Join = 0, withOtherPort(p[0].Address), p[1].Address
		_, err := raftactor.Open(p[0].System, "list", o, add)
		expectError(t, err, o.Address+" is not in Founders")
	})
}

func TestAFounderThatIsAddedLaterHasNoFormerStorage(t *testing.T) {
	simulate(t, func(t *testing.T) {
		records := countRecords(t, "former storage")
		members, options := openGroup(t)
		propose(t, members[1], "a")
		o := options(4)
		o.Founders += ",4=" + freeAddress(t)
		expectList(t, openList(t, o), "a")
		time.Sleep(10 * time.Second)
		if got := records.Load(); got != 0 {
			t.Errorf("got %d records of a former storage, want none", got)
		}
	})
}

func TestAnUnusableCertificateNamesItsFile(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p, _ := securedLists(t)
		own, foreign := p[0].Options.TLS, simtest.Of(t).Secure().Client()
		huge := t.TempDir() + "/huge"
		must(t, os.WriteFile(huge, nil, 0o600))
		must(t, os.Truncate(huge, 65<<20))
		status := []string{"status", "--at", p[0].Address, "--tls"}
		for _, flag := range []string{"--tls-ca", "--tls-cert", "--tls-key"} {
			timed(t, exitFailed, huge+" has more than 64 MiB", append(status, own, flag, huge)...)
		}
		timed(t, exitFailed, "client.crt", append(status, foreign)...)
		timed(t, exitFailed, "client.crt", append(status, foreign, "--tls-ca", own+".crt")...)
	})
	simulateAs(t, "expired", func(t *testing.T) {
		t.Chdir(t.TempDir())
		authority, err := certs.NewAuthority()
		must(t, err)
		authority.Validity = time.Minute
		must(t, authority.WriteFiles(".", "db1", "raft://raftactor/db1", "db1"))
		time.Sleep(time.Hour)
		timed(t, exitFailed, `clock (this system uses "db1.crt"`,
			"status", "--tls", "db1", "--at", freeAddress(t))
	})
}
