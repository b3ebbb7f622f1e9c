package proceduretest_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/raftactor/internal/suites/proceduretest"
)

const (
	// The two builds of the program shop.
	oldShop, newShop = "old-shop", "new-shop"
	// The machines with a special role. The canary is one of the members.
	canary, clientHost = "db1", "db4"
	// awaitGroups prints the status when all groups work.
	awaitGroups = "raftctl status --all --wait --timeout 2m --at db1:$port"
)

var (
	memberHosts = proceduretest.Hosts[:3]
	// rollback contains the variables with which the script upgrade returns to the old program.
	rollback = []string{"snapshot=no", "compare=no"}
)

// An upgrade is a drill that takes the steps of "From 0.11" in docs/operating/upgrading.md.
type upgrade struct{ *drill }

// Three members and a client that subscribes follow the table of steps under load. No acknowledged
// write may be lost, and no write may be doubled. A busy machine may refuse some: TestProcedures
// checks that a rolling upgrade does not.
func TestTheStepsFromTheLastRelease(t *testing.T) {
	if !*every {
		t.Skip("it builds the last release: use -every")
	}
	const shop = "./internal/proceduretest/shop"
	programs := proceduretest.NewPrograms(t)
	programs.Build(t, newShop, module, shop)
	programs.BuildAt(t, proceduretest.LastRelease, oldShop, module, shop)
	for mode, run := range map[string]func(upgrade){"value": upgradeValue, grains: upgradeGrains} {
		t.Run(mode, func(t *testing.T) {
			site, isInside := proceduretest.Enter(t, programs, proceduretest.Usual)
			if !isInside {
				return
			}
			site.Install(oldShop, "MODE="+mode)
			site.Run("bootstrap")
			u := upgrade{&drill{T: t, Site: site, programs: programs, mode: mode}}
			run(u)
			u.stop()
			u.expectData()
			u.Logf("%d acknowledged writes are on %v, and %d writes were refused",
				len(u.writes()), u.Running(), len(u.takeRefusals()))
		})
	}
}

// upgradeValue begins with a bare index in Skip, a second group without Dir, and members without
// HistoryBytes. The subscriber must get each command once, also on the way back.
func upgradeValue(u upgrade) {
	index := u.poison()
	u.setVariable("RAFTACTOR_SKIP", index, memberHosts...)
	u.shell("for host in db1 db2 db3; do ssh $host systemctl restart $service; done")
	u.shell(awaitGroups)
	u.startClientAndLoad(func() error { return nil })
	expectAll := func() { u.expectDeliveries(0) }

	u.Log("while 0.11 runs")
	skips := u.skipsWithGroups(index) // before any snapshot, which ends a member's SKIPPING
	u.checkTools()
	u.expectRefusedStart(newShop, "want GROUP:INDEX")
	u.repairCanary(oldShop)
	u.setVariable("RAFTACTOR_SKIP", skips, memberHosts...)
	expectAll()

	u.Log("a canary, and its rollback")
	u.goForward(canary)
	u.checkCanary()
	expectAll()
	u.goBack(canary)
	expectAll()

	u.Log("all members")
	for _, host := range memberHosts {
		u.goForward(host)
		expectAll()
	}

	u.Log("after the last member")
	u.restartClient(newShop)
	expectAll()
	u.expectData()

	u.Log("the way back is still open")
	u.restartClient(oldShop)
	expectAll()
	for _, host := range memberHosts {
		u.setVariable("RAFTACTOR_HISTORY_BYTES", "16MiB", host) // the subscriber has resumed
		u.goBack(host)
		u.must(os.RemoveAll(u.Path(host, u.DataDir, "history")))
		expectAll()
	}
}

