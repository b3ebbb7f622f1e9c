package proceduretest_test

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/proceduretest"
)

func skipUnlessEvery(t *testing.T) {
	if !*every {
		t.Skip("the test takes several seconds: it needs -every")
	}
}

func (d desk) setTool(name, code string) {
	d.write(filepath.Join(d.tools, name), "#!/bin/sh\n"+code+"\n")
}

func (d desk) remove(name string) { d.must(os.RemoveAll(filepath.Join(d.dir, name))) }

// expectRefusal wants a script to have failed for a cause, before its first call.
func (d desk) expectRefusal(got outcome, cause string) {
	d.Helper()
	if got.code != 1 || got.calls != "" || !strings.Contains(got.out, cause) {
		d.Errorf("got %+v, want %q, and no calls", got, cause)
	}
}

func (d desk) expectSuccess(got outcome) {
	d.Helper()
	if got.code != 0 {
		d.Errorf("got\n%swant success", got.out)
	}
}

func TestTheCertificateIsCheckedBeforeTheFirstChange(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newDesk(t)
	d.remove("certs/admin.key")
	for name := range strings.FieldsSeq(
		"restore restore-start recover-start skip enlarge upgrade") {
		d.expectRefusal(d.runExample(name, "hosts=db1"), "cannot read ./certs/admin.key")
	}
}

func TestARestoreOnTheDefaultHostsNeedsTheirCA(t *testing.T) {
	skipUnlessEvery(t)
	d, restore := newDesk(t), proceduretest.HostScripts(t)["restore"]
	d.must(os.Rename(filepath.Join(d.dir, "certs"), filepath.Join(d.dir, "own")))
	d.expectRefusal(d.runExample("restore"), "run bootstrap")
	for _, variables := range []string{
		"RAFTACTOR_INSECURE=true", "RAFTACTOR_TLS=own/admin", "RAFTACTOR_TLS=own/admin.crt",
		"RAFTACTOR_TLS_CERT=own/admin.crt RAFTACTOR_TLS_KEY=app RAFTACTOR_TLS_CA=app",
	} {
		env := strings.Fields(variables)
		d.remove("settings.sh")
		d.expectRefusal(d.runWith(env, restore, "backup=monday"), "set hosts")
		d.expectSuccess(d.runWith(env, restore, "backup=monday", "hosts=db1"))
		d.put("settings.sh", "hosts=db1")
		d.expectSuccess(d.runWith(env, restore, "backup=monday"))
	}
}

func TestARestoreInTheDefaultNamespaceNeedsItsCA(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d, restore := newDesk(t), proceduretest.Scripts(t, "kubernetes")["restore"]
	d.setTool("kubectl", `case $* in
		config*) ;;
		'get secret'*) echo live | base64 ;;
		*) echo "kubectl $*" >>calls; exit 7 ;;
		esac`)
	const passed = 7 // the script has reached its next call
	d.put("certs/ca.crt", "spare\n")
	d.expectRefusal(d.run(restore, "backup=monday"), "set namespace")
	d.remove("certs")
	d.expectRefusal(d.run(restore, "backup=monday"), "set namespace")
	named := d.run(restore, "backup=monday", "namespace=spare")
	d.put("certs/ca.crt", "live\n")
	if own := d.run(restore, "backup=monday"); named.code != passed || own.code != passed {
		t.Errorf("got %+v and %+v, want both to pass the check", named, own)
	}
}

func TestATargetInCapitalsIsRefusedInTheEnvironment(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d, start := newDesk(t), proceduretest.HostScripts(t)["restore-start"]
	d.put("settings.sh", "hosts='a b'")
	for variable, argument := range map[string]string{
		"HOSTS=db7 db8": "hosts=a", "WORKDIR=monday": "workdir=.",
	} {
		d.expectRefusal(d.runWith([]string{variable}, start), "the environment has "+variable)
		d.expectSuccess(d.runWith([]string{variable}, start, argument))
	}
	d.expectSuccess(d.runWith([]string{"HOSTS=a b", "WORKDIR=" + d.dir, "PORT=80"}, start))

	d.remove("settings.sh")
	d.setTool("kubectl", `case $* in *metadata.namespace*) echo live ;; esac`)
	start = proceduretest.Scripts(t, "kubernetes")["start"]
	d.expectRefusal(d.runWith([]string{"NAMESPACE=spare"}, start), "has NAMESPACE=spare")
	d.expectSuccess(d.runWith([]string{"NAMESPACE=spare"}, start, "namespace=live"))
	d.expectSuccess(d.runWith([]string{"NAMESPACE=live"}, start))
}

