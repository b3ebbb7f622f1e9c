package proceduretest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/proceduretest"
)

const plainEnv = "RAFTACTOR_FOUNDERS=1=db1:7001,2=db2:7001,3=db3:7001\n" +
	"RAFTACTOR_JOIN=db1:7001,db2:7001,db3:7001\n"

// printingCommands replace the commands that reach a host. Each host has the operator's env.
const printingCommands = `
raftctl() { echo raftctl "$@" >&2; }
scp() { echo scp "$@" >&2; }
date() { echo 0; }
ssh() { echo ssh "$@" >&2; [[ $2 != cat ]] || cat env; }
`

// envForms mean the same as plainEnv to systemd and the library.
var envForms = map[string]string{
	"double quotes":   quoted(`"`),
	"single quotes":   quoted(`'`),
	"no last newline": strings.TrimSpace(plainEnv),
	"CRLF":            strings.ReplaceAll(plainEnv, "\n", "\r\n"),
	"quotes and CRLF": strings.ReplaceAll(quoted(`"`), "\n", "\r\n"),
	"spaces": strings.NewReplacer(",", ", ", "RAFT", " RAFT", "S=", "S = ", "N=", "N = ",
		"\n", " \n").Replace(plainEnv),
}

func quoted(quote string) string {
	return regexp.MustCompile(`=(.*)`).ReplaceAllString(plainEnv, "="+quote+"${1}"+quote)
}

// dryRun returns the sorted commands of a block with its exit code, and the env that it leaves.
func dryRun(t *testing.T, block, env string, variables ...string) (commands, after string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	blocks, err := proceduretest.Blocks(proceduretest.Pages(t))
	must(err)
	cmd := exec.Command("bash", "-c", printingCommands+strings.ReplaceAll(blocks[block], "$$", "0"))
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), variables...)
	must(os.Mkdir(filepath.Join(cmd.Dir, "certs"), 0o700))
	must(os.WriteFile(filepath.Join(cmd.Dir, "certs/ca.crt"), nil, 0o600))
	must(os.WriteFile(filepath.Join(cmd.Dir, "env"), []byte(env), 0o600))
	var log strings.Builder
	cmd.Stderr = &log
	_ = cmd.Run() // some blocks must fail
	text, err := os.ReadFile(filepath.Join(cmd.Dir, "env"))
	must(err)
	lines := slices.Sorted(strings.Lines(log.String())) // the commands of a pipe run in any order
	return strings.Join(lines, "") + cmd.ProcessState.String(), string(text)
}

// meaningOf returns the variables as systemd and the library read them.
func meaningOf(env string) string {
	env = strings.NewReplacer(" ", "", "\r\n", "\n", "\r", "\n").Replace(env)
	env = strings.TrimSuffix(env, "\n") + "\n"
	return regexp.MustCompile(`(?m)=["'](.*)["']$`).ReplaceAllString(env, "=$1")
}

func TestTheScriptsReadEachFormOfEnv(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, command := range []string{
		"renew", "add", "add new=db1", "remove old=db1", "remove old=db3", "replace old=db1",
		"replace id=1", "replace-all", "replace-all id=1", "move", "restore", "recover-start",
	} {
		words := strings.Fields(command)
		wantCommands, wantEnv := dryRun(t, words[0], plainEnv, words[1:]...)
		if !strings.HasSuffix(wantCommands, "status 0") && !strings.HasSuffix(command, "id=1") {
			t.Errorf("%s fails with a plain env:\n%s", command, wantCommands)
		}
		for form, env := range envForms {
			commands, after := dryRun(t, words[0], env, words[1:]...)
			if commands != wantCommands {
				t.Errorf("%s, %s: got\n%s\nwant\n%s", command, form, commands, wantCommands)
			} else if meaningOf(after) != wantEnv {
				t.Errorf("%s, %s: got the env %q, want %q", command, form, after, wantEnv)
			}
		}
	}
}

func TestTheRenewalFindsTheHostsThatSystemdDoes(t *testing.T) {
	const want = "raftctl certs certs db1 db2 db3 admin client\n"
	for name, env := range map[string]string{
		"plain":            plainEnv,
		"no last newline":  strings.TrimSpace(plainEnv),
		"comments":         plainEnv + "#RAFTACTOR_JOIN=db8:7001\n; RAFTACTOR_JOIN=db9:7001\n",
		"an earlier value": "RAFTACTOR_JOIN=db9:7001\n" + plainEnv,
		"continued lines":  "RAFTACTOR_JOIN=db1:7001,\\\n  db2:7001,\\\n  db3:7001\nA=b\n",
		"quoted lines":     "RAFTACTOR_JOIN=\"db1:7001,\r\n\tdb2:7001,db3:7001\"\r\nA=\"b\"\r\n",
		"a last comma":     "RAFTACTOR_JOIN='db1:7001,db2:7001,\ndb3:7001,'\nA='b'\n",
	} {
		if got, _ := dryRun(t, "renew", env); !strings.Contains(got, want) {
			t.Errorf("%s: got\n%s\nwant %q", name, got, want)
		}
	}
	if got, _ := dryRun(t, "renew", "A=b\n"); !strings.Contains(got, "hosts: parameter") {
		t.Errorf("without Join: got\n%s\nwant an error that names hosts", got)
	}
}