// upgradeGrains begins with TLS beside plain remoting, a durable kind without Keep, and a topic.
// A topic delivers at most once, so the subscriber may miss entries while a process restarts.
func upgradeGrains(u upgrade) {
	const insecure = "RAFTACTOR_INSECURE_REMOTING"
	subscribe := func() error {
		_, err := call(clientHost, "/subscribe/again", "")
		return err
	}
	goForward := func(host string) {
		u.setVariable(insecure, "true", host)
		u.goForward(host)
	}
	u.startClientAndLoad(subscribe) // a topic of 0.11 may move, and then loses its subscriber

	u.Log("before building")
	u.awaitShell("for host in db1 db2 db3; do ssh $host journalctl -u $service; done | " +
		"grep 'a durable grain has not called Keep'")

	u.Log("while 0.11 runs")
	u.checkTools()
	u.expectRefusedStart(newShop, insecure+"=true")
	u.repairCanary(oldShop)

	u.Log("a canary, and its rollback")
	goForward(canary)
	u.checkCanary()
	u.setVariable(insecure, "", canary)
	u.goBack(canary)

	u.Log("all members, and the way back is still open")
	for _, host := range memberHosts {
		goForward(host)
	}
	if u.isWayBackClosed() {
		u.Fatal("the way back is closed without a subscription")
	}
	u.expectRefusedStart(oldShop, "invalid environment: "+insecure, rollback...)
	u.setVariable(insecure, "", canary)
	u.repairCanary(oldShop)
	goForward(canary)

	u.Log("after the last member")
	u.await("the subscription", subscribe)
	u.expectDeliveries(u.sequence.Load())
	if !u.isWayBackClosed() {
		u.Fatal("the status does not show that the subscription has closed the way back")
	}
	u.setVariable(insecure, "true", clientHost)
	u.restartClient(newShop)
	u.expectDeliveries(u.sequence.Load())
	u.expectData()

	u.Log("the way back is closed")
	u.setVariable(insecure, "", canary)
	u.expectRefusedStart(oldShop, "the group has reached version 2: upgrade", rollback...)
	u.setVariable(insecure, "true", canary)
	u.repairCanary(newShop)

	u.Log("the move to the shared port")
	u.shell("raftctl certs certs client --clients " + clientHost)
	u.certifyClient("client-" + clientHost)
	for _, change := range [][2]string{{"REMOTING", "shared"}, {insecure, ""}} {
		u.setVariable(change[0], change[1], u.Running()...)
		u.Site.Run("restart")
		u.expectDeliveries(u.sequence.Load()) // the topic has kept its subscriber
		u.restartClient(newShop)
		u.expectDeliveries(u.sequence.Load())
	}
}

// startClientAndLoad starts the load when the subscriber has received a probe. It calls prepare
// before each probe.
func (u upgrade) startClientAndLoad(prepare func() error) {
	u.shell("raftctl certs certs client && grep JOIN env >" + u.configOf(clientHost, "env"))
	u.setVariable("ROLE", "client", clientHost)
	u.setVariable("RAFTACTOR_DIR", "", clientHost)
	u.certifyClient("client")
	u.restartClient(oldShop)
	probes := 0
	u.await("the subscription", func() error {
		probes++
		err := prepare()
		if err == nil {
			_, err = call(canary, "/append/probe", fmt.Sprint(probes))
		}
		if seen, _ := call(clientHost, "/seen/probe", ""); err == nil && seen == "" {
			return fmt.Errorf("got none of %d probes", probes)
		}
		return err
	})
	u.load = startLoad(u.T, u.Site)
	u.writeToAll()
}

// certifyClient gives the client one of the operator's certificates for its next start.
func (u upgrade) certifyClient(name string) {
	u.shell(fmt.Sprintf("cp certs/ca.crt certs/%[1]s.crt certs/%[1]s.key %s", name,
		u.configOf(clientHost, "")))
	u.setVariable("RAFTACTOR_TLS", u.ConfigDir+"/"+name, clientHost)
}

// restartClient starts the client with a program, and waits until it serves.
func (u upgrade) restartClient(program string) {
	u.Helper()
	executable := u.Path(clientHost, u.Executable)
	u.must(os.Remove(executable))
	u.must(os.Symlink(u.programs.Path(program), executable))
	u.shell("ssh " + clientHost + " systemctl restart $service")
	u.await("the client", func() error {
		_, err := read(clientHost, "probe")
		return err
	})
}

// configOf returns the path of a host's file as a word for the shell.
func (u upgrade) configOf(host, file string) string {
	return proceduretest.Quote(u.Path(host, u.ConfigDir, file))
}