func TestTheUserOfTheServiceGetsANewStoreBeforeItsFirstStart(t *testing.T) {
	skipUnlessEvery(t)
	if os.Geteuid() != 0 {
		t.Skip("the test needs the right to change an owner")
	}
	d := newHardenedDesk(t)
	d.succeed("bootstrap")
	if _, err := os.Stat(filepath.Join(d.dir, "volume")); err == nil {
		t.Error("got a directory that the unit does not name, and that hides a wrong data_dir")
	}
	d.put("unit", strings.ReplaceAll(d.get("unit"), "/var/lib/app/data", "volume/data"))
	for _, command := range []string{
		"bootstrap", "add new=db1 others=db1", "refill host=db1", "restore-start",
	} {
		words := strings.Fields(command)
		d.remove("volume")
		d.succeed(words[0], words[1:]...)
		store, parent := d.accessOf("volume/data"), d.accessOf("volume")
		if store.user != serviceUser || store.mode.Perm() != 0o700 || parent.mode.Perm() != 0o755 {
			t.Errorf("%s: got %v in %v, want a store that the user can use", command, store, parent)
		}
	}
	for file, want := range map[string]uint32{"lost+found": serviceUser, "foreign": 0} {
		d.remove("volume")
		d.put("volume/data/"+file, "")
		d.succeed("refill", "host=db1")
		if got := d.accessOf("volume/data").user; got != want {
			t.Errorf("a volume with %s: got the owner %d, want %d", file, got, want)
		}
	}
}

func TestAStartEndsAtAnErrorThatCannotEnd(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const superseded = `echo "Member 2, and any other that reports SUPERSEDED"; exit 1`
	for answer, want := range map[string]int{
		superseded:                               1,
		`echo use either --tls >&2; exit 2`:      1,
		`echo tls: bad certificate >&2; exit 1`:  1,
		`echo x509: has expired >&2; exit 1`:     1,
		`echo connection refused >&2; exit 1`:    0,
		`echo PROCESS db9 tls: expired; exit 1`:  0,
		`echo Groups met GROUP_CONFLICT; exit 1`: 0,
	} {
		d := newDesk(t)
		d.setTool("sleep", "")
		d.setTool("raftctl", "[ ! -e asked ] || exit 0; touch asked; "+answer)
		if got := d.runExample("restore-start", "hosts=db1"); got.code != want {
			t.Errorf("%s: got %+v, want the code %d", answer, got, want)
		}
	}
	d := newDesk(t)
	d.setTool("kubectl", `case $* in wait*) exit 1 ;; 'exec kv-2'*) `+superseded+` ;; esac`)
	got := d.run(proceduretest.Scripts(t, "kubernetes")["start"])
	d.expectRefusal(got, "kv-2 reports SUPERSEDED")
}

func TestAStartAfterARecoveryEndsWithTheReportOfAFailedJump(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const report = "the indices have not jumped after the recovery"
	source := filepath.Join(proceduretest.Root(t), "actor/internal/snapshots/jump.go")
	if !strings.Contains(proceduretest.Script(source).Text(t), `"`+report) {
		t.Fatalf("%s lacks %q, for which the scripts look", source, report)
	}
	d := newDesk(t)
	// The next snapshot ends the problem, so only the first status has it.
	const tool = `case $* in *--json*) cat status; : >status ;; esac`
	d.setTool("raftctl", tool)
	d.setTool("kubectl", tool)
	for _, script := range []proceduretest.Script{
		proceduretest.HostScripts(t)["recover-start"],
		proceduretest.Scripts(t, "kubernetes")["start"],
	} {
		d.put("status", `{"group":"ann","verdict":{}}`+"\n"+
			`{"group":"bob","verdict":{"detail":"`+report+`: \"a\" fails"},"members":[]}`+"\n")
		got := d.run(script, script.Example(t)...)
		want := "\nWARNING: group bob: " + report + `: "a" fails` + "\n"
		if got.code != 0 || !strings.HasSuffix(got.out, want) {
			t.Errorf("got\n%swant %q at the end", got.out, want)
		}
		if got := d.run(script, script.Example(t)...); strings.Contains(got.out, "WARNING") {
			t.Errorf("got\n%swant no warning", got.out)
		}
	}
}

func TestARestoreChecksTheSpaceFirstAndLeavesNoCopy(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newHardenedDesk(t)
	d.put("volume/data/LOCK", "")
	d.put("temp/other", "")
	d.setTool("df", "echo Filesystem; echo volume 9000 5000 4000 56% /")
	expect := func(code int, text string, isStopped bool) {
		t.Helper()
		got := d.runExample("restore", "temp_dir=temp", "id=1")
		if got.code != code || !strings.Contains(got.out, text) ||
			strings.Contains(got.calls, "systemctl stop") != isStopped {
			t.Errorf("got %+v, want the code %d, %q, and a stop: %t", got, code, text, isStopped)
		}
		if left, _ := os.ReadDir(filepath.Join(d.dir, "temp")); len(left) != 1 {
			t.Errorf("got %v, want no copy of the backup", left)
		}
	}
	megabyte := strings.Repeat("a", 1<<20)
	d.put("monday/ann.backup", megabyte)
	expect(0, "", true)

	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, _ = packer.Write([]byte(megabyte)) // Close reports an error
	d.must(packer.Close())
	d.put("monday/bob.backup.gz", packed.String())
	expect(1, "4000 KiB are free", false)

	d.remove("monday/bob.backup.gz")
	d.setTool("raftctl", `[ $1 != restore ]`)
	expect(1, "raftctl restore", true)
}
