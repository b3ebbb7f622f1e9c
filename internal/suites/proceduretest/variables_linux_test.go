package proceduretest_test

import (
	"os"
	"strings"

	"example.com/raftactor/internal/suites/proceduretest"
)

// variations run scripts with other variables than their defaults. They need -every.
var variations = map[string]procedure{
	"wrong-inputs": {run: giveWrongInputs, isSeamless: true, modes: []string{one}},
	"in-a-row":     {run: runInARow, modes: []string{one}},
	"divergence":   {run: keepTheMinority, variant: "same", modes: []string{one}},
	"no-verdict":   {run: keepWithoutVerdict, modes: []string{one}},
	"late-backup":  {run: catchUpOnABackup, modes: []string{many}},
	"skip-at-once": {run: skipAtOnce, modes: []string{one}},
	"new-hosts":    {run: restoreOntoNewHosts, modes: []string{one}},
	"left-behind":  {run: startAHostWithFormerData, modes: []string{one}},
	"new-group":    {run: openANewGroup, variant: "orders", modes: []string{one}},
	"closed-group": {run: restoreWithoutAClosedGroup, variant: "orders", modes: []string{one}},
	"canary":       {run: upgradeBesideACanary, variant: "faulty", modes: []string{one}},
	"no-start":     {run: repairAfterAnUpgrade, variant: "same", modes: []string{one}},
	"correction":   {run: correctAFailedGroup, variant: "corrected", modes: []string{many}},
}

func (d *drill) expectFailure(script, cause string, variables ...string) {
	d.Helper()
	if out, err := d.Try(script, variables...); err == nil || !strings.Contains(out, cause) {
		d.Fatalf("%s %q: got %v and\n%s\nwant a failure with %q", script, variables, err, out, cause)
	}
}

// giveWrongInputs wants each script to fail before it changes a host.
func giveWrongInputs(d *drill) {
	files := func() string {
		out, err := d.Shell("cksum env ../db?/etc/app/*; ls ../db?/opt/app")
		d.must(err)
		return out
	}
	before := files()
	d.expectFailure("upgrade", "app is missing")
	d.expectFailure("replace", "ID 2 is taken", "id=2")
	d.expectFailure("replace", "db2 is taken", "new=db2", "id=2")
	d.expectFailure("replace", "env lacks db9", "old=db9")
	d.expectFailure("replace", "no route", "new=db9")
	d.expectFailure("replace-all", "ID 3 is taken", "id=3")
	d.expectFailure("move", "db2 has data", "pairs=db1:db2")
	d.expectFailure("move", "repeats", "pairs=db1:db4 db2:db4")
	d.expectFailure("replace-all", "repeats", "pairs=db1:db4 db2:db4")
	d.expectFailure("replace-all", "pairs lacks db1", "pairs=db2:db5 db3:db6")
	d.expectFailure("remove", "no route", "old=db3", "others=db1 db9")
	d.expectFailure("add-authority", "of the cluster", "cluster=typo")
	d.expectFailure("change-authority", "new-certs/db1.crt")
	d.expectFailure("skip", "index: this variable is required", "index=")
	d.expectFailure("skip", "no group 'typo'", "group=typo")
	d.expectFailure("restart", "no route", "hosts=db1 db9")
	d.expectFailure("recover-start", "must keep its ID", "founders=2=db1 4=db4 5=db5")
	d.expectFailure("restore", "monday is missing")
	d.Site.Run("backup")
	d.expectFailure("restore", "typo is missing", "program=typo")
	d.expectFailure("restore", "no route", "hosts=db1 db9")
	d.expectFailure("restore", "set id", "hosts=db4 db1")
	d.expectFailure("restore", "correct data_dir", "data_dir=/var/lib/typo")
	d.expectFailure("discard-canary", "correct data_dir", "data_dir=/var/lib/typo",
		"program="+d.programs.Path("app"))
	d.expectFailure("bootstrap", "db2 has other founders", "hosts=db2 db1 db3")
	for _, mistake := range []string{"mv certs kept", "raftctl certs certs admin"} {
		d.shell(mistake)
		for script := range strings.FieldsSeq(
			"bootstrap renew add remove replace replace-all move recover-start") {
			d.expectFailure(script, "ca.crt")
		}
		d.expectFailure("restore", "ca.crt")
	}
	d.expectFailure("restore", "db1 does not trust") // a rehearsal that has not set its hosts
	d.shell("rm -r certs && mv kept certs")
	if after := files(); after != before {
		d.Errorf("got the files\n%swant\n%s", after, before)
	}
	d.expectRunning("db1", "db2", "db3")
	d.expectGone("DRAINED")
}

