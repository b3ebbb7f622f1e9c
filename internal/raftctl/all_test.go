package raftctl

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

var groupCount = flag.Int("groups", 3, "number of groups in the tests of --all")

// A tenantHost is a process with a member of each group.
type tenantHost struct {
	t       *testing.T
	options raftactor.Options
	system  *actor.ActorSystem
	values  map[string]*raftactor.Value[int, int, int]
}

func tenantNames() (names []string) {
	for k := range *groupCount {
		names = append(names, fmt.Sprintf("g%04d", k))
	}
	return names
}

// startTenantHosts starts three processes. The total of each group is 7.
func startTenantHosts(
	t *testing.T,
	configure func(k int, o *raftactor.Options),
) (hosts []*tenantHost) {
	a := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
	for k, address := range a {
		h := &tenantHost{t: t, options: raftactor.Options{
			Address: address, Founders: fmt.Sprintf("1=%s,2=%s,3=%s", a[0], a[1], a[2]),
		}}
		configure(k, &h.options)
		h.start(tenantNames()...)
		t.Cleanup(h.stop)
		hosts = append(hosts, h)
	}
	hosts[0].expectTotals(7, 7)
	for _, h := range hosts {
		h.expectTotals(0, 7)
	}
	return hosts
}

func (h *tenantHost) start(names ...string) {
	h.system = newSystem()
	h.options.InMemory = h.options.Dir == "" && h.options.Store == nil
	h.values = map[string]*raftactor.Value[int, int, int]{}
	for _, name := range names {
		v, err := raftactor.Open(h.system, name, h.options,
			func(sum *int, n int) (int, error) { *sum += n; return *sum, nil })
		must(h.t, err)
		h.values[name] = v
	}
}

func (h *tenantHost) stop() {
	for _, v := range h.values {
		must(h.t, v.Close(context.Background()))
	}
	h.values = nil
}

func (h *tenantHost) expectTotals(add, want int) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), 3*time.Minute)
	defer cancel()
	names := tenantNames()
	errs := make([]error, len(names))
	parallel.Each(len(names), 64, func(k int) {
		if v := h.values[names[k]]; v != nil {
			if got, err := v.Propose(ctx, add); got != want {
				errs[k] = fmt.Errorf("%s: got %d, %v, want %d", names[k], got, err, want)
			}
		}
	})
	must(h.t, errors.Join(errs...))
}

// timed is expectOutput, and logs the time of the command.
func timed(t *testing.T, code int, want string, args ...string) string {
	t.Helper()
	start := time.Now()
	got, stdout, stderr := ctl(args...)
	t.Logf("%v: %v", args[:2], time.Since(start).Round(time.Millisecond))
	if got != code || !strings.Contains(stdout+stderr, want) {
		t.Fatalf("%v: got code %d and\n%.2000s%.2000s\nwant code %d and %q", args, got, stdout,
			stderr, code, want)
	}
	return stdout
}

func TestAllGroupsAreBackedUpRestoredAndRecovered(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t,
			func(_ int, o *raftactor.Options) { o.Dir, o.Insecure = t.TempDir(), true })
		all := []string{"--all", "--insecure", "--timeout", "1m", "--at", hosts[0].options.Address}
		groups := print.Count(*groupCount, "group")
		timed(t, exitOK, "groups work, and may lose 1 member.",
			append([]string{"status", "--wait"}, all...)...)
		backups := filepath.Join(t.TempDir(), "backups")
		restored := filepath.Join(t.TempDir(), "restored")
		timed(t, exitOK, "has backups of "+groups, append([]string{"backup", backups}, all...)...)
		timed(t, exitFailed, "exists", append([]string{"backup", backups}, all...)...)
		timed(t, exitFailed, "create that directory",
			append([]string{"backup", filepath.Join(restored, "b")}, all...)...)
		timed(t, exitOK, "backups of "+groups+" are intact", "verify", backups)
		for _, h := range hosts {
			h.stop()
		}

		last := filepath.Join(backups, "z.backup")
		must(t, os.WriteFile(last, []byte("damaged"), 0o600))
		timed(t, exitFailed, "z.backup", "restore", "--all", backups, restored)
		must(t, os.Remove(last))
		must(t, os.Link(filepath.Join(backups, "g0000.backup"), last))
		timed(t, exitFailed, "same group", "restore", "--all", backups, restored)
		must(t, os.Remove(last))
		timed(t, exitOK, "Restored: "+groups, "restore", "--all", backups, restored)
		timed(t, exitFailed, "has data of member 1", "restore", "--all", backups, restored)

		dir, salvaged := hosts[0].options.Dir, t.TempDir()
		timed(t, exitOK, "To recover: 0 of "+groups, "recover", "--all", dir, hosts[1].options.Dir,
			"--yes")
		timed(t, exitOK, "Nothing has been changed", "recover", "--all", dir)
		timed(t, exitOK, "Bootstrapped in "+salvaged+": "+groups, "recover", "--all", dir, "--into",
			salvaged, "--yes")
		timed(t, exitOK, fmt.Sprint("Old members deleted: ", *groupCount), "recover", "--all", dir,
			hosts[1].options.Dir, "--force", "--yes")
		if copies, _ := filepath.Glob(filepath.Join(dir, "old-*")); len(copies) != 1 {
			t.Errorf("got the copies %v, want one", copies)
		}
		for _, h := range hosts { // the groups heal, wherever their newest logs were
			if h == hosts[2] {
				h.options.Dir = t.TempDir()
			}
			h.start(tenantNames()...)
		}
		timed(t, exitOK, "groups work", append([]string{"status", "--wait"}, all...)...)
		hosts[0].expectTotals(0, 7)
		for _, h := range hosts {
			h.stop()
		}
		for _, hosts[0].options.Dir = range []string{restored, salvaged} {
			names := strings.Fields(timed(t, exitOK, "", "groups", "stored", hosts[0].options.Dir))
			if !slices.Equal(names, tenantNames()) {
				t.Fatalf("got %v, want all groups", names)
			}
			hosts[0].start(names...)
			hosts[0].expectTotals(0, 7)
			hosts[0].stop()
		}
	})
}

