package raftctl

import (
	"context"
	"encoding/json"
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
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/platform/persystem"
)

// translated returns a factory of systems for which some addresses lead to others.
func translated(factory SystemFactory, from, to []string) SystemFactory {
	translate := func(address string) string {
		if k := slices.Index(from, address); k >= 0 {
			return to[k]
		}
		return address
	}
	return func() *actor.ActorSystem {
		system := factory()
		edges := persystem.EdgesOf(system)
		listen, dial := edges.Listen, edges.Dial
		edges.Listen = func(address string) (net.Listener, error) { return listen(translate(address)) }
		edges.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return dial(ctx, translate(address))
		}
		return system
	}
}

// A twinCluster has the same names and advertised addresses as another one.
type twinCluster struct {
	members []*list
	// ports lead to the members from anywhere.
	ports []string
}

// openTwins starts two clusters, whose leader is member 3. For raftctl, the advertised addresses
// lead to staging, which also has a group of its own.
func openTwins(t *testing.T) (production, staging twinCluster, advertised []string) {
	three := func() []string { return []string{freeAddress(t), freeAddress(t), freeAddress(t)} }
	advertised, plain := three(), newSystem
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", advertised[0], advertised[1], advertised[2])
	open := func(name string, groups ...string) (c twinCluster) {
		c.ports = three()
		newSystem = translated(plain, advertised, c.ports)
		for _, address := range advertised {
			system := newSystem()
			for _, group := range groups {
				o := raftactor.Options{Address: address, Founders: founders, Insecure: true}
				o.InMemory = true
				v, err := raftactor.Open(system, group, o, add)
				must(t, err)
				t.Cleanup(func() { _ = v.Close(context.Background()) })
				if group == "list" {
					c.members = append(c.members, v)
				}
			}
		}
		propose(t, c.members[0], "data of "+name)
		time.Sleep(10 * time.Second)
		must(t, c.members[0].TransferLeadership(withDeadline(t), 3))
		return c
	}
	return open("production", "list"), open("staging", "list", "trial"), advertised
}

func (c twinCluster) expect(t *testing.T, members int, leader uint64) {
	t.Helper()
	s, err := c.members[0].LeaderStatus(withDeadline(t))
	must(t, err)
	if len(s.Members) != members || s.Id != leader {
		t.Errorf("got %d members and the leader %d, want %d and %d", len(s.Members), s.Id, members,
			leader)
	}
}

func TestCommandsActOnTheClusterAtTheForwardedPorts(t *testing.T) {
	simulate(t, func(t *testing.T) {
		production, staging, advertised := openTwins(t)
		run := func(want string, args ...string) string {
			t.Helper()
			at := strings.Join(production.ports, ",")
			return timed(t, exitOK, want, append(args, "--insecure", "--at", at)...)
		}
		run("all 3 answer", "status", "--all", "--wait", "--joined")
		run("all 3 answer", "status", "--group", "list", "--joined")
		backups := filepath.Join(t.TempDir(), "monday")
		run("1 group", "backup", "--all", backups)
		expectBackupOfProduction(t, backups)
		run("is removed from 1 group", "process", "remove", advertised[1])
		production.expect(t, 2, 3)
		run("", "transfer", "1", "--group", "list")
		production.expect(t, 2, 1)
		out := run("is deleted", "groups", "delete", "--group", "list", "--yes")
		if strings.Contains(out, "not confirmed") {
			t.Errorf("got %q, want all members to confirm", out)
		}
		staging.expect(t, 3, 3)
	})
}