// runInARow has each procedure begin with what the earlier ones have left.
func runInARow(d *drill) {
	d.Lose("db1")
	d.Site.Run("replace", "old=db1", "new=db5", "id=7", "others=db2 db3")
	d.Site.Run("add", "new=db6", "others=db2 db3 db5")
	d.Lose("db2")
	d.Site.Run("remove", "old=db2", "lost=yes", "others=db3 db5 db6")
	d.Site.Run("add-authority", d.hosts())
	d.Site.Run("change-authority", d.hosts())
	d.expectRoutine()

	d.Lose("db3")
	d.writeToAll()
	d.Kill("db5")
	d.must(os.RemoveAll(d.Path("db5", "var/lib/app/data")))
	if strings.Contains(d.Site.Run("recover", "survivor=db6", "plan=only"), "Recovered") {
		d.Fatal("plan=only has recovered the group")
	}
	d.Site.Run("recover", "survivor=db6")
	d.Site.Run("recover-start", "survivor=db6", "founders=7=db5 8=db4")

	backedUp := len(d.writes())
	d.Site.Run("backup", d.hosts(), "backup=last night")
	d.must(os.Symlink(d.programs.Path("app"), d.Path(proceduretest.Operator, "old")))
	for _, host := range d.Running() { // a program that must not start again
		d.shell("ssh " + host + " ln -sf /bin/false opt/app/app")
	}
	d.Site.Run("restore", "hosts=db5 db4 db6", "backup=last night", "program=old")
	d.Site.Run("restore-start", "hosts=db5 db4 db6")
	d.forget(backedUp, len(d.writes()))
}

// restoreOntoNewHosts begins after the loss of all machines.
func restoreOntoNewHosts(d *drill) {
	backedUp := len(d.writes())
	d.Site.Run("backup")
	for _, host := range d.Running() {
		d.Lose(host)
	}
	for _, script := range []string{"bootstrap", "restore", "restore-start"} {
		d.Site.Run(script, "hosts=db4 db5 db6")
	}
	d.forget(backedUp, len(d.writes()))
}

// startAHostWithFormerData restores a backup without db3, and follows the errors of restore-start.
func startAHostWithFormerData(d *drill) {
	backedUp := len(d.writes())
	d.Site.Run("backup")
	d.Kill("db3")
	d.Site.Run("restore", "hosts=db1 db2")
	d.shell("raftctl certs foreign admin")
	d.expectFailure("restore-start", "each other's certificates", "RAFTACTOR_TLS=foreign/admin")
	d.shell("cp certs/ca.crt foreign")
	d.expectFailure("restore-start", "each other's certificates", "RAFTACTOR_TLS=foreign/admin")
	d.expectFailure("restore-start", "db3 reports SUPERSEDED")
	d.shell("ssh db3 'systemctl stop app && raftctl wal set-aside /var/lib/app/data --yes'")
	d.Site.Run("restore-start")
	d.forget(backedUp, len(d.writes()))
}

// skipAtOnce takes the way for a program that exits when its member fails.
func skipAtOnce(d *drill) {
	index := d.poison()
	for _, host := range d.Running() { // as a run with a wrong index leaves it
		d.shell("echo RAFTACTOR_SKIP=bank:1 >>../" + host + "/etc/app/env")
	}
	out := d.Site.Run("skip", "exits=yes", "index=2 "+index) // an election has the index 2
	if both := "RAFTACTOR_SKIP=bank:2,bank:" + index + " "; !strings.Contains(out, both) {
		d.Errorf("got\n%s\nwant the setting %s", out, both)
	}
	d.expectGone("SKIPPING")
}