func TestAProcessIsDrainedAndRemovedWithAMembersCertificateOnly(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		certs := t.TempDir()
		timed(t, exitOK, "", "certs", certs, "db0", "db1", "db2")
		hosts := startTenantHosts(t, func(k int, o *raftactor.Options) {
			o.TLS = filepath.Join(certs, fmt.Sprint("db", k))
		})
		first, last := hosts[0].options.Address, hosts[2].options.Address
		as := func(name string, args ...string) []string {
			return append(args, "--timeout", "1m", "--tls", filepath.Join(certs, name), "--at",
				first)
		}
		timed(t, exitOK, "g0000\ng0001\n", as("client", "groups", "list")...)
		for _, command := range [][]string{
			{"process", "drain"},
			{"process", "resume"},
			{"process", "remove", last},
			{"groups", "delete", "--group", "g0000", "--yes"},
			{"groups", "delete", "--group", "g0000", "--yes", "--force"},
			{"backup", "--all", filepath.Join(t.TempDir(), "backups")},
		} {
			timed(t, exitOK, "", as("client", "status", "--all", "--wait")...)
			timed(t, exitFailed, "needs a member's certificate", as("client", command...)...)
		}
		for _, command := range [][]string{
			{"process", "remove", last},
			{"groups", "delete", "--group", "g0000", "--yes", "--force"},
			{"backup", "--all", filepath.Join(t.TempDir(), "backups")},
		} {
			_, _, stderr := ctl(as("client", command...)...)
			if strings.Count(stderr, "DENIED") != 1 {
				t.Errorf("%v: got\n%.2000s\nwant one denial", command, stderr)
			}
		}

		timed(t, exitOK, "leads no group", as("db1", "process", "drain")...)
		table := strings.Fields(timed(t, exitOK, "", as("client", "status", "--all", "--wait")...))
		want := fmt.Sprint(first, " ", *groupCount, " 0 drained")
		if !strings.Contains(strings.Join(table, " "), want) {
			t.Errorf("got %v, want %q", table, want)
		}
		timed(t, exitOK, "", as("db1", "process", "resume")...)
		timed(t, exitFailed, "want that of one process",
			as("db1", "process", "drain", "--at", last)...)

		hosts[2].stop()
		hosts[0].expectTotals(0, 7)
		timed(t, exitOK, "is removed from "+print.Count(*groupCount, "group"),
			as("db1", "process", "remove", last)...)
		timed(t, exitFailed, "no group has a member at", as("db1", "process", "remove", last)...)

		deletion := as("db1", "groups", "delete", "--group", "g0001")
		timed(t, exitOK, "Nothing has been changed", deletion...)
		timed(t, exitOK, "is deleted", append(deletion, "--yes")...)
		timed(t, exitOK, "g0000\ng0002\n", as("client", "groups", "list")...)
		if err := hosts[1].values["g0001"].Err(); !errors.Is(err, raftactor.ErrDeleted) {
			t.Errorf("got %v, want ErrDeleted", err)
		}
	})
}

