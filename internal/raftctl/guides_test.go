package raftctl

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
)

// commandLine matches a line of a code block, and has the arguments of raftctl.
var commandLine = regexp.MustCompile(`(?m)^ *(?:go tool )?raftctl ([^#\n]+)`)

// Each command in a code block of the guides succeeds. Those in tables have tests of their own.
func TestCommandsInCodeBlocks(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	guides, err := filepath.Glob("../../docs/*/*.md")
	must(t, err)
	count := 0
	for _, guide := range guides {
		text, err := os.ReadFile(guide)
		must(t, err)
		for _, block := range strings.Split(string(text), "```sh\n")[1:] {
			block, _, _ = strings.Cut(block, "```")
			for _, line := range commandLine.FindAllStringSubmatch(block, -1) {
				count++
				simulateAs(t, filepath.Base(guide), func(t *testing.T) { runAsInGuide(t, line[1]) })
			}
		}
	}
	if count == 0 {
		t.Error("the guides have no command")
	}
}

// runAsInGuide runs a command where the directories, backups and hosts of the guides exist.
func runAsInGuide(t *testing.T, command string) {
	t.Chdir(t.TempDir())
	a := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
	names := strings.NewReplacer("db1:7001", a[0], "db2:7001", a[1], "db3:7001", a[2],
		"db4:7001", a[2], "NEW-DIR", "new", "DIR...", "data", "DIR", "data")
	run := func(command string) {
		t.Helper()
		if code, stdout, stderr := ctl(strings.Fields(names.Replace(command))...); code != exitOK {
			t.Fatalf("%s: got code %d\n%s%s", command, code, stdout, stderr)
		}
	}
	run("certs certs db1 db2 db3")
	stop := openTenants(t, names.Replace("1=db1:7001,2=db2:7001,3=db3:7001"))
	defer stop()
	const at = " --at db1:7001 --tls certs/db1"
	run("status --all --wait" + at)
	if strings.HasPrefix(command, "restore") {
		run("backup --all monday" + at)
		run("backup --all sunday" + at)
		run("backup bank.backup --group bank" + at)
		stop()
		must(t, os.RemoveAll("data"))
	}
	if !strings.Contains(command, "--at") {
		stop()
	}
	run(command)
}

// openTenants starts three processes with three groups. The first one has the directory "data".
func openTenants(t *testing.T, founders string) (stop func()) {
	var members []*raftactor.Value[int, int, int]
	for k, dir := range []string{"data", "data2", "data3"} {
		system := newSystem()
		for _, group := range []string{"bank", "bob", "eve"} {
			v, err := raftactor.Open(system, group, raftactor.Options{
				ID: uint64(k + 1), Founders: founders, Dir: dir, TLS: fmt.Sprint("certs/db", k+1),
			}, func(sum *int, n int) (int, error) { *sum += n; return *sum, nil })
			must(t, err)
			members = append(members, v)
		}
	}
	for _, v := range members {
		_, err := v.Propose(t.Context(), 1)
		must(t, err)
	}
	return func() {
		for _, v := range members {
			must(t, v.Close(context.Background()))
		}
		members = nil
	}
}
