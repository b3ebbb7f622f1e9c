package repotest

import (
	"os"
	"os/exec"
	"testing"
	"testing/fstest"
)

// The script runs in a repository of its own, with stand-ins for go and .ci/compatible.
func TestAReleaseEmptiesTheListOfBreaks(t *testing.T) {
	const (
		header = "# the format\n#\n# more\n"
		list   = header + "\n# why\ngo: A: removed\n"
	)
	script, err := os.ReadFile("../../../.ci/release")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ list, check, want string }{
		"entries":            {list, "true", header},
		"no blank line":      {header + "go: A: removed\n# why\n", "true", header},
		"no entries":         {header, "true", header},
		"a check that fails": {list, "false", list},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			err := os.CopyFS(".", fstest.MapFS{
				".ci/release":    {Data: script, Mode: 0o700},
				".ci/compatible": {Data: []byte("#!/bin/sh\n" + c.check), Mode: 0o700},
				"bin/go":         {Data: []byte("#!/bin/sh\n"), Mode: 0o700},
				breaksFile:       {Data: []byte(c.list)},
			})
			if err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command("sh", "-ec", `git init -q; git add .
				git -c user.name=test -c user.email=test@example.com commit -qm test
				PATH=$PWD/bin:$PATH .ci/release next
				git rev-parse HEAD | cmp - .ci/released`)
			cmd.Env = []string{"PATH=" + os.Getenv("PATH")} // without the settings of git
			if out, err := cmd.CombinedOutput(); (err == nil) != (c.check == "true") {
				t.Errorf("got %v, want the result of the check %q:\n%s", err, c.check, out)
			}
			if got, err := os.ReadFile(breaksFile); string(got) != c.want {
				t.Errorf("got the list %q and %v, want %q", got, err, c.want)
			}
		})
	}
}