func TestTheWorstGroupComesFirstAndKeepsNoOtherFromItsBackup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		for _, h := range hosts[1:] {
			must(t, h.values["g0002"].Close(t.Context()))
		}
		must(t, hosts[0].values["g0001"].Close(t.Context())) // only the other processes list it
		at := []string{"--insecure", "--at", hosts[0].options.Address}
		status := append([]string{"status", "--all"}, at...)
		awaitOutput(t, "1 of 3 groups does not work. It needs 2 of its 3 voters", status...)
		awaitOutput(t, "g0001 warning 127", status...)
		var order []string
		for line := range strings.Lines(timed(t, exitFailed, "", append(status, "--json")...)) {
			var parsed struct{ Group string }
			must(t, json.Unmarshal([]byte(line), &parsed))
			order = append(order, parsed.Group)
		}
		if want := []string{"", "g0002", "g0001", "g0000"}; !slices.Equal(order, want) {
			t.Errorf("got %q, want %q", order, want)
		}

		awaitOutput(t, "g0002 bad     -", status...)
		backups := filepath.Join(t.TempDir(), "backups")
		timed(t, exitFailed, "has backups of 2 groups, and lacks 1 group",
			append([]string{"backup", "--all", backups}, at...)...)
		timed(t, exitFailed, `group "g0002" is missing: it has no quorum`, "verify", backups)
		timed(t, exitOK, "Restored: 2 groups", "restore", "--all", backups, t.TempDir())

		timed(t, exitOK, "Member 3 at",
			append([]string{"groups", "delete", "--group", "g0002", "--yes", "--force"}, at...)...)
		timed(t, exitOK, "All 2 groups work", status...)
	})
}

func TestABackupThatLeavesOutAGroupFails(t *testing.T) {
	simulate(t, func(t *testing.T) {
		at, system := freeAddress(t), newSystem()
		open := func(name string) *raftactor.Value[int, int, int] {
			v, err := raftactor.Open(system, name,
				raftactor.Options{Founders: "1=" + at, Insecure: true, InMemory: true},
				func(_ *int, n int) (int, error) { return 1 / n, nil })
			must(t, err)
			t.Cleanup(func() { v.Close(context.Background()) })
			return v
		}
		backUp := func(code int, want, at string) (dir string) {
			t.Helper()
			parent := t.TempDir()
			timed(t, code, want, "backup", "--all", filepath.Join(parent, "b"), "--insecure",
				"--at", at)
			dirs, _ := filepath.Glob(filepath.Join(parent, "*"))
			return dirs[0]
		}
		_, err := open("good").Propose(withDeadline(t), 1)
		must(t, err)
		down := freeAddress(t)
		dir := backUp(exitFailed, "lacks the groups at "+down, at+","+down)
		timed(t, exitFailed, "the groups at "+down+" are missing", "verify", dir)
		timed(t, exitOK, "Restored: 1 group", "restore", "--all", "--partial", dir, t.TempDir())

		bad := open("bad")
		_, _ = bad.Propose(withDeadline(t), 0) // it panics
		<-bad.Done()
		dir = backUp(exitFailed, `group "bad": at `+at+", the member has failed: ", at)
		timed(t, exitFailed, `group "bad": its backup has failed`, "verify", dir)

		must(t, bad.Close(t.Context()))
		backUp(exitOK, "has backups of 1 group", at)
	})
}

func TestAllGroupsAreBackedUpWhileOneOfTheirProcessesIsDown(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		hosts[2].stop()
		hosts[0].expectTotals(0, 7)
		dir, down := filepath.Join(t.TempDir(), "backups"), hosts[2].options.Address
		timed(t, exitOK, "groups that run only there are missing", "backup", "--all", dir,
			"--insecure", "--at", down+","+hosts[0].options.Address)
		timed(t, exitOK, "groups that ran only at "+down+" are missing", "verify", dir)
	})
}

func TestASilentProcessIsAskedOnce(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer silent.Close()
	c := dial.Connection{
		NewSystem: newSystem,
		At:        []string{silent.Addr().String()},
		Insecure:  true,
		Timeout:   200 * time.Millisecond,
	}
	must(t, c.Connect(func(p *dial.Processes) error {
		_, first := p.List(c.At[0])
		if _, err := p.Statuses("a", c.At); first == nil || !errors.Is(err, first) {
			t.Errorf("got %v, want the error of the listing, %v", err, first)
		}
		return nil
	}))
}

func TestRecoveringAllGroupsRevivesNoDeletedOne(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t,
			func(_ int, o *raftactor.Options) { o.Dir, o.Insecure = t.TempDir(), true })
		hosts[2].stop()
		must(t, hosts[0].values["g0001"].Delete(withDeadline(t)))
		hosts[0].stop()
		args := []string{"recover", "--all", hosts[0].options.Dir, hosts[2].options.Dir}
		timed(t, exitOK, deletedGroup, args...)
		timed(t, exitOK, "g0001 "+deletedGroup, append(args, "--into", t.TempDir())...)
	})
}

func TestGroupAndAllExcludeEachOther(t *testing.T) {
	timed(t, exitUsage, "--group=G or --all", "recover", "dir")
	timed(t, exitUsage, "can't be used together", "status", "--all", "--group", "a",
		"--at", "db1:1", "--insecure")
	timed(t, exitUsage, "can't be used together", "recover", "dir", "--all", "--group", "a")
}
