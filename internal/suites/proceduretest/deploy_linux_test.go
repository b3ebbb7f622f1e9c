package proceduretest_test

import (
	"os"
	"strings"

	"example.com/raftactor/internal/suites/proceduretest"
)

// offer makes one of the programs the operator's file "app".
func (d *drill) offer(program string) {
	d.Helper()
	app := d.Path(proceduretest.Operator, "app")
	d.must(os.RemoveAll(app))
	d.must(os.Symlink(d.programs.Path(program), app))
}

// expectVariant wants some machines to run a variant of the program. The plain program has "".
func (d *drill) expectVariant(want string, hosts ...string) {
	d.Helper()
	for _, host := range hosts {
		var got string
		d.await("the program on "+host, func() (err error) {
			got, err = call(host, "/variant/any", "")
			return err
		})
		if got != want {
			d.Errorf("%s runs the variant %q, want %q", host, got, want)
		}
	}
}

// rollBack returns some machines to the plain program.
func (d *drill) rollBack(hosts string) {
	d.Helper()
	d.offer("app")
	d.Site.Run("upgrade", hosts, "snapshot=no", "compare=no")
	d.expectVariant("", d.Running()...)
}

// openANewGroup follows the rows of "Safe changes" about groups: for a canary, and for all hosts.
func openANewGroup(d *drill) {
	const deletion = "raftctl groups delete --group orders --yes --at db1:7001"
	d.offer(variantOf(d.script))
	d.Site.Run("upgrade", "hosts=db1", "except=orders")
	d.expectVariant("orders", "db1")
	d.expectFailure("backup", `lacks "orders"`, "backup=sunday")
	d.shell(deletion + " --force")
	d.rollBack("hosts=db1")

	d.offer(variantOf(d.script))
	d.Site.Run("upgrade", "except=orders")
	d.await("the new group", func() error {
		_, err := call("db2", "/append/orders", "first")
		return err
	})
	d.Site.Run("backup")
	d.shell(deletion)
	d.rollBack(d.hosts())
}

// restoreWithoutAClosedGroup rolls back a program that has opened a new group, whose data stays.
func restoreWithoutAClosedGroup(d *drill) {
	d.offer(variantOf(d.script))
	d.Site.Run("upgrade", "except=orders")
	d.await("the new group", func() error {
		_, err := call("db2", "/append/orders", "first")
		return err
	})
	for _, host := range d.Running() { // by hand, because a drain would protect the group's quorum
		executable := d.Path(host, d.Executable)
		d.must(os.Rename(executable+".old", executable))
		d.shell("ssh " + host + " systemctl restart $service")
	}
	d.shell("raftctl status --all --wait --timeout 2m --at db1:$port,db2:$port,db3:$port")

	d.Site.Run("backup", "backup=on-purpose", "except=orders")
	backedUp := len(d.writes())
	d.expectFailure("backup", `lacks "orders"`, "backup=tuesday")
	out := d.Site.Run("restore", "backup=tuesday")
	if !strings.Contains(out, `"orders" is missing`) {
		d.Errorf("got\n%s\nwant the name of the missing group", out)
	}
	d.Site.Run("restore-start")
	d.forget(backedUp, len(d.writes()))
}

// startCanary lets db1 lead with the variant of the drill.
func (d *drill) startCanary() {
	d.Helper()
	d.offer(variantOf(d.script))
	d.Site.Run("upgrade", "hosts=db1")
	d.await("the canary to lead", func() error { // a transfer may time out on a busy machine
		_, err := d.Shell("raftctl transfer 1 --group bank --at db1:$port")
		return err
	})
}

// startFaultyCanary is startCanary, after which db1 stores a wrong entry.
func (d *drill) startFaultyCanary() {
	d.Helper()
	d.startCanary()
	_, err := call("db1", "/append/0", "right")
	d.must(err)
	if counts, err := read("db1", "0"); counts["wrong"] != 1 {
		d.Fatalf("the canary has no wrong entry: %v", err)
	}
}

// upgradeBesideACanary wants no further run of the script to preserve the canary's state, whether
// or not its hosts include the canary.
func upgradeBesideACanary(d *drill) {
	d.startFaultyCanary()
	d.Site.Run("upgrade", "hosts=db1")
	d.shell("ssh db1 'systemctl stop app && cp opt/app/app.old opt/app/app && systemctl start app'")
	d.shell("raftctl status --all --wait --at db1:7001 --timeout 1m")
	d.expectVariant("", "db1")
	d.expectEverywhere("right")

	d.startCanary()
	for _, hosts := range []string{"hosts=db2", d.hosts()} {
		out := d.Site.Run("upgrade", hosts)
		for _, step := range []string{"raftctl backup", "raftctl snapshot --all --at db1"} {
			if strings.Contains(out, step) {
				d.Errorf("%s: got\n%swant no %q", hosts, out, step)
			}
		}
	}
	d.expectVariant("faulty", d.Running()...)
	d.rollBack(d.hosts())
	d.shell("ssh db1 cmp opt/app/app.old opt/app/app") // the faulty program is not kept for reuse
	d.shell("cmp ../db1/opt/app/app.undone " + d.programs.Path(variantOf(d.script)))

	d.shell("raftctl process drain --wait --at db2:7001") // as an interrupted upgrade leaves it
	d.rollBack(d.hosts())
	d.expectGone("DRAINED")
}

// discardCanary begins with a nightly backup, for which the canary takes a snapshot.
func discardCanary(d *drill) {
	d.startFaultyCanary()
	d.runBackupService("db2")
	d.expectFailure(d.script, "differs") // the file "app" is not the old program
	d.offer("app")
	justRun(d)
	d.expectVariant("", "db1")
	d.expectEverywhere("right")
}

func correctAFailedGroup(d *drill) {
	go call("db1", "/append/0", "poison") // it has no result
	d.awaitStatus("poison")
	d.offer(variantOf(d.script))
	d.Site.Run("upgrade", "except=bank", "backup=no")
	d.writeToAll()
	d.expectEverywhere("poison")
}

// repairAfterAnUpgrade installs a program that exits at once, as a rollback does that goes too far.
func repairAfterAnUpgrade(d *drill) {
	const cause = "the version is too old"
	d.AllowExits()
	d.must(os.WriteFile(d.Path(proceduretest.Operator, "bad"),
		[]byte("#!/bin/sh\necho "+cause+" >&2; exit 1\n"), 0o700))
	d.expectFailure("upgrade", cause, "program=bad", "snapshot=no", "compare=no")
	d.expectFailure("upgrade", cause, "program=bad", "snapshot=no", "compare=no")
	d.expectVariant("", "db2", "db3")

	d.offer(variantOf(d.script))
	d.Site.Run("upgrade")
	d.expectVariant("same", d.Running()...)
	former := d.programs.Path("app")
	d.shell("cd .. && cmp db1/opt/app/app.undone " + former + " &&\n" +
		"cmp db2/opt/app/app.old " + former)
	d.shell("cmp bad ../db1/opt/app/app.failed && ! ls ../db?/opt/app | grep -E 'pending|starting'")

	d.shell("ssh db3 systemctl stop app") // on purpose, so no script may start it
	d.expectFailure("upgrade", "the program of db3 does not run")
	d.expectRunning("db1", "db2")
	d.Site.Run("refill", "host=db3")
}