func TestOneForwardedPortLeadsToNoOtherCluster(t *testing.T) {
	simulate(t, func(t *testing.T) {
		production, staging, advertised := openTwins(t)
		at := []string{"--insecure", "--at", production.ports[0]}
		backups := filepath.Join(t.TempDir(), "monday")
		timed(t, exitOK, "another cluster", append([]string{"backup", "--all", backups}, at...)...)
		expectBackupOfProduction(t, backups)
		timed(t, exitFailed, "", append([]string{"process", "remove", advertised[1]}, at...)...)
		timed(t, exitOK, "", append([]string{"members", "remove", "2", "--group", "list"}, at...)...)
		ctl(append([]string{"groups", "delete", "--group", "list", "--yes", "--force"}, at...)...)
		staging.expect(t, 3, 3)
		timed(t, exitOK, "All 2 groups work, and may lose 1", "status", "--all", "--insecure",
			"--at", staging.ports[0])
	})
}

func TestCommandsRefuseTheAddressesOfTwoClusters(t *testing.T) {
	simulate(t, func(t *testing.T) {
		production, staging, advertised := openTwins(t)
		at := []string{"--insecure", "--at", staging.ports[0] + "," + production.ports[1]}
		want := staging.ports[0] + " and " + production.ports[1] + " have different groups"
		dir := t.TempDir()
		for _, command := range [][]string{
			{"backup", "--all", dir, "--keep", "1"},
			{"process", "remove", advertised[1]},
			{"members", "add", "4", "db4:7001", "--group", "list"},
			{"members", "promote", "2", "--group", "list"},
			{"members", "remove", "2", "--group", "list", "--force"},
			{"transfer", "1", "--group", "list"},
			{"snapshot", "--group", "list"},
			{"groups", "delete", "--group", "list", "--yes"},
			{"groups", "delete", "--group", "list", "--yes", "--force"},
		} {
			timed(t, exitFailed, want, append(command, at...)...)
		}
		production.expect(t, 3, 3)
		staging.expect(t, 3, 3)
		if names := namesIn(t, dir); len(names) > 0 {
			t.Errorf("got %v, want no backup", names)
		}
		backup := []string{"backup", "--group", "list", filepath.Join(dir, "b")}
		code, _, errs := ctl(append(backup, at...)...)
		if code != exitOK || !strings.Contains(errs, "warning: "+want) {
			t.Errorf("got %d and %q, want a backup with a warning", code, errs)
		}
		timed(t, exitFailed, "GROUP_CONFLICT", append([]string{"status", "--all"}, at...)...)
		timed(t, exitOK, "", append([]string{"members", "list", "--group", "list"}, at...)...)
		timed(t, exitOK, "", append([]string{"snapshot", "--group", "trial"}, at...)...)
	})
}

func TestAStrangerAtAnAdvertisedAddressIsOnlyANote(t *testing.T) {
	simulate(t, func(t *testing.T) {
		production, _, advertised := openTwins(t)
		must(t, production.members[0].Close(t.Context()))
		time.Sleep(10 * time.Second)
		for _, at := range []string{strings.Join(production.ports[1:], ","), production.ports[2]} {
			for _, which := range []string{"--group=list", "--all"} {
				out := timed(t, exitOK, "The group works", "status", which, "--insecure", "--at", at)
				if strings.Contains(out, "GROUP_CONFLICT") ||
					!strings.Contains(out, advertised[0]+" leads to another group") {
					t.Errorf("%s at %s: got %s, want only a note of the stranger", which, at, out)
				}
			}
		}
	})
}

func expectBackupOfProduction(t *testing.T, dir string) {
	t.Helper()
	backup, err := os.ReadFile(filepath.Join(dir, "list.backup"))
	must(t, err)
	if names := namesIn(t, dir); len(names) != 2 ||
		!strings.Contains(string(backup), "data of production") {
		t.Errorf("got %v with %q, want only the group of production", names, backup)
	}
}

