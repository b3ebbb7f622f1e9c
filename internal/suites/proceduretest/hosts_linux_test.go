package proceduretest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/proceduretest"
)

// serviceUser is the ID in the unit of newHardenedDesk.
const serviceUser = 4711

// newHardenedDesk returns a desk whose directory is also the host db1, with a strict umask. Its
// service has a user, and its state is in the file "state".
func newHardenedDesk(t *testing.T) desk {
	d := newDesk(t)
	for name, code := range map[string]string{
		"ssh": `umask 077; sh -c "$2"; code=$?; cat >/dev/null; exit $code`,
		"systemctl": `case $* in
			cat*) cat unit ;;
			*User*) [ "$(id -u)" != 0 ] || echo User=4711 ;;
			show*) . ./state ;;
			*) echo "systemctl $*" >>calls ;;
			esac`,
		"uname":      "cat hostname",
		"journalctl": "echo permission denied",
	} {
		d.write(filepath.Join(d.tools, name), "#!/bin/sh\n"+code+"\n")
	}
	d.put("settings.sh", "hosts=db1 executable=./installed config_dir=etc data_dir=volume/data")
	d.put("unit", shipped(t, "app.service"))
	d.put("hostname", "db1\n")
	d.put("state", "echo ActiveState=active")
	d.put("installed", "former")
	d.put("etc/other", "")
	return d
}

func (d desk) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d desk) succeed(name string, arguments ...string) {
	d.Helper()
	if got := d.runExample(name, arguments...); got.code != 0 {
		d.Fatalf("%s: got\n%s", name, got.out)
	}
}

// An access contains the owner and the mode of a file.
type access struct {
	user, group uint32
	mode        os.FileMode
}

func (d desk) accessOf(name string) access {
	d.Helper()
	info, err := os.Stat(filepath.Join(d.dir, name))
	d.must(err)
	stat := info.Sys().(*syscall.Stat_t)
	return access{stat.Uid, stat.Gid, info.Mode()}
}

func TestAReplacedFileKeepsItsOwnerAndMode(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newHardenedDesk(t)
	d.succeed("bootstrap")
	want := map[string]access{}
	for name, mode := range map[string]os.FileMode{
		"installed": 0o550, "etc/ca.crt": 0o444, "etc/db1.key": 0o640, "etc/env": 0o640,
	} {
		if os.Geteuid() == 0 {
			d.must(os.Chown(filepath.Join(d.dir, name), serviceUser+1, serviceUser))
		}
		d.must(os.Chmod(filepath.Join(d.dir, name), mode))
		want[name] = d.accessOf(name)
	}
	want["installed.old"] = want["installed"]
	d.put("app", "new")
	for _, name := range []string{"ca.crt", "db1.crt", "db1.key", "admin.crt", "admin.key"} {
		d.put("new-certs/"+name, "new")
	}
	d.succeed("upgrade", "backup=no")
	d.succeed("change-authority")
	d.succeed("skip", "exits=yes")
	for name, before := range want {
		if got := d.accessOf(name); got != before {
			t.Errorf("%s: got %v, want %v", name, got, before)
		}
	}
	got := d.get("installed") + d.get("etc/ca.crt") + d.get("installed.old")
	if got != "newnewformer" {
		t.Errorf("got %q, want the new files, and the former program", got)
	}
}

func TestAReplacedProgramKeepsItsCapabilities(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newHardenedDesk(t)
	program := filepath.Join(d.dir, "installed")
	if err := exec.Command("setcap", "cap_net_bind_service=ep", program).Run(); err != nil {
		t.Skipf("the test needs setcap, and the right to use it: %v", err)
	}
	for _, name := range []string{"getcap", "setcap"} {
		file, err := exec.LookPath(name)
		d.must(err)
		d.must(os.Symlink(file, filepath.Join(d.tools, name)))
	}
	d.succeed("upgrade", "backup=no")
	got, err := exec.Command("getcap", program).Output()
	if !strings.Contains(string(got), "cap_net_bind_service") || d.get("installed") != "" {
		t.Errorf("got %q, %v, want the new program with the capability", got, err)
	}
}

func TestNewFilesBelongToTheUserOfTheService(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if os.Geteuid() != 0 {
		t.Skip("the test needs the right to change an owner")
	}
	d := newHardenedDesk(t)
	d.succeed("bootstrap")
	d.put("volume/data/LOCK", "")
	d.succeed("restore", "temp_dir=.")
	for name, want := range map[string]uint32{
		"etc/ca.crt": serviceUser, "etc/db1.crt": serviceUser, "etc/db1.key": serviceUser,
		"volume/data/LOCK": serviceUser, "etc/env": 0,
	} {
		if got := d.accessOf(name).user; got != want {
			t.Errorf("%s: got the owner %d, want %d", name, got, want)
		}
	}
}

func TestAScriptLeavesItsInputAlone(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newHardenedDesk(t)
	refill := proceduretest.Quote(string(proceduretest.HostScripts(t)["refill"]))
	got := d.run("/bin/sh", "-c", "echo rest | { "+refill+" host=db1 && cat; }")
	if !strings.HasSuffix(got.out, "\nrest\n") {
		t.Errorf("got\n%swant the rest of the input", got.out)
	}
}

