package outsidetest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
)

var version = flag.String("protoactor", "", "the version of protoactor-go; default: the pinned one")

const module = "example.com/raftactor"

// build builds the program in a module of its own.
func build(t *testing.T) string {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("program")); err != nil {
		t.Fatal(err)
	}
	inModule(t, dir, []string{""}, "go", "build", "-mod=mod")
	return filepath.Join(dir, "program")
}

// inModule makes a directory a module, and runs a command there. The module requires those of the
// checkout in these subdirectories, of which the last has the sums of all dependencies.
func inModule(t *testing.T, dir string, required []string, command ...string) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	edit := []string{"go", "mod", "edit"}
	for _, sub := range required {
		edit = append(edit, "-require="+module+sub+"@v0.0.0", "-replace="+module+sub+"="+root+sub)
	}
	if *version != "" {
		edit = append(edit, "-require=github.com/asynkron/protoactor-go@"+*version)
	}
	for _, args := range [][]string{
		{"go", "mod", "init", "program"},
		{"cp", filepath.Join(root, required[len(required)-1], "go.sum"), "."},
		edit,
		command,
	} {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
}

// A cluster is a number of processes of the program.
type cluster struct {
	*testing.T
	program   string
	addresses []string

	mu     sync.Mutex
	leader *process // guarded by mu
}

type process struct {
	*proctest.Process
	// applied are the lines for commands, and from counts them by their process. Guarded by the
	// cluster's mutex.
	applied []string
	from    map[string]int
}

func (c *cluster) start(id int) *process {
	args := append([]string{"-id", strconv.Itoa(id), "-dir", c.TempDir()}, c.addresses...)
	p, cmd := &process{from: map[string]int{}}, exec.Command(c.program, args...)
	cmd.Stdout = proctest.Lines(func(line string) { c.record(p, line) })
	c.Cleanup(func() { // after the end of the process
		if c.Failed() {
			c.Logf("member %d has the commands %v", id, p.from)
		}
	})
	p.Process = proctest.Start(c, fmt.Sprint("member ", id), cmd)
	return p
}

func (c *cluster) record(p *process, line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if line == "leading" {
		c.leader = p
		return
	}
	p.applied = append(p.applied, line)
	p.from[strings.Fields(line)[1]]++
}

// await waits for a condition, which it checks with the mutex held.
func (c *cluster) await(what string, holds func() bool) {
	c.Helper()
	waittest.Until(c, what, func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return holds()
	})
}

// awaitCommands waits until each process has count commands of each of them.
func (c *cluster) awaitCommands(all []*process, count int) {
	c.Helper()
	for _, p := range all {
		for _, from := range all {
			c.await("commands", func() bool { return p.from[fmt.Sprint(from.PID)] == count })
		}
	}
}

func proposeUpTo(total int, all ...*process) {
	for _, p := range all {
		fmt.Fprintln(p.Input, total)
	}
}

// Three members and a process with plain remoting propose 1,000 commands each, and lose the leader.
func TestSubscribersAgreeAfterTheLeaderIsKilled(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	c := &cluster{T: t, program: build(t)}
	for range 3 {
		c.addresses = append(c.addresses, proxytest.FreeAddress(t))
	}
	all := []*process{c.start(1), c.start(2), c.start(3), c.start(0)}
	c.await("a leader", func() bool { return c.leader != nil })
	proposeUpTo(100, all...)
	c.awaitCommands(all, 100)

	proposeUpTo(900, all...)
	var leader *process
	c.await("load", func() bool {
		leader = c.leader
		return len(leader.applied) > 400
	})
	leader.Kill()
	k := slices.Index(all, leader)
	all = slices.Delete(all, k, k+1)
	proposeUpTo(1000, all...)
	c.awaitCommands(all, 1000)

	if k == 0 { // the late process begins at member 1, and remoting dials a dead one for 10 s
		c.addresses[0] = c.addresses[1]
	}
	late := c.start(0) // gets the whole log as a backlog
	proposeUpTo(0, late)
	for _, p := range append(all, late) {
		c.await("equal commands", func() bool { return slices.Equal(p.applied, all[0].applied) })
	}
}