func TestTheOldHostOfAMovedMemberIsNotTakenForIt(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) {
			o.Dir, o.Insecure = t.TempDir(), true
		})
		old := hosts[2]
		old.stop()
		moved := &tenantHost{t: t, options: old.options}
		o := &moved.options
		o.Dir, o.Address = t.TempDir(), freeAddress(t)
		o.Founders = strings.Replace(o.Founders, old.options.Address, o.Address, 1)
		must(t, os.CopyFS(o.Dir, os.DirFS(old.options.Dir)))
		moved.start(tenantNames()...)
		defer moved.stop()
		timed(t, exitOK, "", "status", "--all", "--joined", "--without", "ADDRESS_CHANGED",
			"--insecure", "--at", o.Address, "--timeout", "1m")
		moved.expectTotals(1, 8)
		old.start(tenantNames()...)
		time.Sleep(10 * time.Second)
		out := timed(t, exitOK, "member 3: note: another process at "+old.options.Address, "status",
			"--group", "g0000", "--insecure", "--at", hosts[0].options.Address+","+old.options.Address)
		for line := range strings.Lines(out) {
			if strings.HasPrefix(line, "3 ") && len(strings.Fields(line)) != 8 {
				t.Errorf("got %q, want the new host without problems", line)
			}
		}
	})
}

func TestARemovalIgnoresNamesakesWithoutAMemberAtTheAddress(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		var at []string
		for _, h := range hosts[:2] {
			h.openAlone("outbox")
			at = append(at, h.options.Address)
		}
		hosts[2].stop()
		timed(t, exitOK, "is removed from 3 groups", "process", "remove", hosts[2].options.Address,
			"--insecure", "--at", strings.Join(at, ","))
	})
}

func TestABackupFailsIfItLeavesOutAProcessThatMayBelongToTheCluster(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		late := hosts[2]
		late.stop()
		late.start()
		late.openAlone("tenant")
		backUp := func(code int, want, at string) {
			t.Helper()
			dir := filepath.Join(t.TempDir(), "monday")
			timed(t, code, want, "backup", "--all", dir, "--insecure", "--at", at)
		}
		backUp(exitFailed, "add it to --at", hosts[0].options.Address)
		backUp(exitOK, "4 groups", hosts[0].options.Address+","+late.options.Address)
	})
}

func TestTheStatusOfAllGroupsNamesEachProcessThatItLeavesOut(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		first, late := hosts[0].options.Address, hosts[2]
		expectNotes := func(at string, want int, advice string) {
			t.Helper()
			time.Sleep(10 * time.Second)
			args := []string{"status", "--all", "--insecure", "--at", at}
			text := timed(t, exitOK, "", args...)
			lines := strings.Split(timed(t, exitOK, "", append(args, "--json")...), "\n")
			var all struct {
				Groups  int
				Verdict verdict.Verdict
			}
			must(t, json.Unmarshal([]byte(lines[0]), &all))
			if got := all.Verdict.Notes; len(got) != want || len(lines) != all.Groups+2 {
				t.Fatalf("got %q in\n%s\nwant %d notes, and a line for each group", lines[0], text,
					want)
			}
			for _, n := range all.Verdict.Notes {
				if !strings.Contains(n.Detail, late.options.Address) ||
					!strings.Contains(n.Detail, advice) || !strings.Contains(text, n.Detail) {
					t.Errorf("got %q and\n%s\nwant the process and %q in both", n.Detail, text,
						advice)
				}
			}
		}
		expectNotes(first, 0, "")
		late.stop()
		late.start()
		late.openAlone("tenant")
		expectNotes(first, 1, "add it to --at")
		expectNotes(first+","+late.options.Address, 0, "")
	})
}

func TestTheStatusOfAllGroupsHasANoteForAProcessThatIsDown(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		hosts[2].stop()
		time.Sleep(10 * time.Second)
		timed(t, exitOK, "leaves out the groups that run only at "+hosts[2].options.Address,
			"status", "--all", "--json", "--insecure", "--at", hosts[0].options.Address)
	})
}

// openAlone opens a group whose only member is in this process.
func (h *tenantHost) openAlone(name string) {
	o := raftactor.Options{Founders: "1=" + h.options.Address, Insecure: true, InMemory: true}
	v, err := raftactor.Open(h.system, name, o, func(*int, int) (int, error) { return 0, nil })
	must(h.t, err)
	h.values[name] = v
	_, err = v.Propose(withDeadline(h.t), 1)
	must(h.t, err)
}