// setVariable changes a variable for the next start of some hosts. An empty value unsets it.
func (u upgrade) setVariable(name, value string, hosts ...string) {
	for _, host := range hosts {
		u.shell(fmt.Sprintf("sed -i /^%[1]s=/d %[3]s && echo %[1]s=%[2]s >>%[3]s", name, value,
			u.configOf(host, "env")))
	}
}

// skipsWithGroups returns GROUP:INDEX for exactly the groups that report SKIPPING.
func (u upgrade) skipsWithGroups(index string) string {
	var skips []string
	for line := range strings.Lines(u.status()) {
		if strings.Contains(line, `"SKIPPING"`) {
			group := regexp.MustCompile(`"group": ?"([^"]+)"`).FindStringSubmatch(line)[1]
			skips = append(skips, group+":"+index)
		}
	}
	if !slices.Contains(skips, "bank:"+index) {
		u.Fatalf("got the skips %q, want the bank among them", skips)
	}
	return strings.Join(skips, ",")
}

// awaitShell repeats commands until they succeed.
func (u upgrade) awaitShell(commands string) {
	u.Helper()
	u.await(commands, func() error {
		if out, err := u.Shell(commands); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
}

// checkTools runs the new raftctl and the new scripts with the old members.
func (u upgrade) checkTools() {
	u.shell(awaitGroups)
	u.Site.Run("renew")
	u.Site.Run("backup", "backup=monday")
	u.shell("raftctl verify monday")
}

// checkCanary takes the snapshots that check the states. The old program then has to read them.
func (u upgrade) checkCanary() {
	u.awaitShell("raftctl snapshot --all --at " + canary + ":$port")
	u.writeToAll()
}

func (u upgrade) goForward(host string) { u.install(newShop, host) }

func (u upgrade) goBack(host string) { u.install(oldShop, host, rollback...) }

// repairCanary installs a program after a refused start.
func (u upgrade) repairCanary(program string) { u.install(program, canary, "backup=no") }

// install runs the script upgrade for one member, and writes to each list.
func (u upgrade) install(program, host string, variables ...string) {
	u.Helper()
	u.Site.Run("upgrade", slices.Concat(u.target(program, host), variables)...)
	u.writeToAll()
}

// target returns the variables of the script upgrade that name a program and a host.
func (u upgrade) target(program, host string) []string {
	return []string{"hosts=" + host, "program=" + u.programs.Path(program)}
}

// expectRefusedStart wants the script upgrade to fail at the canary, and to show the cause. The
// other members must keep working.
func (u upgrade) expectRefusedStart(program, cause string, variables ...string) {
	u.Helper()
	out, err := u.Try("upgrade", slices.Concat(u.target(program, canary), variables)...)
	if err == nil || !strings.Contains(out, cause) {
		u.Fatalf("installing %s: got %v and\n%s\nwant a failure with %q", program, err, out, cause)
	}
	u.Logf("the script \"upgrade\" has failed, as it must:\n%s", out)
	u.Kill(canary) // the site then expects the end of its process
	u.writeToAll()
}

// isWayBackClosed reports whether the status has the line that the manual quotes.
func (u upgrade) isWayBackClosed() bool {
	out, err := u.Shell(awaitGroups)
	if err != nil {
		u.Fatalf("raftctl status: %v\n%s", err, out)
	}
	return strings.Contains(out, "oldest version that can still start: 2")
}

// expectDeliveries writes to each list. It wants the subscriber to get each acknowledged entry
// whose number is above after, and no entry twice.
func (u upgrade) expectDeliveries(after int64) {
	u.Helper()
	u.writeToAll()
	writes := slices.DeleteFunc(u.writes(), func(w write) bool {
		number, _ := strconv.ParseInt(w.entry, 10, 64) // the load has written it
		return number <= after
	})
	u.forEachKey("delivering", func(key string) error {
		text, err := call(clientHost, "/seen/"+key, "")
		if err != nil {
			return err
		}
		return compare(countEntries(text), key, writes)
	})
}

// expectData wants each acknowledged write once in its list and once in the copy, at each process.
func (u upgrade) expectData() {
	u.Helper()
	u.expectWrites("")
	u.expectWrites("-copy")
}
