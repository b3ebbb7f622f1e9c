package proceduretest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/internal/suites/proceduretest"
)

// shipped returns one of the files for systemd.
func shipped(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join(proceduretest.Root(t), "deploy/hosts/systemd", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// hosts returns the variable with the machines that run.
func (d *drill) hosts() string { return "hosts=" + strings.Join(d.Running(), " ") }

// expectRoutine runs what follows each procedure sooner or later.
func (d *drill) expectRoutine() {
	d.Helper()
	hosts := d.Running()
	d.runBackupService(hosts[len(hosts)-1]) // the newest one
	out := d.Site.Run("renew")
	for _, host := range hosts {
		if !strings.Contains(out, "certs/"+host+".crt to "+host) {
			d.Errorf("the renewal has left out %s", host)
		}
	}
	d.Site.Run("restart", d.hosts())
}

// runBackupService runs the service up to its upload, which the tests of examples/kv cover.
func (d *drill) runBackupService(host string) {
	d.Helper()
	commands := "set -e\n"
	for line := range strings.Lines(shipped(d.T, "app-backup.service")) {
		switch key, value, _ := strings.Cut(line, "="); key {
		case "Environment":
			commands += "export "
			fallthrough
		case "ExecStartPre", "ExecStart":
			// With all hosts up, no step may fail.
			for word := range strings.FieldsSeq(strings.TrimPrefix(value, "-")) {
				commands += proceduretest.Quote(d.Adapt(word, host)) + " "
			}
			commands += "\n"
		}
	}
	commands += "for b in var/lib/app-backups/*; do raftctl verify $b; done"
	d.shell("ssh " + host + " " + proceduretest.Quote(commands))
}

// catchUpOnABackup starts the service with the program, as the timer does after a missed night.
func catchUpOnABackup(d *drill) {
	d.Kill("db1")
	d.shell("(sleep 1; ssh db1 systemctl start app) &>/dev/null &") // a program that starts slowly
	d.runBackupService("db1")
}
