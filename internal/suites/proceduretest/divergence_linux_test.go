package proceduretest_test

import (
	"fmt"
	"strings"
	"time"
)

// appendExpiring adds an entry that a replay of the log drops, and returns it.
func (d *drill) appendExpiring() string {
	end := time.Now().Add(5 * time.Second)
	entry := fmt.Sprint("until-", end.UnixMilli())
	_, err := call("db1", "/append/0", entry)
	d.must(err)
	time.Sleep(time.Until(end))
	return entry
}

func (d *drill) expectEverywhere(entry string) {
	d.Helper()
	for _, host := range d.Running() {
		if counts, err := read(host, "0"); counts[entry] != 1 {
			d.Fatalf("%s has %s %d times, %v, want once", host, entry, counts[entry], err)
		}
	}
}

// keepTheMinority runs a program whose apply function reads the clock. The scripts keep its
// history. Then two members replay their logs, and the manual's steps save the third one's state.
func keepTheMinority(d *drill) {
	for _, script := range []string{"restart", "upgrade"} {
		entry := d.appendExpiring()
		d.offer(variantOf(d.script))
		d.Site.Run(script)
		d.expectEverywhere(entry)
		d.offer("app")
		d.expectWithoutSafeguards(script)
	}
	d.Site.Run("upgrade") // only equal executables compare their states

	entry := d.appendExpiring()
	d.shell("ssh db1 systemctl restart app; ssh db2 systemctl restart app")
	d.awaitStatus("Member 3 has another state")
	d.shell("raftctl snapshot --all --at db3:7001")
	d.stop()
	d.Site.Run("backup")
	d.shell("ssh db1 systemctl stop app; ssh db2 systemctl stop app")
	d.Site.Run("recover", "survivor=db3")
	d.shell("for h in db1 db2; do ssh $h raftctl wal set-aside var/lib/app/data --yes; done")
	d.Site.Run("recover-start", "survivor=db3", "founders=1=db1 2=db2 3=db3")
	d.expectEverywhere(entry)
}

// keepWithoutVerdict spreads the state of a member that is not outvoted, as with a custom codec.
func keepWithoutVerdict(d *drill) {
	entry := d.appendExpiring()
	d.stop()
	d.shell("ssh db1 systemctl stop app; ssh db2 systemctl stop app")
	d.Site.Run("recover", "survivor=db3")
	d.shell("ssh db3 systemctl start app; raftctl status --all --wait --at db3:7001 --timeout 1m")
	d.Site.Run("backup", "hosts=db3")
	d.Site.Run("restore")
	d.Site.Run("restore-start")
	d.expectEverywhere(entry)
}

// expectWithoutSafeguards runs a script as for the rollback of a canary.
func (d *drill) expectWithoutSafeguards(script string) {
	out := d.Site.Run(script, "hosts=db2", "snapshot=no", "compare=no")
	// A backup takes a snapshot at the leader, which may be the canary.
	for _, step := range []string{"raftctl snapshot", "raftctl backup", "DIVERGED"} {
		if strings.Contains(out, step) {
			d.Errorf("got\n%swant no %q", out, step)
		}
	}
}
