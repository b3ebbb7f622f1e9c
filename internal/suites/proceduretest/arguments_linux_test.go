package proceduretest_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/proceduretest"
)

var (
	declaration = regexp.MustCompile(`(?m)^#   (\w+)=`)
	// variableRead matches the default of a script's own variable, or the demand for it.
	variableRead = regexp.MustCompile(`\b(\w+)=\$\{\w+:[-?]`)
)

// allScripts returns the scripts for hosts and for Kubernetes.
func allScripts(t *testing.T) []proceduretest.Script {
	return slices.AppendSeq(slices.Collect(maps.Values(proceduretest.HostScripts(t))),
		maps.Values(proceduretest.Scripts(t, "kubernetes")))
}

func namesIn(pattern *regexp.Regexp, text string) (names []string) {
	for _, found := range pattern.FindAllStringSubmatch(text, -1) {
		names = append(names, found[1])
	}
	slices.Sort(names)
	return names
}

func TestEachScriptHasHelpAndRejectsAMistakeBeforeItsFirstStep(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d, bare := newDesk(t), newDesk(t)
	for _, tool := range []string{"raftctl", "kubectl"} {
		if err := os.Remove(filepath.Join(bare.tools, tool)); err != nil {
			t.Fatal(err)
		}
	}
	for _, script := range allScripts(t) {
		expect := func(got outcome, code int, text string) {
			t.Helper()
			if got.code != code || got.calls != "" || !strings.Contains(got.out, text) {
				t.Errorf("%s: got %+v, want the code %d, %q and no calls", script, got, code, text)
			}
		}
		example := script.Example(t)
		expect(bare.run(script, "--help"), 0, "\nExample: "+filepath.Base(string(script)))
		expect(d.run(script, append(example, "--yes")...), 2, "unknown argument '--yes'")
		expect(d.run(script, append(example, "snapshots=no")...), 2, "unknown argument")
		expect(d.run(script, append(example, "port=http")...), 1, "invalid port")
		expect(d.run(script, append(example, "port=")...), 2, "empty argument 'port='")
		expect(bare.run(script, example...), 1, "ctl is missing")
		if strings.Contains(script.Text(t), "#   snapshot=no") {
			expect(d.run(script, append(example, "snapshot=false")...), 2, "want yes or no")
		}
		if strings.Contains(script.Text(t), "#   plan=only") {
			expect(d.run(script, append(example, "plan=no")...), 2, "want only")
		}
		if strings.Contains(script.Text(t), "(required)") {
			expect(d.run(script), 1, "is required")
		}
	}
}

func TestTheHelpOfEachScriptDeclaresItsVariables(t *testing.T) {
	for _, script := range allScripts(t) {
		text := script.Text(t)
		declared := namesIn(declaration, text)
		for _, name := range namesIn(variableRead, text) {
			if !slices.Contains(declared, name) {
				t.Errorf("%s: got the variables %q, want %s among them", script, declared, name)
			}
		}
	}
}

func TestTheScriptsForADeploymentHaveTheSameSwitches(t *testing.T) {
	onHosts, onKubernetes := proceduretest.HostScripts(t), proceduretest.Scripts(t, "kubernetes")
	for script, want := range map[proceduretest.Script]string{
		onHosts["restart"]:      "backup compare except snapshot",
		onHosts["upgrade"]:      "backup compare except program snapshot",
		onKubernetes["deploy"]:  "compare except snapshot",
		onKubernetes["correct"]: "compare except snapshot",
	} {
		if got := strings.Join(namesIn(declaration, script.Text(t)), " "); got != want {
			t.Errorf("%s: got the switches %q, want %q", script, got, want)
		}
	}
}

func TestAnArgumentOverridesTheEnvironmentAndBothOverrideTheSettings(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d, restart := newDesk(t), proceduretest.HostScripts(t)["restart"]
	d.put("settings.sh", "hosts='a b'\nport=9\nsnapshot=no\n")
	for want, got := range map[string]outcome{
		"--at a:9,b:9 ":                 d.run(restart),
		"--at c:9 ":                     d.runWith([]string{"hosts=c"}, restart),
		"--at d:9 ":                     d.runWith([]string{"hosts=c"}, restart, "hosts=d"),
		"raftctl snapshot --all --at a": d.run(restart, "snapshot=yes"),
	} {
		if got.code != 0 || !strings.Contains(got.out, want) {
			t.Errorf("got\n%swant %q", got.out, want)
		}
	}
}