func TestTheNameOfAHostIsCheckedBeforeTheFirstChange(t *testing.T) {
	sampletest.SkipIfQuick(t)
	unit := shipped(t, "app.service")
	for _, c := range []struct {
		host, name, unit string
		isRight          bool
	}{
		{"db1", "db1.example.test", unit, false},
		{"db1.example.test", "db1", unit, false},
		{"db1", "db10", unit, false},
		{"db1", "db1.example.test", strings.ReplaceAll(unit, "%H", "%l"), true},
		{"db1.example.test", "db1", strings.ReplaceAll(unit, "%H", "%H.example.test"), true},
		{"db1", "other", unit + "Environment=RAFTACTOR_ADDRESS=db1:7001\n", false},
		{"db1", "other", unit + "Environment=RAFTACTOR_ADDRESS=db1:7001 RAFTACTOR_TLS=db1\n", true},
	} {
		d := newHardenedDesk(t)
		d.put("unit", c.unit)
		d.put("hostname", c.name+"\n")
		d.put("certs/"+c.host+".crt", "")
		d.put("certs/"+c.host+".key", "")
		got := d.runExample("bootstrap", "hosts="+c.host)
		isRefused := got.calls == "" && strings.Contains(got.out, "calls itself "+c.name)
		if c.isRight && got.code != 0 || !c.isRight && !isRefused {
			t.Errorf("%s as %s: got %+v, want success: %t", c.host, c.name, got, c.isRight)
		}
	}
}

func TestARenamedHostIsNotRestartedWithoutItsCertificate(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newHardenedDesk(t)
	d.succeed("bootstrap")
	d.put("hostname", "db1.example.test\n")
	for name := range strings.FieldsSeq("restart upgrade skip restore restore-start recover") {
		got := d.runExample(name)
		if got.calls != "" || !strings.Contains(got.out, "calls itself") {
			t.Errorf("%s: got %+v, want an error with the name, and no calls", name, got)
		}
	}
	d.put("etc/db1.example.test.crt", "")
	d.succeed("restart")
}

func TestADanglingLinkToTheStoreIsRefused(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newHardenedDesk(t)
	d.must(os.Symlink("unmounted", filepath.Join(d.dir, "volume")))
	for _, dir := range []string{"data_dir=volume", "data_dir=volume/data/"} {
		for _, name := range []string{"bootstrap", "refill", "restore"} {
			got := d.runExample(name, dir)
			const want = "volume is a dangling link to unmounted"
			if got.calls != "" || !strings.Contains(got.out, want) {
				t.Errorf("%s %s: got %+v, want an error that names the link", name, dir, got)
			}
		}
	}
	d.put("unmounted/other", "")
	d.succeed("bootstrap")
}

func TestAWaitEndsIfTheProgramDoesNotStart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const running = "echo ActiveState=active; echo SubState=running; "
	const waiting = "echo ActiveState=activating; echo SubState=auto-restart; "
	for name, state := range map[string]string{
		"failed":       "echo ActiveState=failed",
		"restarting":   waiting,
		"seen running": running + "echo NRestarts=$checks",
		"one exit": "if [ $checks = 1 ]; then " + waiting + "echo NRestarts=0; else " + running +
			"echo NRestarts=1; fi",
	} {
		for _, script := range []string{"refill", "restore-start"} {
			t.Run(name+"/"+script, func(t *testing.T) {
				d := newHardenedDesk(t)
				d.put("checks", "")
				d.put("state", "echo >>checks; checks=$(wc -l <checks); "+state)
				d.write(filepath.Join(d.tools, "sleep"), "#!/bin/sh\n") // only checks count
				d.write(filepath.Join(d.tools, "raftctl"), `#!/bin/sh
					[ $1 = status ] || exit 0
					until [ $(wc -l <checks) -gt 5 ]; do
						case $* in *--wait*) usleep 50000 ;; *) exit 1 ;; esac
					done`)
				got := d.runExample(script)
				hasEnded := got.code == 1 && strings.Contains(got.out, "permission denied\n")
				if name == "one exit" && got.code != 0 || name != "one exit" && !hasEnded {
					t.Errorf("got %+v, want the journal and a failure, except after one exit", got)
				}
			})
		}
	}
}

func TestAnUpgradeBeginsWithTheHostThatServesNoGrains(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newHardenedDesk(t)
	d.write(filepath.Join(d.tools, "ssh"), `#!/bin/sh
		cd "$1" && sh -c "$2"; code=$?; cat >/dev/null; exit $code`)
	d.write(filepath.Join(d.tools, "raftctl"), `#!/bin/sh
		[ "$1" = status ] || exit 0
		for host in db1 db2; do
			[ "$(cat $host/installed)" = bad ] || continue
			case $* in *--restarting=$host:*) ;; *) echo GRAINS_UNAVAILABLE; exit 1 ;; esac
		done`)
	for _, host := range []string{"db1", "db2"} {
		for name, text := range map[string]string{
			"installed": "bad", "installed.old": "former", "state": "echo ActiveState=active",
		} {
			d.put(host+"/"+name, text)
		}
	}
	d.put("app", "good")
	for _, hosts := range []string{"hosts=db1", "hosts=db1 db2"} {
		got := d.runExample("upgrade", hosts, "backup=no")
		if got.code == 0 || d.get("db1/installed")+d.get("db2/installed") != "badbad" {
			t.Fatalf("%s: got\n%s\nwant no restart while a different host has the problem", hosts,
				got.out)
		}
	}

	d.put("db1/installed", "former")
	d.put("db2/installed.starting", "")
	d.succeed("upgrade", "hosts=db1 db2", "backup=no")
	for name, want := range map[string]string{
		"db1/installed": "good", "db2/installed": "good",
		"db2/installed.old": "former", "db2/installed.failed": "bad",
	} {
		if got := d.get(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
