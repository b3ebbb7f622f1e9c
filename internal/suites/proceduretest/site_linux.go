package proceduretest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// Hosts are the machines of a site on which the service can run.
var Hosts = []string{"db1", "db2", "db3", "db4", "db5", "db6"}

// Operator is the machine on which the scripts run.
const Operator = "the admin's"

// scriptTimeout ends a step that never would. The timeouts in the scripts are for large states.
const scriptTimeout = 6 * time.Minute

// A Site has the machines on which one test runs its procedures.
type Site struct {
	Layout

	t        *testing.T
	dir      string
	programs Programs
	services *services
	// tools is the rest of the scripts' PATH, after the programs.
	tools string
	// interruption is nil unless one is pending.
	interruption *Interruption
}

func newSite(t *testing.T, programs Programs, layout Layout) *Site {
	s := &Site{Layout: layout, t: t, dir: t.TempDir(), programs: programs, tools: os.Getenv("PATH")}
	must(t, os.Mkdir(s.Path(Operator), 0o700))
	for _, host := range Hosts {
		for _, dir := range []string{
			s.ConfigDir, filepath.Dir(s.Executable), filepath.Dir(s.DataDir), s.TempDir,
		} {
			must(t, os.MkdirAll(s.Path(host, dir), 0o700))
		}
	}
	if layout != Usual {
		s.tools = BusyBox(t)
		must(t, os.WriteFile(s.Path(Operator, "settings.sh"), []byte(layout.settings()), 0o600))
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
		must(s.t, os.Symlink(s.programs.Path(program), s.Path(host, s.Executable)))
	}
	s.services.setVariables(variables)
}

// Run is [Site.Try], and ends the test if the script fails.
func (s *Site) Run(name string, variables ...string) string {
	s.t.Helper()
	if i := s.interruption; i != nil && i.Script == name {
		variables = slices.Concat(variables, i.Variables)
		s.runInterrupted(variables)
	}
	began := time.Now()
	out, err := s.Try(name, variables...)
	if err != nil {
		s.t.Fatalf("the script %q has failed: %v\n%s", name, err, out)
	}
	s.t.Logf("the script %q, in %.1f s:\n%s", name, time.Since(began).Seconds(), out)
	return out
}

// Try runs a script with the example of its help, and with variables such as "hosts=db1 db2", which
// override the example.
func (s *Site) Try(name string, variables ...string) (out string, err error) {
	return s.try(name, variables)
}

func (s *Site) try(name string, variables []string, env ...string) (out string, err error) {
	script, exists := HostScripts(s.t)[name]
	if !exists {
		return "", fmt.Errorf("there is no script %q", name)
	}
	variables = slices.Concat(script.Example(s.t), variables)
	env = append(env, "PATH="+s.programs.dir+":"+s.tools)
	if s.Layout == Usual {
		return s.execute(s.Path(Operator), append(env, variables...), string(script))
	}
	variables = append(variables, "workdir="+Operator)
	return s.execute(s.dir, env, string(script), variables...)
}

// Shell runs a test's own commands in the operator's directory, with the variables port and
// service.
func (s *Site) Shell(commands string) (out string, err error) {
	return s.execute(s.Path(Operator), []string{
		"PATH=" + s.programs.dir + ":" + os.Getenv("PATH"), "RAFTACTOR_TLS=certs/admin",
		"port=" + s.Port, "service=" + s.Service,
	}, "bash", "-c", commands)
}

func (s *Site) execute(dir string, env []string, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), scriptTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.WaitDelay = dir, time.Second
	cmd.Env = append(env, "SITE="+s.dir, "VOLUME="+filepath.Dir(s.DataDir))
	text, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		err = fmt.Errorf("no end after %v", scriptTimeout)
	}
	return string(text), err
}

// Running returns the machines whose service runs, in order. It is safe for concurrent use.
func (s *Site) Running() []string { return s.services.hosts() }

// AllowExits lets the services end by themselves, as a program does that cannot start.
func (s *Site) AllowExits() { s.services.mayExit.Store(true) }

// Kill ends the service of a machine as kill -9 does.
func (s *Site) Kill(host string) { s.services.take(host).Kill() }

// Lose kills the service of a machine, and takes the machine away with its files.
func (s *Site) Lose(host string) {
	s.t.Helper()
	s.Kill(host)
	must(s.t, os.RemoveAll(s.Path(host)))
}
