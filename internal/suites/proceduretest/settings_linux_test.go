package proceduretest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/proceduretest"
)

func TestAWrongLineOfTheSettingsIsRefusedBeforeTheFirstStep(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newDesk(t)
	for dir, lines := range map[string][]string{
		"hosts": {
			"HOSTS='a b'", "export HOSTS='a b'", "Hosts=a", "host=a", "hots=a", "export hots=a",
			"hosts=(a b)", "hosts[1]=a", "hosts=a b", "hosts = a", "hosts= a", "hosts: a",
			"service=app; HOSTS=a", "service=“app”", "workdir=other", "namespace=a", "[hosts]",
			"hosts='a",
		},
		"kubernetes": {"NAMESPACE=a", "export NAMESPACE=a", "namspace=a", "hosts=a"},
	} {
		for _, line := range lines {
			d.put("settings.sh", "# A rehearsal\nport=9\n"+line+"\n")
			got := d.run(proceduretest.Scripts(t, dir)["restore"], "backup=monday")
			hasLine := strings.Contains(got.out, "settings.sh, line 3: ") &&
				strings.HasSuffix(got.out, ": "+line+"\n")
			if got.code != 1 || got.calls != "" || !hasLine {
				t.Errorf("%s: got %+v, want an error with the line, and no calls", line, got)
			}
		}
	}
	for text, cause := range map[string]string{
		"snapshot=false": "want yes or no", "data_dir=": "empty data_dir",
		"port='1 2'": "invalid port", "service='my app'": "invalid service",
		"\xff\xfep\x00o\x00": "UTF-8",
	} {
		d.put("settings.sh", text)
		got := d.runExample("restart")
		if got.code != 1 || got.calls != "" || !strings.Contains(got.out, cause) {
			t.Errorf("%q: got %+v, want %q, and no calls", text, got, cause)
		}
	}
}

func TestTheScriptsReadEachFormOfTheSettings(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const plain = "hosts='a b'\nport=9\n"
	d := newDesk(t)
	d.put("list", "a\nb\n")
	d.put("settings.sh", plain)
	want := d.runExample("restore-start")
	for _, text := range []string{
		"\ufeff" + plain, "hosts='a b'\r\nport=9\r\n", "# old\rhosts='a b'\rport=9",
		"#!/bin/sh\n\n\thosts=\"a b\" # it's M\xfcnchen\n export port=9 ", "hosts=a\\ b; port=9",
		"hosts='\n  a\n  b\n'\nport=9", "hosts=$(cat list) port=9", "hosts=a\nhosts+=' b'\nport=9",
		"export FIRST=a\nhosts=\"$FIRST b\"\nport=9", plain + "compare=no\nprogram=shop\n",
		plain + "export SSH_AUTH_SOCK=agent https_proxy=proxy\n",
	} {
		d.put("settings.sh", text)
		if got := d.runExample("restore-start"); got != want || got.code != 0 {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}

func TestTheSettingsReachTheTools(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newDesk(t)
	d.write(filepath.Join(d.tools, "raftctl"), "#!/bin/sh\necho \"<$RAFTACTOR_TLS $KUBECONFIG>\"")
	for _, prefix := range []string{"", "export "} {
		d.put("settings.sh", prefix+"RAFTACTOR_TLS=own\n"+prefix+"KUBECONFIG=spare\n")
		if got := d.runExample("skip-message"); !strings.Contains(got.out, "<own spare>") {
			t.Errorf("%q: got %+v, want both variables", prefix, got)
		}
	}
}

func TestSettingsBehindADanglingLinkAreRefused(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newDesk(t)
	if err := os.Symlink("gone", filepath.Join(d.dir, "settings.sh")); err != nil {
		t.Fatal(err)
	}
	got := d.runExample("restore")
	if got.calls != "" || !strings.Contains(got.out, "cannot read") {
		t.Errorf("got %+v, want an error, and no calls", got)
	}
}

func TestADestructiveScriptFirstPrintsItsTarget(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newDesk(t)
	d.write(filepath.Join(d.tools, "ssh"), "#!/bin/sh\nexit 255")
	for name := range strings.FieldsSeq("restore recover remove replace replace-all move skip " +
		"skip-message discard-canary restart upgrade change-authority") {
		if got := d.runExample(name); !strings.HasPrefix(got.out, name+": hosts: db") {
			t.Errorf("%s: got\n%swant its hosts first", name, got.out)
		}
	}
	d.write(filepath.Join(d.tools, "kubectl"), `#!/bin/sh
		case $* in *current-context) echo live ;; 'config view'*) echo shop ;; *) exit 1 ;; esac`)
	for name := range strings.FieldsSeq("restore recover replace shrink clean offload") {
		script := proceduretest.Scripts(t, "kubernetes")[name]
		for settings, namespace := range map[string]string{"": "shop", "namespace=spare": "spare"} {
			d.put("settings.sh", settings)
			want := name + ": namespace: " + namespace + ", context: live,"
			if got := d.run(script, script.Example(t)...); !strings.HasPrefix(got.out, want) {
				t.Errorf("%s: got\n%swant %q first", name, got.out, want)
			}
		}
	}
}
