package proceduretest

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// Hosts are the machines of a site on which the service can run.
var Hosts = []string{"db1", "db2", "db3", "db4", "db5", "db6"}

// Operator is the machine on which the blocks run.
const Operator = "admin"

// scriptTimeout ends a step that never would. The timeouts in the pages are for large states.
const scriptTimeout = 6 * time.Minute

// A Site has the machines on which one test runs its procedures.
type Site struct {
	// Pages has the blocks. It begins as the manual.
	Pages fs.FS

	t        *testing.T
	dir      string
	programs Programs
	services *services
	// interruption is nil unless one is pending.
	interruption *Interruption
}

func newSite(t *testing.T, programs Programs) *Site {
	s := &Site{Pages: Pages(t), t: t, dir: t.TempDir(), programs: programs}
	must(t, os.Mkdir(s.Path(Operator), 0o700))
	for _, host := range Hosts {
		for _, dir := range []string{"etc/app", "opt/app", "var/lib/app", "var/tmp"} {
			must(t, os.MkdirAll(s.Path(host, dir), 0o700))
		}
	}
	s.services = startServices(s)
	return s
}

// Path returns the place of a machine's file.
func (s *Site) Path(host string, file ...string) string {
	return filepath.Join(s.dir, host, filepath.Join(file...))
}

// Install makes one of the programs the service of all machines. It gets further variables, such as
// "MODE=fast". Call it before the first start.
func (s *Site) Install(program string, variables ...string) {
	s.t.Helper()
	for _, host := range Hosts {
		must(s.t, os.Symlink(s.programs.Path(program), s.Path(host, "opt/app/app")))
	}
	s.services.setVariables(variables)
}

// Run is [Site.Try], and ends the test if the block fails.
func (s *Site) Run(name string, variables ...string) string {
	s.t.Helper()
	if i := s.interruption; i != nil && i.Block == name {
		variables = slices.Concat(variables, i.Variables)
		s.runInterrupted(variables)
	}
	out, err := s.Try(name, variables...)
	if err != nil {
		s.t.Fatalf("the block %q has failed: %v\n%s", name, err, out)
	}
	s.t.Logf("the block %q:\n%s", name, out)
	return out
}

// Try runs a block of the pages, with variables such as "hosts=db1 db2". The output has each
// command, after its second.
func (s *Site) Try(name string, variables ...string) (out string, err error) {
	script, err := block(s.Pages, name)
	if err != nil {
		return "", err
	}
	return s.Shell("PS4='+ ${SECONDS}s '; set -x\n"+script, variables...)
}

// Shell runs a script on the operator's machine, after the block "shell".
func (s *Site) Shell(script string, variables ...string) (out string, err error) {
	profile, err := block(s.Pages, "shell")
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), scriptTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", profile+script)
	cmd.Dir, cmd.WaitDelay = s.Path(Operator), time.Second
	cmd.Env = []string{"PATH=" + s.programs.dir + ":" + os.Getenv("PATH"), "SITE=" + s.dir}
	cmd.Env = append(cmd.Env, variables...)
	text, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		err = fmt.Errorf("no end after %v", scriptTimeout)
	}
	return string(text), err
}

// Running returns the machines whose service runs, in order. It is safe for concurrent use.
func (s *Site) Running() []string { return s.services.hosts() }

// Kill ends the service of a machine as kill -9 does.
func (s *Site) Kill(host string) { s.services.take(host).Kill() }

// Lose kills the service of a machine, and takes the machine away with its files.
func (s *Site) Lose(host string) {
	s.t.Helper()
	s.Kill(host)
	must(s.t, os.RemoveAll(s.Path(host)))
}