// Members with different executables compare only their results, so a deployment meets DIVERGED
// after its first restart.
func TestARestartEndsAtADivergedMember(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, name := range []string{"restart", "upgrade"} {
		d := newDesk(t)
		d.write(filepath.Join(d.tools, "ssh"), "#!/bin/sh\n"+
			`case $2 in cmp*) exit 1 ;; *restart*) echo "$1" >>restarted ;; esac`)
		d.write(filepath.Join(d.tools, "raftctl"), "#!/bin/sh\n"+
			`case $* in *'--without DIVERGED'*) [ ! -e restarted ] ;; esac`)
		if got := d.runExample(name, "backup=no"); got.code == 0 || d.get("restarted") != "db1\n" {
			t.Errorf("%s: got\n%swant a failure after one restart", name, got.out)
		}
	}
}

func TestNamesStayText(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const name = `-it's "a" $(exit) \1 & *`
	d := newDesk(t)
	// Here the operator's directory is the host's, too.
	d.write(filepath.Join(d.tools, "ssh"), "#!/bin/sh\nexec sh -c \"$2\"")
	d.write(filepath.Join(d.tools, "systemctl"), "#!/bin/sh\ncat env >>started")
	got := d.runExample("skip", "group="+name, "exits=yes", "hosts=db1", "config_dir=.")
	want := plainEnv + "RAFTACTOR_SKIP=" + strings.ReplaceAll(name, `\`, `\\`) + ":4711\n"
	if !strings.Contains(got.calls, "<--group="+name+">") || d.get("started") != want {
		t.Errorf("got %+v and a start with %q, want %q", got, d.get("started"), want)
	}
	if d.get("env") != plainEnv {
		t.Errorf("got the env %q afterwards, want %q", d.get("env"), plainEnv)
	}
	got = d.runExample("inspect-grains", "kind="+name, "identity="+name)
	grain := "<--> <" + name + "> <" + name + ">"
	if !strings.Contains(got.calls, grain) || strings.Contains(got.calls, "yes") {
		t.Errorf("got %+v, want the grain %s, and no change", got, name)
	}
}

func TestAFileThatArrivesInPartReplacesNothing(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d := newDesk(t)
	d.write(filepath.Join(d.tools, "ssh"),
		"#!/bin/sh\ncase $2 in *.part*) head -c 3 | sh -c \"$2\" ;; esac")
	d.put("certs/db1.crt", "renewed")
	d.put("db1.crt", "former")
	if got := d.runExample("renew", "hosts=db1", "config_dir=."); got.code == 0 {
		t.Errorf("got\n%swant a failure", got.out)
	}
	if got := d.get("db1.crt"); got != "former" {
		t.Errorf("got the certificate %q, want the former one", got)
	}
}

// The tests seldom have bash 3.2, so this one looks for the commonest features that it lacks.
func TestTheScriptsAvoidTheFeaturesOfLaterBashes(t *testing.T) {
	later := regexp.MustCompile(`mapfile|readarray|coproc|(declare|local) -[Agnlu]|\|&|&>>|;;?&|` +
		`\[\[ -v|\$\{\w+(,|\^|@)|\[-\d\]|\$\{\w+:\d+:-|wait -n|shopt|BASHPID|\{\w+\}[<>]`)
	files := allScripts(t)
	for _, pattern := range []string{"deploy/*.sh", "deploy/*/*.sh"} {
		shared, _ := filepath.Glob(filepath.Join(proceduretest.Root(t), pattern)) // it is valid
		for _, file := range shared {
			files = append(files, proceduretest.Script(file))
		}
	}
	for _, file := range files {
		if found := later.FindString(file.Text(t)); found != "" {
			t.Errorf("%s: got %q, which bash 3.2 lacks", file, found)
		}
	}
}

func TestTheManualsCommandsNameScriptsAndTheirVariables(t *testing.T) {
	sampletest.SkipIfQuick(t)
	d, root := newDesk(t), proceduretest.Root(t)
	command := regexp.MustCompile(`(?m)^ *((?:deploy/\w+/|examples/hashicorp/move-in).*)$`)
	pages, _ := filepath.Glob(filepath.Join(root, "docs/*/*.md")) // the pattern is valid
	var manual string
	for _, page := range pages {
		manual += proceduretest.Script(page).Text(t)
	}
	for _, line := range namesIn(command, manual) {
		line, _, _ = strings.Cut(line, " #")
		got := d.run("/bin/sh", "-c", proceduretest.Quote(root)+"/"+line+" --help")
		if got.code != 0 {
			t.Errorf("%s: got\n%s", line, got.out)
		}
	}
	for _, dir := range []string{"hosts", "kubernetes"} {
		table := proceduretest.Script(filepath.Join(root, "deploy", dir, "README.md")).Text(t)
		for name := range proceduretest.Scripts(t, dir) {
			if !strings.Contains(table, "`"+name+"`") {
				t.Errorf("deploy/%s/README.md lacks %s", dir, name)
			}
		}
	}
}
